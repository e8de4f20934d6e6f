import {
  CancelSource,
  type Consistency,
  type Deferred,
  deferred,
  hasCode,
  hex,
  type Payload,
  StrongroomError,
  sleep,
  spreadBackoffMs,
} from '../lib/index.ts';
import {
  type AnyMethod,
  anyMethods,
  decodeMessage,
  encodeMessage,
  type Input,
  type messages,
  methods,
  WireFormatError,
} from '../lib/wire/index.ts';
import {
  abortFailure,
  lateFailure,
  mayBeApplied,
  tooLateToRepeat,
  unreachable,
} from './failures.ts';
import type { Node } from './node.ts';
import { Nodes } from './nodes.ts';
import { type CallOptions, type ClientSettings, clientBounds } from './options.ts';
import { requireWholeNumbers } from './whole-numbers.ts';

type WireCall = Input<messages.PipelineCall> & { readonly operation: string };

/** One call with all its attempts. */
interface Attempts {
  readonly call: WireCall;
  readonly repeat: AnyMethod['repeat'];
  readonly isStaleFine: boolean;
  /** The deadline of the call, on the monotonic clock. */
  readonly deadlineMs: number;
  readonly options: CallOptions;
  readonly tried: Set<string>;
  /** Nodes that retrying won't reach, such as those with a certificate from another CA. */
  readonly hopeless: Set<string>;
}

/**
 * Makes calls: picks the node, retries where it is safe, and remembers the newest revision that the client has seen.
 */
export class Calls {
  readonly settings: ClientSettings;
  readonly nodes: Nodes;
  /** Fires when the client is closed, because a stream outlives its channel unless it is cancelled. */
  readonly closing = new CancelSource();
  #seen = 0;
  #learning: Promise<void> | undefined;
  #hasLearned = false;
  /** Whether the client should look for the leader again, because a node has failed since it was last known. */
  #seeksLeader = false;
  /** The earliest time of the next search for the leader, on the monotonic clock. */
  #seekAgainMs = 0;
  /** Resolves with the first response of the running `learn`, which may need longer to find the leader. */
  #firstResponse: Deferred<void> | undefined;

  constructor(addresses: readonly string[], settings: ClientSettings) {
    this.settings = settings;
    this.nodes = new Nodes(addresses, settings);
  }

  /** The newest revision that a response to this client had. */
  get seen(): number {
    return this.#seen;
  }

  saw(revision: unknown): void {
    if (typeof revision === 'number' && revision > this.#seen) this.#seen = revision;
  }

  async close(): Promise<void> {
    this.closing.abort(unreachable('the client was closed', { isSent: false }));
    this.nodes.close();
    await this.#learning;
  }

  /**
   * Runs an operation, with retries.
   * @param wrapTtlMs over 0: the vault stores the response for this long, and the response of `wrapping.wrap` is
   * returned.
   * @throws StrongroomError
   */
  async call(
    operation: string,
    request: Payload,
    options: CallOptions,
    wrapTtlMs = 0,
  ): Promise<Payload> {
    const method = anyMethods.get(operation);
    if (method?.kind !== 'unary')
      throw new StrongroomError('request.unknown-operation', `Unknown operation "${operation}"`);
    const { clock, timeoutMs, region } = this.settings;
    const level = options.consistency?.kind;
    const isStaleFine = level !== undefined && level !== 'linearizable';
    const deadlineMs = clock.monotonicMs() + (options.timeoutMs ?? timeoutMs);
    if (isStaleFine && region !== undefined && !this.#hasLearned) {
      const waitMs = Math.min(clientBounds.connectMs, (deadlineMs - clock.monotonicMs()) / 2);
      if (options.isPressing === true) void this.learn();
      else await this.#learnWithin(waitMs);
    }
    const encoded = encodeMessage(method.request, request);
    requireWholeNumbers(method.request, request, encoded);
    const send = () =>
      this.#retrying({
        call: { ...this.#wireCall(operation, encoded, options), wrapTtlMs },
        repeat: method.repeat,
        isStaleFine,
        deadlineMs,
        options,
        tried: new Set(),
        hopeless: new Set(),
      });
    const bytes = await send().catch((error: unknown) => {
      // The caller named no revision, and the newest one that this client has seen is gone, because the cluster was
      // restored from a snapshot. Without a lower revision every read would be refused until the client restarts.
      if (level !== 'eventual' || !hasCode(error, 'replication.unknown-revision')) throw error;
      this.#seen = Math.min(this.#seen, Number(error.details['revision'] ?? 0));
      return send();
    });
    if (wrapTtlMs > 0)
      return {
        ...readResponse(operation, () => decodeMessage(methods['wrapping.wrap'].response, bytes)),
      };
    const response = readResponse(operation, () => decodeMessage(method.response, bytes));
    this.saw(response['revision']);
    if (operation === 'cluster.status')
      this.nodes.learn(response['members'] as readonly messages.ClusterMember[]);
    return response;
  }

