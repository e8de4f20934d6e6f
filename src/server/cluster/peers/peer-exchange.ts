import { callOnBehalf, decodeResponse } from '../../../api/index.ts';
import {
  type Cancellation,
  equalBytes,
  type Payload,
  StrongroomError,
  utf8Text,
} from '../../../lib/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import type { VaultRequest, VaultResponse } from '../../../vault/index.ts';
import type { Members } from '../records/members.ts';
import { encodeJson } from '../records/system-records.ts';
import { type KeyProof, newChallenge } from './key-proof.ts';
import type { PeerLinks } from './peer-links.ts';
import {
  confirmationSchema,
  decodeNodeReport,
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

/** The requests that a node refuses while it rebuilds its state. */
export type WorkRequest = Exclude<PeerRequest, { kind: 'alive' | 'report' }>;

/** The handlers for requests of other nodes. */
export interface PeerHandlers {
  readonly report: () => NodeReport;
  /** @returns the response, or undefined for an empty one. */
  readonly work: (request: WorkRequest, caller: PeerCaller) => Promise<unknown>;
}

/** Carries everything between nodes except Raft and the feed: forwarded requests, and the nodes' own. */
export interface Exchange extends AsyncDisposable {
  readonly calls: PeerCalls;
  /** Sends a request of this node to the leader. If this node leads, it answers itself. */
  callLeader(request: PeerRequest): Promise<Payload>;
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
    const bytes = await this.#send(node, input, request.signal);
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
    return decodeNodeReport(await this.#send(node, { kind: 'report', details: true }, signal));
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
    `Cannot forward a client's request to node ${node}: it has not proved that it is unsealed`,
  );
}

/** Handles a request of another node. @returns the response, to be encoded as JSON. */
export async function handlePeer(
  handlers: PeerHandlers,
  caller: PeerCaller,
  request: PeerRequest,
): Promise<unknown> {
  if (request.kind === 'alive') return {};
  if (request.kind !== 'report') return (await handlers.work(request, caller)) ?? {};
  return handlers.report();
}
