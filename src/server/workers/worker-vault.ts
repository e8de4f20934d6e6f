import {
  type Cancellation,
  hasCode,
  reportedError,
  StrongroomError,
  utf8Bytes,
  utf8Text,
} from '../../lib/index.ts';
import type { Counter, Metrics } from '../../lib/telemetry/index.ts';
import { checkMessage, type RunningVault, type VaultRequest } from '../../vault/index.ts';
import type { ClusterAccess } from '../serving/open-vault.ts';
import type { MainLink } from './main-link.ts';
import { RepeatedLogins } from './repeated-logins.ts';
import { watchAtMain } from './watch-calls.ts';

/**
 * Whether a request that failed in a worker is repeated in the main process: all but reads of a missing secret.
 * Refusals are recorded in one place, and some failures are caused by the worker itself.
 */
function isForMain(error: unknown): boolean {
  return !hasCode(error, 'kv.not-found');
}

/** The main process must not try the read again, because it would not draw the same sample of an encryption. */
class NeedsWrite extends Error {}

/** A worker's access to the cluster: it only reads. `workerVault` passes on the requests that fail here. */
export function workerAccess(
  node: number,
  state: Pick<ClusterAccess, 'freshen' | 'stateAge' | 'followMain' | 'region'>,
): ClusterAccess {
  return {
    node,
    ...state,
    isLeader: () => false,
    commit: onlyInMain,
    forward: ({ needsWrite }) =>
      needsWrite === true ? Promise.reject(new NeedsWrite()) : onlyInMain(),
    forwardTo: onlyInMain,
    forwardsAfter: isForMain,
    decidesLogins: true,
    namespaceKeys: { create: onlyInMain, destroy: onlyInMain },
  };
}

export function onlyInMain(): never {
  throw new StrongroomError('raft.not-leader', 'Only the main process of a node writes');
}

/** The main process needs this counter, too, because it reports only those that it has. */
export function readsOfWorkers(metrics: Metrics): Counter {
  return metrics.counter({
    name: 'strongroom_worker_reads_total',
    help: 'Reads that workers have served themselves',
  });
}

interface WorkerVaultDeps {
  /** Whether the node records traces, for which the main process has to answer every request. */
  readonly isTraced: boolean;
  readonly metrics: Metrics;
}

/**
 * A vault that reads secrets, uses keys and repeats logins itself, and has the main process do everything else. So there
 * is one place that counts requests, refuses them and talks to other nodes.
 */
export function workerVault(
  own: RunningVault,
  link: Pick<MainLink, 'forward' | 'request' | 'channel'>,
  { isTraced, metrics }: WorkerVaultDeps,
) {
  const reads = readsOfWorkers(metrics);
  const { forward, refused } = callsToMain(own, link);
  /** How the operation runs, if this worker may answer the request. */
  const ownRunOf = ({ operation, consistency, needsWrite }: VaultRequest) => {
    const declared = own.operations.get(operation);
    const isOwn =
      !isTraced &&
      declared?.engine !== undefined &&
      consistency?.toLeader === undefined &&
      needsWrite !== true &&
      !own.hasRateQuotas();
    return isOwn ? declared.run : undefined;
  };
  const logins = new RepeatedLogins();
  const handlers = { here: (request: VaultRequest) => own.handle(request), inMain: forward };
  return {
    ...own,
    forget() {
      own.forget();
      logins.forget();
    },
    async handle(request: VaultRequest) {
      const run = ownRunOf(request);
      if (run?.kind === 'login' && run.onAnyNode === true)
        return await logins.handle(request, handlers);
      try {
        if (run?.kind === 'read') {
          const response = await own.handle(request);
          reads.add();
          return response;
        }
      } catch (error) {
        if (request.signal.aborted || !isForMain(error)) throw error;
        if (error instanceof NeedsWrite) return await forward({ ...request, needsWrite: true });
      }
      return await forward(request);
    },
    async *watch(request: Parameters<RunningVault['watch']>[0]) {
      if (own.hasWatchLimits()) return yield* watchAtMain(link, request);
      let isOpen = false;
      try {
        for await (const part of own.watch(request)) {
          isOpen = true;
          yield part;
        }
        return;
      } catch (error) {
        if (isOpen || request.signal.aborted || !isForMain(error)) throw error;
      }
      yield* watchAtMain(link, request);
    },
    refused,
  } satisfies RunningVault;
}

function callsToMain(own: RunningVault, link: Pick<MainLink, 'forward' | 'request'>) {
  /** HTTP requests that quotas have counted. Each may call the vault several times. */
  const counted = new WeakSet<Cancellation>();
  const refused: RunningVault['refused'] = async (request, why) => {
    const { operation, namespace, token, correlationId, remoteAddress, place } = request;
    const at = place === undefined ? {} : { place };
    const about = { operation, namespace, token, correlationId, remoteAddress, ...at };
    const { code, message, details } = why;
    const refusal = { request: about, why: { code, message, details } } satisfies Refusal;
    const bytes = await link.request('refused', utf8Bytes(JSON.stringify(refusal)));
    return reportedError(JSON.parse(utf8Text(bytes)) as Refusal['why']);
  };
  const forward = async (request: VaultRequest) => {
    // Encoding would turn a value of a wrong type into a valid one, so the main process could not refuse it.
    const fault = faultOf(own, request);
    if (fault !== undefined) throw await refused(request, fault);
    if (!own.hasRateQuotas()) return await link.forward(request);
    const { signal } = request;
    const isCounted = counted.has(signal);
    counted.add(signal);
    try {
      return await link.forward({ ...request, isCounted });
    } catch (error) {
      if (hasCode(error, 'request.rate-limited')) counted.delete(signal);
      throw error;
    }
  };
  return { forward, refused };
}

function faultOf(
  { operations }: RunningVault,
  { operation, payload }: VaultRequest,
): StrongroomError | undefined {
  const declared = operations.get(operation);
  try {
    if (declared !== undefined) checkMessage(declared.request, payload);
    return undefined;
  } catch (error) {
    if (error instanceof StrongroomError) return error;
    throw error;
  }
}

/** A refusal that the main process has to record. */
export interface Refusal {
  readonly request: Parameters<RunningVault['refused']>[0];
  readonly why: Pick<StrongroomError, 'code' | 'message' | 'details'>;
}

/** Answers `refused` of a worker, with the error for the client. */
export async function recordRefusal(
  vault: Pick<RunningVault, 'refused'>,
  { request, why }: Refusal,
): Promise<Refusal['why']> {
  const shown = await vault.refused(request, reportedError(why));
  const { code, message, details } = shown instanceof StrongroomError ? shown : reportedError(why);
  return { code, message, details };
}
