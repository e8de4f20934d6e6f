import { once } from 'node:events';
import { type Client, Metadata, type ServiceError } from '@grpc/grpc-js';
import type { Notice } from '../lib/index.ts';
import {
  asBuffer,
  deferred,
  formatConsistency,
  hasCode,
  StrongroomError,
  sleep,
  spreadBackoffMs,
} from '../lib/index.ts';
import type { messages } from '../lib/wire/index.ts';
import { decodeMessage, encodeMessage, methods } from '../lib/wire/index.ts';
import type { Calls } from './calls.ts';
import { abortFailure, failureOfCall, isOutage, unreachable } from './failures.ts';
import type { OwnLogin } from './login/own-login.ts';
import { CONSUMER_HEADER, type Node } from './node.ts';
import { type CallOptions, clientBounds } from './options.ts';
import { requireWholeNumbers } from './whole-numbers.ts';

export interface WatchRequest {
  readonly mount: string;
  readonly path: string;
  /**
   * The secrets to watch instead of a folder, so `path` must be empty. The right to read them is enough. At most 1,000.
   */
  readonly paths?: readonly string[];
  /** The revision to resume after. 0: from now on. */
  readonly afterRevision?: number;
}

export interface WatchBatch extends Omit<Notice, 'warning'> {
  readonly events: readonly {
    readonly kind: string;
    readonly path: string;
    readonly version: number;
    readonly revision: number;
  }[];
  /** The revision up to which all changes were reported. A new watch can resume after it. */
  readonly revision: number;
}

/** Callbacks for the state of the connection. */
export interface WatchOptions {
  /** Called at the first failure. The watch reconnects until it works again, unless no node ever answered. */
  readonly onInterrupted?: (failure: StrongroomError) => void;
  /** Called when a node answers again. */
  readonly onResumed?: () => void;
}

const bytesAsTheyAre = (bytes: Buffer) => bytes;

/**
 * Yields every change once and in order, over as many connections as it takes. The call's timeout applies only to the
 * first connection. After that, the watch waits for as long as necessary.
 *
 * @param login the client's own login, with which the watch outlives its token.
 */
export async function* watch(
  caller: Calls,
  request: WatchRequest,
  options: CallOptions & WatchOptions,
  login?: OwnLogin,
): AsyncGenerator<WatchBatch> {
  const { clock, random, timeoutMs } = caller.settings;
  const untilMs = clock.monotonicMs() + (options.timeoutMs ?? timeoutMs);
  let afterRevision = request.afterRevision ?? 0;
  /**
   * The reported events of an incomplete revision. After a broken connection, that revision is sent again as a whole.
   */
  const started = new Set<string>();
  let failures = 0;
  let isInterrupted = false;
  let hasReceived = false;
  /** The time of the last rejected token. A batch or an outage resets it. */
  let rejectedAtMs: number | undefined;
  const isOver = () => options.signal?.aborted === true;
  /** Nodes in an outage that have refused this watch. Other calls still use them. */
  const cutOff = new Set<Node>();
  while (!isOver()) {
    let used: OwnLogin['current'];
    try {
      used = await login?.ready();
      for await (const batch of watchOnce(caller, { ...request, afterRevision }, options, cutOff)) {
        if (isInterrupted) options.onResumed?.();
        isInterrupted = false;
        hasReceived = true;
        rejectedAtMs = undefined;
        failures = 0;
        const events = batch.events.filter((event) => !started.has(nameOf(event)));
        if (batch.revision > afterRevision) started.clear();
        for (const event of events) if (event.revision > batch.revision) started.add(nameOf(event));
        afterRevision = Math.max(afterRevision, batch.revision);
        caller.saw(batch.revision);
        yield { ...batch, events };
      }
    } catch (error) {
      if (isOver()) return;
      caller.closing.throwIfAborted();
      // A new token that is rejected within its TTL has not expired, so another login would not help.
      const nowMs = clock.monotonicMs();
      const isNew =
        rejectedAtMs !== undefined && nowMs - rejectedAtMs < (used?.login.ttlMs ?? Infinity);
      if (!isNew && login?.dropIfRejected(used, error) === true) {
        rejectedAtMs = nowMs;
        continue;
      }
      rejectedAtMs = undefined;
      if (!(error instanceof StrongroomError) || error.traits.retry === 'never') throw error;
      if (!hasReceived && nowMs >= untilMs) throw error;
      if (!isInterrupted) options.onInterrupted?.(error);
      isInterrupted = true;
    }
    failures++;
    await sleep(clock, spreadBackoffMs(clientBounds.backoff, failures, random), options.signal);
  }
}