  /** Moves the node to the end of the order for a while. If it led, the client looks for the next leader. */
  failed(node: Node, { lacksLeader = false } = {}): void {
    this.nodes.failed(node, { lacksLeader });
    this.#seeksLeader = true;
  }

  /** Requests the members of the cluster and its leader. Concurrent callers share one response. */
  learn(): Promise<void> {
    if (this.closing.aborted || this.settings.token() === undefined) return Promise.resolve();
    this.#learning ??= this.#learn().finally(() => {
      this.#learning = undefined;
    });
    return this.#learning;
  }

  /** Waits a limited time for the list of members. At worst, the call then goes to a node that is not the nearest. */
  async #learnWithin(waitMs: number): Promise<void> {
    const { promise, resolve } = deferred<void>();
    const timer = this.settings.clock.after(waitMs, resolve);
    const learning = this.learn();
    await Promise.race([this.#firstResponse?.promise, learning, promise]);
    timer.cancel();
  }

  async #learn(): Promise<void> {
    const { operation, request, response } = methods['cluster.status'];
    const options = { consistency: { kind: 'eventual' }, namespace: '' } as const;
    const call = this.#wireCall(operation, encodeMessage(request, {}), options);
    const firstResponse = deferred<void>();
    this.#firstResponse = firstResponse;
    for (const node of this.nodes.inOrder(false)) {
      try {
        const cli = await node.cli(clientBounds.connectMs);
        const deadlineMs = clientBounds.connectMs;
        const bytes = await cli.call({ ...call, deadlineMs }, deadlineMs, undefined);
        const { members } = readResponse(operation, () => decodeMessage(response, bytes));
        this.nodes.learn(members);
        this.#hasLearned = true;
        firstResponse.resolve();
        // Further nodes are queried until one names a leader, because a node that is cut off knows none.
        if (members.some(({ role }) => role === 'leader')) return;
      } catch (error) {
        // If the node is sealed or the token may not read the members, the client continues with the nodes that it
        // knows.
        if (!(error instanceof StrongroomError)) throw error;
        if (this.closing.aborted) return;
        if (error.traits.retry !== 'never') continue;
        // A refusal counts as final. Otherwise each read in a region would cost one more refused request for the
        // members.
        this.#hasLearned = true;
        this.#seeksLeader = false;
        return;
      }
    }
  }

  #wireCall(operation: string, request: Uint8Array, options: CallOptions): WireCall {
    const { random, settings } = { random: this.settings.random, settings: this.settings };
    const token = options.token ?? settings.token();
    const namespace = options.namespace ?? settings.namespace;
    const level = wireConsistency(options.consistency, this.#seen);
    const traceparent = options.traceparent ?? settings.traceparent();
    return {
      operation,
      request,
      requestId: options.requestId ?? random.bytes(16),
      // The correlation id is generated here, so that all attempts have the same one.
      correlationId: options.correlationId ?? hex(random.bytes(8)),
      ...(token === undefined ? {} : { token }),
      ...(namespace === undefined ? {} : { namespace }),
      ...(level === undefined ? {} : { consistency: level }),
      ...(traceparent === undefined ? {} : { traceparent }),
    };
  }

  async #retrying(attempts: Attempts): Promise<Uint8Array> {
    const { clock } = this.settings;
    const { call, options } = attempts;
    const attemptsMax = options.attemptsMax ?? clientBounds.attemptsMax;
    let last: StrongroomError | undefined;
    /** The last failure other than a timeout, which is reported if the call runs out of time. */
    let lastFailure: StrongroomError | undefined;
    /** The last failure that a node reported itself, and the number of that attempt. */
    let answered: { readonly error: StrongroomError; readonly at: number } | undefined;
    const sinceMs = clock.monotonicMs();
    /**
     * After a refusal, no attempt starts with less time than this, because a timeout would only make the outcome
     * uncertain.
     */
    const leastMs = (attempts.deadlineMs - sinceMs) / 10;
    /**
     * The time until which a write with an unknown outcome can be retried, because nodes still remember its request id.
     */
    let knownUntilMs = Number.POSITIVE_INFINITY;
    let sentFirstMs: number | undefined;
    for (let count = 0; count < attemptsMax; count++) {
      this.closing.throwIfAborted();
      if (options.signal?.aborted === true) throw abortFailure(options.signal);
      const leftMs = attempts.deadlineMs - clock.monotonicMs();
      if (leftMs <= (last !== undefined && last === answered?.error ? leastMs : 0)) break;
      const startedMs = clock.monotonicMs();
      if (startedMs > knownUntilMs) throw tooLateToRepeat(call.operation, last);
      const node = this.#nextNode(attempts);
      try {
        const ageMs = sentFirstMs === undefined ? 0 : Math.ceil(startedMs - sentFirstMs);
        const response = await this.#attempt(node, attempts, leftMs, ageMs);
        this.nodes.worked(node);
        if (!attempts.isStaleFine) this.#seekLeader();
        return response;
      } catch (error) {
        if (!(error instanceof StrongroomError) || !mayRetry(error, attempts)) throw error;
        if (mayBeApplied(error) && attempts.repeat !== 'always') {
          sentFirstMs ??= startedMs;
          knownUntilMs = sentFirstMs + clientBounds.repeatMs;
        }
        const isLate = error.code === 'request.deadline-exceeded';
        last = isLate ? lateFailure(call.operation, lastFailure) : error;
        if (!isLate) lastFailure = error;
        if (!isLate && error.code !== 'client.unreachable') answered = { error, at: count };
        const nodes = this.nodes.inOrder(attempts.isStaleFine).length;
        // A node that has just reported a problem of the cluster explains more than one that is down.
        if (answered !== undefined && !mayBeApplied(error) && count - answered.at < nodes) {
          last = answered.error;
        }
        if (count + 1 === attemptsMax) break;
        if (this.#isHopeless(node, error, attempts)) throw error;
        this.settings.onWaiting(lastFailure ?? error, clock.monotonicMs() - sinceMs);
        if (!(await this.#beforeNext(node, error, attempts, count))) break;
      }
    }
    throw last ?? lateFailure(call.operation);
  }

  /**
   * Looks for the leader in the background. Without this search, the client would stay with the node that answers first
   * after an election, perhaps a distant replica.
   */
  #seekLeader(): void {
    if (!this.#seeksLeader || this.nodes.knowsLeader) return;
    const nowMs = this.settings.clock.monotonicMs();
    if (nowMs < this.#seekAgainMs) return;
    this.#seekAgainMs = nowMs + clientBounds.seekMs;
    void this.learn();
  }

  #nextNode({ options, isStaleFine, tried }: Attempts): Node {
    if (options.address !== undefined) return this.nodes.at(options.address);
    const order = this.nodes.inOrder(isStaleFine);
    let next = order.find((node) => !tried.has(node.target));
    if (next === undefined) {
      tried.clear();
      next = order[0];
    }
    if (next === undefined) throw unreachable('no node is known', { isSent: false });
    tried.add(next.target);
    return next;
  }

  async #attempt(
    node: Node,
    attempts: Attempts,
    leftMs: number,
    requestAgeMs: number,
  ): Promise<Uint8Array> {
    const { call, options } = attempts;
    const cli = await node.cli(leftMs, options.signal);
    const timeoutMs = attemptTimeoutMs(
      attempts,
      attempts.deadlineMs - this.settings.clock.monotonicMs(),
    );
    const deadlineMs = Math.max(1, Math.ceil(timeoutMs));
    const age = requestAgeMs === 0 ? {} : { requestAgeMs };
    return cli.call({ ...call, deadlineMs, ...age }, timeoutMs, options.signal);
  }

  /** Whether every node that can be called fails for a reason that waiting does not cure, such as another CA. */
  #isHopeless(node: Node, error: StrongroomError, attempts: Attempts): boolean {
    const { hopeless, isStaleFine, options } = attempts;
    if (error.details['isLasting'] !== true) return false;
    hopeless.add(node.target);
    if (options.address !== undefined) return true;
    return this.nodes.inOrder(isStaleFine).every(({ target }) => hopeless.has(target));
  }

  /**
   * Records a node's failure before the next attempt, and waits if an immediate retry would not help.
   * @returns false if no time is left for the wait.
   */
  async #beforeNext(
    node: Node,
    error: StrongroomError,
    { deadlineMs, isStaleFine, options, tried }: Attempts,
    count: number,
  ): Promise<boolean> {
    const { clock, random } = this.settings;
    if (isNodeAtFault(error)) {
      this.failed(node, { lacksLeader: hasCode(error, 'raft.no-leader', 'raft.not-leader') });
    }
    void this.learn();
    // The other nodes are tried at once. After all have failed, the client waits with jitter, so that the cluster can
    // recover.
    const hasOthers = this.nodes
      .inOrder(isStaleFine)
      .some((candidate) => !tried.has(candidate.target));
    if (isNodeAtFault(error) && hasOthers && options.address === undefined) return true;
    const retryAfterMs = Number(error.details['retryAfterMs'] ?? 0);
    const waitMs = retryAfterMs + spreadBackoffMs(clientBounds.backoff, count + 1, random);
    if (clock.monotonicMs() + waitMs >= deadlineMs) return false;
    await sleep(clock, waitMs, options.signal);
    if (options.signal?.aborted === true) throw abortFailure(options.signal);
    return true;
  }
}

