import type * as z from 'zod';
import { callOnBehalf, decodeResponse } from '../../../api/index.ts';
import {
  type Cancellation,
  equalBytes,
  hasCode,
  type Payload,
  StrongroomError,
  unreachable,
  utf8Text,
} from '../../../lib/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import type { VaultRequest, VaultResponse } from '../../../vault/index.ts';
import type { BackupTurns } from '../../backups/backup-turns.ts';
import type { CaTrust } from '../../members/ca-rotation/ca-rotation.ts';
import type { Digests } from '../integrity/integrity-watch.ts';
import type { Members } from '../records/members.ts';
import { type KeyProof, newChallenge } from './key-proof.ts';
import type { PeerLinks } from './peer-links.ts';
import {
  confirmationSchema,
  type contactsSchema,
  decodeNodeReport,
  encodeJson,
  keyProofSchema,
  type NodeReport,
  type PeerRequest,
} from './peer-request.ts';
import { hasRight } from './peer-rights.ts';

const RESPONSE_MS = 30_000;

/** The node that sends a request, as its certificate proves, and facts about its connection. */
export interface PeerCaller {
  readonly node: number;
  /** The `host:port` that the node calls from. */
  readonly address: string;
  /** The names in the node's certificate, as Node's TLS writes them. */
  readonly altNames: string;
  /** When the node's certificate expires. */
  readonly endsAtMs?: number | undefined;
  /** Whether the node has proved that it is unsealed. */
  readonly hasKeys: boolean;
}

/** The handlers for requests of other nodes. The sender's certificate proves `from`. */
export interface PeerHandlers {
  readonly report: () => NodeReport;
  readonly confirm: () => Promise<number>;
  readonly digests: (request: PeerRequest & { kind: 'digests' }) => Promise<Digests>;
  readonly auditHead: (
    from: number,
    request: PeerRequest & { kind: 'audit-head' },
  ) => Promise<void>;
  readonly ruleUses: (request: PeerRequest & { kind: 'rule-uses' }) => Promise<void>;
  readonly deliveries: (request: PeerRequest & { kind: 'deliveries' }) => Promise<void>;
  readonly logins: (from: number, request: PeerRequest & { kind: 'logins' }) => Promise<void>;
  readonly storeTraces: (request: PeerRequest & { kind: 'keep-traces' }) => void;
  readonly showKeys: (
    from: number,
    request: PeerRequest & { kind: 'show-keys' },
  ) => z.infer<typeof keyProofSchema>;
  readonly objectionTo: (slot: string, envelope: Uint8Array) => Promise<string>;
  readonly authority: () => CaTrust;
  readonly renewCertificate: (from: PeerCaller, csr: string) => Promise<string>;
  readonly allowHosts: (from: number, hosts: readonly string[], proof: string) => Promise<void>;
  readonly advertise: (
    from: PeerCaller,
    request: PeerRequest & { kind: 'advertise' },
  ) => Promise<void>;
  readonly hereIAm: (
    from: number,
    request: PeerRequest & { kind: 'here-i-am' },
  ) => z.infer<typeof contactsSchema>;
  readonly backups: Pick<BackupTurns, 'begin' | 'beat' | 'end'>;
  readonly sealRecords: (
    from: number,
    request: PeerRequest & { kind: 'seal-records' },
  ) => Promise<void>;
}

/** The checks that are needed before a client's token is sent to a node that need not lead. */
interface ForwardTarget {
  readonly node: number;
  readonly keys: Pick<KeyProof, 'of'>;
  readonly members: Pick<Members, 'get'>;
}

/** Sends requests to other nodes: those of clients for the leader, and the nodes' own. */
export class PeerCalls {
  readonly #links: Pick<PeerLinks, 'send'>;
  readonly #own: ForwardTarget | undefined;
  readonly #onForward: ((node: number) => void) | undefined;

  /**
   * @param own without it, `forwardTo` always fails.
   * @param onForward receives the node to which a client's request goes.
   */
  constructor(
    links: Pick<PeerLinks, 'send'>,
    own?: ForwardTarget,
    onForward?: (node: number) => void,
  ) {
    this.#links = links;
    this.#own = own;
    this.#onForward = onForward;
  }

