import {
  type Cancellation,
  type Clock,
  hasCode,
  reportedAddress,
  requireSeen,
  type StrongroomError,
} from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import { decodeMessage, type messages, methods } from '../../lib/wire/index.ts';
import type { Vault, VaultRequest } from '../../vault/index.ts';
import { asFailure } from '../calls/as-failure.ts';
import { defaultApiBounds } from '../calls/bounds.ts';
import type { CallScope } from '../calls/call-scope.ts';
import { encodeResponse, requestOnBehalf } from './on-behalf.ts';
import { ACCEPTS, invalid, Pipeline, type PipelineCalls } from './pipeline.ts';
import type { StreamingCall } from './streaming-call.ts';

const open = methods['pipeline.open'];

/** Header with the challenge for the `keyProof` of all calls on a stream. */
export const CHALLENGE_HEADER = 'x-strongroom-challenge';

/** A node of 0.4.0 sends these details of its client only if they are announced. */
const BEHALF_ACCEPTS = {
  'x-strongroom-accepts-behalf': 'consumer',
  'x-strongroom-accepts-region': 'region',
} as const;

/** Another node with a pipeline to this one, and its rights. */
export interface RequestingNode {
  readonly node: number;
  readonly challenge: string;
  /**
   * Called for each frame.
   * @throws StrongroomError if the node is no longer a member.
   */
  requireMember(): void;
  /** Whether the other node is trusted to report its client's address and certificate. */
  knowsClients(call: messages.PipelineCall): boolean;
  /** Answers the requests of the node's clients. */
  readonly vault: Pick<Vault, 'handle'>;
  /** Answers the node's own requests. */
  answer(call: messages.PipelineCall, signal: Cancellation): Promise<Uint8Array>;
}

/** Maximum number of requests that one other node may have running here. */
const IN_FLIGHT_MAX = 8192;
const bounds = {
  ...defaultApiBounds,
  // Forwarded calls get the longest time limit, because the forwarding node enforces the client's own.
  callMsDefault: defaultApiBounds.callMsMax,
  pipelineInFlightMax: IN_FLIGHT_MAX,
  pipelineFrameItemsMax: IN_FLIGHT_MAX,
};

/**
 * PipelineService/Open for another node. It works like a client's pipeline, but the node names the client of
 * each request. It has already applied its own limits to the client's calls.
 */
export function openNodePipeline(
  call: StreamingCall,
  requester: RequestingNode,
  deps: { readonly clock: Clock; readonly log: Logger },
): void {
  call.begin({ ...ACCEPTS, ...BEHALF_ACCEPTS, [CHALLENGE_HEADER]: requester.challenge });
  new Pipeline(new NodeCalls(requester, deps), call, () => {});
}

/** Runs a call that another node has sent. @returns the encoded response. */
async function handleNode(
  requester: RequestingNode,
  call: messages.PipelineCall,
  signal: Cancellation,
  notes: VaultRequest['notes'],
): Promise<Uint8Array> {
  const { operation, behalf } = call;
  if (behalf === undefined) return requester.answer(call, signal);
  const request = { ...requestOnBehalf(call, behalf), signal, notes };
  const response = requester.knowsClients(call)
    ? await requester.vault.handle(request)
    : await answerUnseen(requester, request);
  return encodeResponse(operation, response);
}

/**
 * Answers for a client whose details can't be trusted: its address, its certificate, and whether the response
 * will be wrapped.
 */
async function answerUnseen(
  { node, vault }: Pick<RequestingNode, 'node' | 'vault'>,
  vaultRequest: VaultRequest,
) {
  const { wrapMs, clientCertificates: _, ...request } = vaultRequest;
  const remoteAddress = reportedAddress(node, request.remoteAddress);
  try {
    return await vault.handle({ ...request, remoteAddress });
  } catch (error) {
    // The client's policies may allow the request only if its response is wrapped.
    if (wrapMs !== undefined && hasCode(error, 'auth.permission-denied'))
      requireSeen(remoteAddress);
    throw error;
  }
}

class NodeCalls implements PipelineCalls {
  readonly clock: Clock;
  readonly bounds = bounds;
  /**
   * A node's pipeline is served until the port closes, because a node that hands over leadership still needs its
   * responses.
   */
  readonly stopping = false;
  readonly isKnown = true;
  /** A node's unread responses need no limit, because the number of its running calls has one. */
  readonly limits = { hold: () => () => {} };
  readonly #requester: RequestingNode;
  readonly #log: Logger;

  constructor(requester: RequestingNode, { clock, log }: Parameters<typeof openNodePipeline>[2]) {
    this.clock = clock;
    this.#requester = requester;
    this.#log = log;
  }

  /** Decodes a frame and ignores unknown fields, because a newer node may send more. */
  decode(frame: Buffer): messages.PipelineFrame {
    this.#requester.requireMember();
    return decodeMessage(open.request, frame);
  }

  setDefaults(): never {
    throw invalid('A forwarded call must name its client');
  }

  isRead(): boolean {
    return false;
  }

  run(call: messages.PipelineCall, scope: CallScope): Promise<Uint8Array> {
    return scope.until(handleNode(this.#requester, call, scope.signal, scope.addNotes()));
  }

  failureOf(error: unknown): StrongroomError {
    return asFailure(error, this.#log, '');
  }
}
