import {
  afterUnknownOutcome,
  CancelSource,
  type Consistency,
  hasCode,
  hex,
  mayBeApplied,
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
} from '../lib/wire/index.ts';
import { Discovery } from './discovery.ts';
import {
  abortFailure,
  isOutage,
  lateFailure,
  readResponse,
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
  /** Whether the call goes to the client's region first, and not to the leader. */
  readonly isNear: boolean;
  readonly isAboutNodes: boolean;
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
  readonly discovery: Discovery;
  /** The revision of the last change that this client has made or was notified of. Its reads must include it. */
  #changed = 0;

  constructor(addresses: readonly string[], settings: ClientSettings) {
    this.settings = settings;
    this.nodes = new Nodes(addresses, settings);
    this.discovery = new Discovery(this.nodes, settings, this.closing);
  }

  /** The newest revision that a response to this client had. */
  get seen(): number {
    return this.#seen;
  }

  saw(revision: unknown): void {
    if (typeof revision === 'number' && revision > this.#seen) this.#seen = revision;
  }

  sawChange(revision: number): void {
    if (revision > this.#changed) this.#changed = revision;
  }

  async close(): Promise<void> {
    this.closing.abort(unreachable('the client was closed', { isSent: false }));
    this.nodes.close();
    await this.discovery.settled();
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
    const isAboutNodes = ABOUT_NODES.test(operation);
    const consistency =
      options.consistency ?? (isAboutNodes ? undefined : this.settings.consistency);
    const level = consistency?.kind;
    const isNear =
      level === undefined ? !isAboutNodes && this.discovery.usesRegion() : level !== 'linearizable';
    const deadlineMs = clock.monotonicMs() + (options.timeoutMs ?? timeoutMs);
    if (isNear && region !== undefined && !this.discovery.hasLearned) {
      const waitMs = Math.min(clientBounds.connectMs, (deadlineMs - clock.monotonicMs()) / 2);
      if (options.isPressing === true) void this.discovery.learn(options);
      else await this.discovery.learnWithin(options, waitMs);
    }
    const encoded = encodeMessage(method.request, request);
    requireWholeNumbers(method.request, request, encoded);
    const send = () =>
      this.#retrying({
        call: { ...this.#wireCall(operation, encoded, options, consistency), wrapTtlMs },
        repeat: method.repeat,
        isAboutNodes,
        isNear,
        deadlineMs,
        options,
        tried: new Set(),
        hopeless: new Set(),
      });
    const { bytes, node } = await send().catch((error: unknown) => {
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
    const { revision } = response;
    this.saw(revision);
    if (typeof revision === 'number' && !isAboutNodes) {
      node.reached(revision);
      if (method.repeat !== 'always') this.sawChange(revision);
    }
    if (operation === 'cluster.status')
      this.nodes.learn(response['members'] as readonly messages.ClusterMember[]);
    return response;
  }

  /** Moves the node to the end of the order for a while. If it led, the client looks for the next leader. */
  failed(node: Node, { lacksLeader = false } = {}): void {
    this.nodes.failed(node, { lacksLeader });
    this.discovery.seeksLeader = true;
  }

  #wireCall(
    operation: string,
    request: Uint8Array,
    options: CallOptions,
    consistency: Consistency | undefined,
  ): WireCall {
    const { random, settings } = { random: this.settings.random, settings: this.settings };
    const token = options.token ?? settings.token();
    const namespace = options.namespace ?? settings.namespace;
    const level = wireConsistency(consistency, this.#seen);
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

  async #retrying(
    attempts: Attempts,
  ): Promise<{ readonly bytes: Uint8Array; readonly node: Node }> {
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
    const final = (error: StrongroomError) =>
      sentFirstMs === undefined ? error : afterUnknownOutcome(error);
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
        this.#discoverAt(node, attempts);
        const bytes = await this.#attempt(node, attempts, leftMs, ageMs);
        this.#worked(node, attempts);
        this.#discoverAt(node, attempts);
        if (!attempts.isNear) this.discovery.seekLeader(options);
        return { bytes, node };
      } catch (error) {
        if (!(error instanceof StrongroomError)) throw error;
        this.#noteStall(node, error);
        if (mayBeApplied(error) && attempts.repeat !== 'always') {
          sentFirstMs ??= startedMs;
          knownUntilMs = sentFirstMs + clientBounds.repeatMs;
        }
        if (!mayRetry(error, attempts)) throw final(error);
        const isLate = error.code === 'request.deadline-exceeded';
        last = isLate ? lateFailure(call.operation, lastFailure) : error;
        if (!isLate) lastFailure = error;
        if (!isLate && error.code !== 'client.unreachable') answered = { error, at: count };
        const nodes = this.#candidates(attempts).length;
        // A node that has just reported a problem of the cluster explains more than one that is down.
        if (answered !== undefined && !mayBeApplied(error) && count - answered.at < nodes) {
          last = answered.error;
        }
        if (count + 1 === attemptsMax) break;
        // A write with an unknown outcome is retried instead, because the refusal would say that it did nothing.
        if (isOutage(error) && sentFirstMs === undefined) {
          if (await this.#hasAlternative(node, attempts)) continue;
          throw error;
        }
        if (this.#isHopeless(node, error, attempts)) throw final(error);
        this.settings.onWaiting(lastFailure ?? error, clock.monotonicMs() - sinceMs);
        if (!(await this.#beforeNext(node, error, attempts, count))) break;
      }
    }
    throw final(last ?? lateFailure(call.operation));
  }

  #worked(node: Node, { call, isAboutNodes }: Attempts): void {
    this.nodes.worked(node);
    if (!this.discovery.isRegionStalled || isAboutNodes || call.consistency) return;
    if (this.nodes.near.includes(node)) this.discovery.isRegionStalled = false;
  }

  /** Unless the operator allows outages, a cut-off node lets each call wait, so later calls must go around it. */
  #noteStall(node: Node, error: StrongroomError): void {
    const isStall = hasCode(
      error,
      'replication.unreachable',
      'raft.no-leader',
      'request.deadline-exceeded',
    );
    if (isStall && !isOutage(error) && this.nodes.near.includes(node))
      this.discovery.isRegionStalled = true;
  }

  /** The nodes that a call may go to, in order. */
  #allowed({ call, isNear, isAboutNodes }: Attempts): readonly Node[] {
    const all = this.nodes.inOrder(isNear);
    const isLocal = isAboutNodes && NODE_LOCAL.test(call.operation);
    return isLocal ? all.filter((node) => this.nodes.isConfigured(node)) : all;
  }

  #candidates(attempts: Attempts): readonly Node[] {
    return this.#allowed(attempts).filter(({ isUnproven }) => !isUnproven);
  }

  #discoverAt(node: Node, { isAboutNodes, options }: Attempts): void {
    if (!this.settings.discoversEarly || isAboutNodes || options.address !== undefined) return;
    this.discovery.refresh(node, options);
  }

  /**
   * Whether a node is left to try after `cutOff` has reported an outage. The client is probably cut off with it, so the
   * others are probed together instead of timing out one by one. `cutOff` stays first for what it can still serve.
   */
  async #hasAlternative(cutOff: Node, attempts: Attempts): Promise<boolean> {
    const { hopeless, tried, options, deadlineMs, isNear } = attempts;
    if (options.address !== undefined) return false;
    const leftMs = deadlineMs - this.settings.clock.monotonicMs();
    const waitMs = Math.max(1, Math.ceil(Math.min(clientBounds.probeMs, leftMs / 3)));
    if (!this.discovery.hasLearned) await this.discovery.learnWithin(options, waitMs);
    hopeless.add(cutOff.target);
    const others = this.#allowed(attempts).filter(({ target }) => !hopeless.has(target));
    const silent = await this.discovery.silentOf(others, waitMs);
    for (const node of silent) {
      this.failed(node);
      hopeless.add(node.target);
    }
    tried.clear();
    for (const target of hopeless) tried.add(target);
    const isAnyLeft = silent.length < others.length;
    if (!isAnyLeft) this.nodes.worked(cutOff);
    else if (!isNear) this.failed(cutOff, { lacksLeader: true });
    return isAnyLeft;
  }

  #nextNode(attempts: Attempts): Node {
    const { options, tried } = attempts;
    if (options.address !== undefined) return this.nodes.at(options.address);
    const order = this.#candidates(attempts);
    let next = order.find((node) => !tried.has(node.target));
    if (next === undefined) {
      tried.clear();
      next = order[0];
    }
    if (next === undefined) throw unreachable('no node is known', { isSent: false });
    tried.add(next.target);
    return next;
  }

  /**
   * The operator's setting may let a node respond from older state. If it may lack a change that this client knows from
   * another node, the read is linearizable. Naming the revision instead would weaken a linearizable default.
   */
  #attempt(node: Node, attempts: Attempts, leftMs: number, ageMs: number): Promise<Uint8Array> {
    const { call, repeat, isAboutNodes, options } = attempts;
    const changed = this.#changed;
    if (node.revision >= changed || repeat !== 'always' || isAboutNodes || call.consistency)
      return this.#send(node, attempts, leftMs, ageMs);
    const strict = { ...attempts, call: { ...call, consistency: { linearizable: true } } };
    return this.#send(node, strict, leftMs, ageMs).then(
      (bytes) => {
        node.reached(changed);
        return bytes;
      },
      async (error: unknown) => {
        if (!isOutage(error)) throw error;
        await this.discovery.readRevision(node, options);
        if (node.revision < changed) throw error;
        return await this.#send(node, attempts, leftMs, ageMs);
      },
    );
  }

  async #send(
    node: Node,
    attempts: Attempts,
    leftMs: number,
    requestAgeMs: number,
  ): Promise<Uint8Array> {
    const { call, options } = attempts;
    const cli = await node.cli(leftMs, options.signal);
    const isRead = attempts.repeat === 'always' && PLAIN_READS.test(call.operation);
    if (!cli.isChecked && !isRead) await node.requireRecent(cli, leftMs, options.signal);
    const timeoutMs = attemptTimeoutMs(
      attempts,
      attempts.deadlineMs - this.settings.clock.monotonicMs(),
    );
    const deadlineMs = Math.max(1, Math.ceil(timeoutMs));
    const age = requestAgeMs === 0 ? {} : { requestAgeMs };
    const response = cli.call(
      { ...call, deadlineMs, ...age },
      timeoutMs,
      options.signal,
      this.settings.onAnswer,
    );
    if (cli.isChecked) return response;
    try {
      return await response;
    } finally {
      if (cli.isTaken) await node.requireRecent(cli, leftMs, options.signal);
    }
  }

  /** Whether every node that can be called fails for a reason that waiting does not cure, such as another CA. */
  #isHopeless(node: Node, error: StrongroomError, attempts: Attempts): boolean {
    const { hopeless, options } = attempts;
    if (error.details['isLasting'] !== true && error.code !== 'node.too-old') return false;
    hopeless.add(node.target);
    if (options.address !== undefined) return true;
    return this.#allowed(attempts).every(({ target }) => hopeless.has(target));
  }

  /**
   * Records a node's failure before the next attempt, and waits if an immediate retry would not help.
   * @returns false if no time is left for the wait.
   */
  async #beforeNext(
    node: Node,
    error: StrongroomError,
    attempts: Attempts,
    count: number,
  ): Promise<boolean> {
    const { deadlineMs, isNear, options, tried } = attempts;
    const { clock, random } = this.settings;
    // A near node that has only lost the leader may be the last one that still serves reads.
    const isCutOff = isOutage(error) || hasCode(error, 'replication.outcome-unknown');
    if (isNodeAtFault(error) && !(isNear && isCutOff)) {
      this.failed(node, { lacksLeader: hasCode(error, 'raft.no-leader', 'raft.not-leader') });
    }
    void this.discovery.learn(options);
    // The other nodes are tried at once. After all have failed, the client waits with jitter, so that the cluster can
    // recover.
    if (isNodeAtFault(error) && options.address === undefined) {
      const hasOthers = () => this.#candidates(attempts).some(({ target }) => !tried.has(target));
      const probeMs = Math.min(clientBounds.probeMs, (deadlineMs - clock.monotonicMs()) / 4);
      if (!hasOthers()) await this.nodes.probe(this.#allowed(attempts), Math.max(0, probeMs));
      if (hasOthers()) return true;
    }
    const retryAfterMs = Number(error.details['retryAfterMs'] ?? 0);
    const waitMs = retryAfterMs + spreadBackoffMs(clientBounds.backoff, count + 1, random);
    if (clock.monotonicMs() + waitMs >= deadlineMs) return false;
    await sleep(clock, waitMs, options.signal);
    if (options.signal?.aborted === true) throw abortFailure(options.signal);
    return true;
  }
}