  /**
   * Sends a client's request to a chosen node that need not lead. The node gets the client's token only after it has
   * proved that it is unsealed, because then it could read everything anyway.
   *
   * @throws StrongroomError `seal.sealed`
   */
  async forwardTo(node: number, request: VaultRequest): Promise<VaultResponse> {
    const challenge = newChallenge();
    const input = { kind: 'show-keys', challenge } as const;
    const wanted = this.#own?.keys.of({ as: 'asked', node, to: this.#own.node, challenge })();
    const bytes = await this.#send(node, input, request.signal).catch((error: unknown) => {
      // The node runs an earlier release, which does not know this request.
      if (hasCode(error, 'request.invalid')) throw cannotShow(node);
      throw error;
    });
    const { proof } = keyProofSchema.parse(JSON.parse(utf8Text(bytes)));
    const hasKeys = wanted !== undefined && equalBytes(wanted, Buffer.from(proof, 'base64'));
    if (!hasRight(this.#own?.members.get(node), 'client-token', hasKeys)) throw cannotShow(node);
    return this.forward(node, request);
  }

  async forward(node: number, request: VaultRequest): Promise<VaultResponse> {
    const call = callOnBehalf(request);
    this.#onForward?.(node);
    const bytes = await this.#links.send(node as NodeId, call, request.signal, request.notes);
    return decodeResponse(request.operation, bytes);
  }

  async confirm(node: number, signal: Cancellation): Promise<number> {
    const bytes = await this.#send(node, { kind: 'confirm' }, signal);
    return confirmationSchema.parse(JSON.parse(utf8Text(bytes))).revision;
  }

  async report(node: number, signal: Cancellation): Promise<NodeReport> {
    const report = { kind: 'report' } as const;
    try {
      return decodeNodeReport(await this.#send(node, { ...report, details: true }, signal));
    } catch (error) {
      // A node of the first release does not know the field `details`.
      if (!hasCode(error, 'request.invalid')) throw error;
      return decodeNodeReport(await this.#send(node, report, signal));
    }
  }

  /** @returns the node's response, parsed from JSON. */
  async request(
    node: number,
    request: PeerRequest,
    signal: AbortSignal = AbortSignal.timeout(RESPONSE_MS),
  ): Promise<Payload> {
    const bytes = await this.#send(node, request, signal);
    return JSON.parse(new TextDecoder().decode(bytes)) as Payload;
  }

  #send(node: number, request: PeerRequest, signal: Cancellation): Promise<Uint8Array> {
    const call = { operation: `node.${request.kind}`, request: encodeJson(request) };
    return this.#links.send(node as NodeId, call, signal);
  }
}

function cannotShow(node: number): StrongroomError {
  return new StrongroomError(
    'seal.sealed',
    `Cannot forward a client's request to node ${node}: it has not proved that it is unsealed, or runs an earlier release`,
  );
}

/** Handles a request of another node. @returns the response, to be encoded as JSON. */
export async function handlePeer(
  handlers: PeerHandlers,
  caller: PeerCaller,
  request: PeerRequest,
): Promise<unknown> {
  const from = caller.node;
  switch (request.kind) {
    case 'alive':
      return {};
    case 'report': {
      const { details, ...report } = handlers.report();
      return request.details === true ? { ...report, details } : report;
    }
    case 'confirm':
      return { revision: await handlers.confirm() };
    case 'digests':
      return handlers.digests(request);
    case 'audit-head':
      await handlers.auditHead(from, request);
      return {};
    case 'rule-uses':
      await handlers.ruleUses(request);
      return {};
    case 'deliveries':
      await handlers.deliveries(request);
      return {};
    case 'logins':
      await handlers.logins(from, request);
      return {};
    case 'keep-traces':
      handlers.storeTraces(request);
      return {};
    case 'show-keys':
      return handlers.showKeys(from, request);
    case 'try-envelope':
      return {
        objection: await handlers.objectionTo(
          request.slot,
          Buffer.from(request.envelope, 'base64'),
        ),
      };
    case 'authority':
      return handlers.authority();
    case 'renew-certificate':
      return { certificate: await handlers.renewCertificate(caller, request.csr) };
    case 'allow-hosts':
      await handlers.allowHosts(from, request.hosts, request.proof);
      return {};
    case 'advertise':
      await handlers.advertise(caller, request);
      return {};
    case 'here-i-am':
      return handlers.hereIAm(from, request);
    case 'backup-begin':
      return { turn: await handlers.backups.begin(from, request.everyMs) };
    case 'backup-beat':
      return { goOn: handlers.backups.beat(from, request.turn) };
    case 'backup-end':
      return { noted: await handlers.backups.end(from, request.turn, request.outcome) };
    case 'seal-records':
      await handlers.sealRecords(from, request);
      return {};
    default:
      return unreachable(request);
  }
}
