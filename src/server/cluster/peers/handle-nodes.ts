import { openNodePipeline, type RequestingNode } from '../../../api/index.ts';
import { type Clock, equalBytes, StrongroomError } from '../../../lib/index.ts';
import { runTask } from '../../../lib/jobs/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { internal, type messages, methods } from '../../../lib/wire/index.ts';
import { acceptHello, type NodeId, refusalStatus, type SelfIdentity } from '../../../raft/index.ts';
import { requireMember } from '../../../replication/index.ts';
import type { Vault } from '../../../vault/index.ts';
import type { Members } from '../records/members.ts';
import { encodeJson } from '../records/system-records.ts';
import { type PeerConnection, trailersOf } from './incoming-call.ts';
import { type KeyProof, newChallenge } from './key-proof.ts';
import { handlePeer, type PeerCaller, type PeerHandlers } from './peer-exchange.ts';
import { HELLO_HEADER } from './peer-link.ts';
import type { PeerPort } from './peer-port.ts';
import { decodePeerRequest } from './peer-request.ts';
import { hasRight, requireRight } from './peer-rights.ts';

const { Hello } = internal.internal.v1;
type Greeting = internal.internal.v1.Hello.$Properties;

export interface HandleNodesDeps {
  readonly self: SelfIdentity;
  readonly vault: () => Pick<Vault, 'handle'>;
  readonly handlers: PeerHandlers;
  readonly members: Pick<Members, 'get'>;
  /** Verifies that other nodes are unsealed. Without it, none counts as unsealed. */
  readonly keys?: Pick<KeyProof, 'of'>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Answers the requests that other nodes send to `port`, for clients and for themselves. */
export function handleNodes(port: Pick<PeerPort, 'answer'>, deps: HandleNodesDeps): void {
  const { clock, log } = deps;
  port.answer(methods['pipeline.open'].path, (call, from) => {
    try {
      const hello = Hello.decode(Buffer.from(String(call.headers[HELLO_HEADER] ?? ''), 'base64'));
      openNodePipeline(call, accept(deps, hello, from), { clock, log });
    } catch (error) {
      log.warn({ error }, 'Refused a peer stream');
      call.endWith(trailersOf(refusalStatus(error)));
    }
  });
}

/** @throws StrongroomError `raft.wrong-cluster`, `cluster.unknown-member` */
function accept(
  { self, vault, handlers, members, keys, log }: HandleNodesDeps,
  hello: Greeting,
  { address, certificate }: PeerConnection,
): RequestingNode {
  const facts = {
    getPeer: () => address,
    getAuthContext: () => (certificate === undefined ? {} : { sslPeerCertificate: certificate }),
  };
  const { node } = acceptHello(facts, hello, self, { requirePeerCertificate: true });
  const endsAtMs = certificate && Date.parse(certificate.valid_to);
  const from = { node, address, altNames: certificate?.subjectaltname ?? '', endsAtMs };
  const challenge = newChallenge();
  const proof = keys?.of({ as: 'asking', node, to: self.node, challenge });
  const hasKeys = ({ keyProof }: messages.PipelineCall) => {
    const wanted = keyProof.length === 0 ? undefined : proof?.();
    return wanted !== undefined && equalBytes(wanted, keyProof);
  };
  const isMember = (id: NodeId) => hasRight(members.get(id), 'client-request');
  requireMember(node, isMember);
  return {
    node,
    challenge,
    requireMember: () => requireMember(node, isMember),
    knowsClients: (call) => hasRight(members.get(node), 'client-facts', hasKeys(call)),
    vault: {
      handle(request) {
        if (request.region !== undefined) return vault().handle(request);
        return vault().handle({ ...request, region: members.get(node)?.region });
      },
    },
    answer: (call) =>
      answerItself({ handlers, members, log }, { ...from, hasKeys: hasKeys(call) }, call),
  };
}

async function answerItself(
  deps: Pick<HandleNodesDeps, 'handlers' | 'members' | 'log'>,
  from: PeerCaller,
  call: Pick<messages.PipelineCall, 'request'>,
): Promise<Uint8Array> {
  try {
    const request = decodePeerRequest(call.request);
    requireRight(deps.members.get(from.node), request.kind, from.hasKeys);
    return encodeJson(await runTask(() => handlePeer(deps.handlers, from, request)));
  } catch (error) {
    if (error instanceof StrongroomError)
      deps.log.info({ from: from.node, code: error.code }, 'Refused another node');
    throw error;
  }
}