/** Operations whose result depends on the node. The client's region and consistency don't apply to them. */
const ABOUT_NODES = /^(?:audit|cluster|damage|hsm|recovery|seal)\./;
/** Operations on the node that receives them. They go only to addresses that the program has named. */
const NODE_LOCAL =
  /^(?:recovery\.\w+|seal\.(?:init|seal|status|unseal)|cluster\.(?:configuration|host|inFlight|join|loggers|metrics|readLog|resetLogger|setLogger))$/;
/**
 * Reads that are sent before the node's version is known, which saves a new connection one round trip. The version
 * arrives before their response. Other repeatable operations wait, because some change something, as `import.store` does.
 */
const PLAIN_READS = /^kv1?\.|\.(?:find|get|list|lookup|read)/;
const WAITING_FOR_NODES = new Set([
  'cluster.promote',
  'recovery.declareGone',
  'recovery.survey',
  'recovery.writeOff',
]);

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
  return (
    error.traits.retry === 'other-node' ||
    hasCode(error, 'request.deadline-exceeded', 'node.too-old')
  );
}

/** Whether a failed call may be retried: only if it certainly did nothing, or is safe to repeat. */
function mayRetry(error: StrongroomError, { repeat, options }: Attempts): boolean {
  if (options.signal?.aborted === true) return false;
  if (error.traits.retry === 'never') return error.code === 'node.too-old';
  // A final failure is not retried, because no node remembers the outcome of the write any more.
  if (String(error.details['isFinal']) === 'true') return false;
  return repeat !== 'never' || !mayBeApplied(error);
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