const WAITING_FOR_NODES = new Set(['cluster.promote', 'recovery.survey', 'recovery.writeOff']);

/** How long one attempt may take, if `leftMs` is left for it and all later ones. */
function attemptTimeoutMs({ call, repeat, options }: Attempts, leftMs: number): number {
  const attemptMs = WAITING_FOR_NODES.has(call.operation)
    ? clientBounds.longAttemptMs
    : clientBounds.attemptMs;
  if (repeat === 'never') return leftMs;
  // Each attempt has its own time limit, so that a node that hangs leaves time for another node or connection.
  if (options.address === undefined) return Math.min(leftMs, attemptMs);
  return options.attemptsMax === 1 ? leftMs : Math.min(leftMs, Math.max(attemptMs, leftMs / 2));
}

/** Whether another node may answer where this one did not. */
function isNodeAtFault(error: StrongroomError): boolean {
  return error.traits.retry === 'other-node' || error.code === 'request.deadline-exceeded';
}

/** Whether a failed call may be retried: only if it certainly did nothing, or is safe to repeat. */
function mayRetry(error: StrongroomError, { repeat, options }: Attempts): boolean {
  if (options.signal?.aborted === true || error.traits.retry === 'never') return false;
  // A final failure is not retried, because no node remembers the outcome of the write any more.
  if (String(error.details['isFinal']) === 'true') return false;
  return repeat !== 'never' || !mayBeApplied(error);
}

/** Decodes a response. @throws StrongroomError `node.internal` if the node speaks another protocol. */
function readResponse<T>(operation: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    if (!(cause instanceof WireFormatError)) throw cause;
    throw new StrongroomError('node.internal', `Cannot decode the response to "${operation}"`, {
      cause,
    });
  }
}

/** Chooses the consistency of a read, so that even one that may be stale sees the writes of this client. */
function wireConsistency(
  level: Consistency | undefined,
  seen: number,
): Input<messages.Consistency> | undefined {
  switch (level?.kind) {
    case 'linearizable':
      return { linearizable: true };
    case 'at-least':
      return { atLeastRevision: level.revision };
    case 'bounded':
      return { boundedStalenessMs: level.stalenessMs };
    case 'eventual':
      return seen > 0 ? { atLeastRevision: seen } : { eventual: true };
    default:
      return undefined;
  }
}