function nameOf({ kind, path, version, revision }: WatchBatch['events'][number]): string {
  return `${revision} ${kind} ${version} ${path}`;
}

async function* watchOnce(
  caller: Calls,
  request: WatchRequest,
  options: CallOptions,
  cutOff: Set<Node>,
): AsyncGenerator<WatchBatch> {
  const { path, request: requestType, response } = methods['watch.watch'];
  const { node, channel } = await reachableNode(caller, options, true, cutOff);
  const message = encodeMessage(requestType, request);
  requireWholeNumbers(requestType, request, message);
  try {
    const consistency = options.consistency ?? caller.settings.consistency;
    for await (const bytes of serverStream(channel, path, message, caller, {
      ...options,
      consistency,
    })) {
      const batch = decodeMessage(response, bytes);
      if (options.address === undefined) caller.discovery.refresh(node, options);
      node.reached(batch.revision);
      caller.sawChange(batch.events.at(-1)?.revision ?? 0);
      caller.settings.onAnswer?.(batch);
      yield batch;
    }
  } catch (error) {
    const failure = failureFrom(error);
    // The node is not marked as failed if the watch was cancelled, denied or rate-limited.
    const isRefused = failure.traits.retry === 'never' || failure.code === 'request.rate-limited';
    if (isOutage(failure)) cutOff.add(node);
    else if (options.signal?.aborted !== true && !isRefused) caller.failed(node);
    throw failure;
  }
  caller.failed(node);
}

/**
 * Downloads a snapshot. It is not resumed after a failure. But if the connection ends before the first chunk, the request
 * is sent once more, because a node refuses a stream that crosses its order to reconnect (RFC 9113 6.8).
 */
export async function* saveSnapshot(
  caller: Calls,
  options: CallOptions,
  mayRetry = true,
): AsyncGenerator<Uint8Array> {
  const { path, request, response } = methods['cluster.saveSnapshot'];
  const channel = await channelInTime(caller, options);
  const message = encodeMessage(request, {});
  let hasBegun = false;
  try {
    for await (const bytes of serverStream(channel, path, message, caller, options)) {
      hasBegun = true;
      yield decodeMessage(response, bytes).data;
    }
  } catch (error) {
    if (options.signal?.aborted === true) throw abortFailure(options.signal);
    const failure = failureFrom(error);
    const isLost = hasCode(failure, 'client.unreachable') && !caller.closing.aborted;
    if (!isLost || hasBegun || !mayRetry) throw failure;
    yield* saveSnapshot(caller, options, false);
  }
}

/** How a snapshot is restored. */
export interface RestoreOptions {
  /**
   * Whether the snapshot may come from another cluster. The leader then needs seal slots of the same names that open
   * its seal.
   */
  readonly foreign?: boolean;
  /** Key shares of the snapshot's cluster, needed if none of its other seal slots opens here. */
  readonly shares?: readonly string[];
  /** Whether tokens that ended after the snapshot was taken become valid again. */
  readonly reviveTokens?: boolean;
  /** Whether only the report is made. */
  readonly dryRun?: boolean;
  /** Whether newer keys, passwords, leases and revocations are kept. A leader keeps them by default since 0.5.0. */
  readonly carryForward?: boolean | undefined;
  /** Whether the snapshot's cluster still runs, so that this one must not contact its servers by itself. */
  readonly rehearsal?: boolean;
  /** The id of a replaced state, which is restored instead of a file. */
  readonly replacedState?: string;
  /** The paths that are not carried forward, each with its namespace in front. */
  readonly except?: readonly string[];
  /** Called with everything that the restore loses or carries forward. */
  readonly onReport?: (report: messages.ClusterRestoreReport) => void;
  /** Called for each thing that had ended after the snapshot and is valid again, such as a revoked certificate. */
  readonly onWarning?: (warning: string) => void;
}

/**
 * Sends a snapshot that replaces the cluster's data, no faster than the node writes it.
 *
 * @returns the revision after the restore.
 */
export async function restoreSnapshot(
  caller: Calls,
  chunks: AsyncIterable<Uint8Array>,
  options: CallOptions & RestoreOptions,
): Promise<number> {
  const { path, request, response } = methods['cluster.restoreSnapshot'];
  const channel = await channelInTime(caller, options);
  const { call, answer, answered } = openUpload(channel, path, metadataOf(caller, options));
  const stopListening = cancelWith(caller, options, call);
  try {
    const { foreign = false, shares = [], reviveTokens = false, replacedState = '' } = options;
    const { dryRun = false, carryForward = false, rehearsal = false, except = [] } = options;
    const noCarryForward = options.carryForward === false;
    const flags = { foreign, reviveTokens, dryRun, carryForward, noCarryForward, rehearsal };
    let first: object = { ...flags, shares: [...shares], except: [...except], replacedState };
    for await (const data of replacedState === '' ? chunks : [new Uint8Array()]) {
      if (answered.aborted) break;
      const chunk = { ...first, data };
      first = {};
      if (!call.write(asBuffer(encodeMessage(request, chunk))))
        await once(call, 'drain', { signal: answered }).catch(() => {});
    }
    call.end();
    const { revision, warnings, report } = decodeMessage(response, await answer);
    for (const warning of warnings) options.onWarning?.(warning);
    if (report !== undefined) options.onReport?.(report);
    return revision;
  } catch (error) {
    call.cancel();
    throw options.signal?.aborted === true ? abortFailure(options.signal) : error;
  } finally {
    stopListening();
  }
}

/**
 * Returns the address of the node that accepts a restore while no status is available. It sends an empty snapshot: the
 * leader finds it cut off and changes nothing, and the others reply that they do not lead. Undefined if no reachable
 * node leads.
 */
export async function findRestorer(
  caller: Calls,
  options: CallOptions,
): Promise<string | undefined> {
  const nothing = { [Symbol.asyncIterator]: () => ({ next: () => NOTHING }) };
  for (const { target: address } of caller.nodes.inOrder(false)) {
    try {
      await restoreSnapshot(caller, nothing, {
        ...options,
        replacedState: '',
        address,
        timeoutMs: 0,
      });
    } catch (error) {
      if (options.signal?.aborted === true) throw error;
      if (!hasCode(error, 'raft.not-leader', 'client.unreachable')) return address;
    }
  }
  return undefined;
}

const NOTHING = Promise.resolve({ done: true, value: undefined } as const);

/**
 * Opens the stream for a snapshot upload. `answered` fires with the response, because the node may refuse before
 * everything was sent.
 */
function openUpload(channel: Client, path: string, metadata: Metadata) {
  const answered = new AbortController();
  const { promise, resolve, reject } = deferred<Buffer>();
  promise.catch(() => {});
  const call = channel.makeClientStreamRequest<Buffer, Buffer>(
    path,
    bytesAsTheyAre,
    bytesAsTheyAre,
    metadata,
    (error, bytes) => {
      answered.abort();
      if (bytes === undefined) reject(failureFrom(error));
      else resolve(bytes);
    },
  );
  return { call, answer: promise, answered: answered.signal };
}

async function* serverStream(
  channel: Client,
  path: string,
  message: Uint8Array,
  caller: Calls,
  options: CallOptions,
): AsyncGenerator<Buffer> {
  const call = channel.makeServerStreamRequest<Buffer, Buffer>(
    path,
    bytesAsTheyAre,
    bytesAsTheyAre,
    asBuffer(message),
    metadataOf(caller, options),
  );
  const stopListening = cancelWith(caller, options, call);
  // A cancelled call emits an error after the iteration has ended, which would crash the process without a listener.
  call.on('error', () => {});
  try {
    // The stream is iterated, so that a slow reader slows the node down.
    for await (const bytes of call) yield bytes as Buffer;
  } finally {
    stopListening();
    call.cancel();
  }
}

/**
 * Connects to a node that is not too old. It retries until the call's timeout, because on a busy machine a connection
 * may take longer than one attempt allows.
 */
async function channelInTime(caller: Calls, options: CallOptions): Promise<Client> {
  const { clock, onWaiting, random, timeoutMs } = caller.settings;
  const sinceMs = clock.monotonicMs();
  for (let failures = 1; ; failures++) {
    try {
      const { node, channel } = await reachableNode(caller, options, false);
      const pipeline = await node.cli(clientBounds.connectMs, options.signal);
      await node.requireRecent(pipeline, clientBounds.connectMs, options.signal);
      return channel;
    } catch (error) {
      const waitedMs = clock.monotonicMs() - sinceMs;
      const isTemporary =
        hasCode(error, 'client.unreachable') && error.details['isLasting'] !== true;
      if (!isTemporary || waitedMs >= (options.timeoutMs ?? timeoutMs)) throw error;
      onWaiting(error, waitedMs);
    }
    await sleep(clock, spreadBackoffMs(clientBounds.backoff, failures, random), options.signal);
  }
}

/** Returns the first node, in order, that is connected or can be. */
async function reachableNode(
  caller: Calls,
  options: CallOptions,
  isNear: boolean,
  lastResort: Set<Node> = new Set(),
): Promise<{ readonly node: Node; readonly channel: Client }> {
  if (options.signal?.aborted === true) throw abortFailure(options.signal);
  const { address } = options;
  const nodes = address === undefined ? caller.nodes.inOrder(isNear) : [caller.nodes.at(address)];
  let last: unknown = unreachable('no node is known', { isSent: false });
  for (const node of nodes.toSorted(
    (a, b) => Number(lastResort.has(a)) - Number(lastResort.has(b)),
  )) {
    if (lastResort.has(node)) lastResort.clear();
    try {
      return { node, channel: await node.channel(options.signal) };
    } catch (error) {
      // Any other error than an unreachable node means that the caller has cancelled.
      if (!hasCode(error, 'client.unreachable')) throw error;
      caller.failed(node);
      last = error;
    }
  }
  throw last;
}

/** Cancels a gRPC call when a signal fires. @returns a function to call when the call has ended. */
function cancelWith(
  { closing }: Calls,
  { signal }: CallOptions,
  call: { cancel(): void },
): () => void {
  const cancel = () => call.cancel();
  closing.addEventListener('abort', cancel, { once: true });
  signal?.addEventListener('abort', cancel, { once: true });
  return () => {
    closing.removeEventListener('abort', cancel);
    signal?.removeEventListener('abort', cancel);
  };
}

function failureFrom(error: unknown): StrongroomError {
  return error instanceof StrongroomError ? error : failureOfCall(error as ServiceError);
}

function metadataOf({ settings }: Calls, options: CallOptions): Metadata {
  const metadata = new Metadata();
  const token = options.token ?? settings.token();
  const namespace = options.namespace ?? settings.namespace;
  if (token !== undefined) metadata.set('x-strongroom-token', token);
  if (namespace !== undefined) metadata.set('x-strongroom-namespace', namespace);
  if (settings.consumer !== undefined) metadata.set(CONSUMER_HEADER, settings.consumer);
  if (options.correlationId !== undefined)
    metadata.set('x-strongroom-correlation-id', options.correlationId);
  if (options.consistency !== undefined)
    metadata.set('x-strongroom-consistency', formatConsistency(options.consistency));
  return metadata;
}
