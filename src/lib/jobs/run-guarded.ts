import { type Cancellation, hasCode, InvariantError, StrongroomError } from '../index.ts';
import type { Counter, Logger, Metrics } from '../telemetry/index.ts';
import { runTask } from './task.ts';

export interface JobDeps {
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Errors of a node that is sealed, restoring, starting, stopping or without a leader. A later round succeeds. */
const UNAVAILABLE = [
  'barrier.sealed',
  'cluster.restoring',
  'node.stopping',
  'raft.no-leader',
  'raft.not-leader',
  'raft.outcome-unknown',
  'raft.stopped',
  'replication.outcome-unknown',
  'replication.unreachable',
  'seal.sealed',
  'store.conflict',
] as const;

/**
 * Runs background work as a new task. Its failure must not end the node: nobody waits for the result, so a rejection
 * would be unhandled. Failures are logged and counted. Only a broken invariant still stops the process.
 *
 * @param job its name in the log and in the metric, in lower case with dashes.
 * @param signal failures after it was aborted are ignored.
 * @returns undefined if the work failed.
 */
export async function runGuarded<T>(
  deps: JobDeps,
  job: string,
  work: () => T | Promise<T>,
  signal?: Cancellation,
): Promise<T | undefined> {
  try {
    return await runTask(work);
  } catch (error) {
    if (error instanceof InvariantError) stopProcess(error);
    else if (signal?.aborted !== true) report(deps, job, error);
    return undefined;
  }
}

/** Creates the metric of a job, so that its first failure is an increase. */
export function failuresOf({ metrics }: Pick<JobDeps, 'metrics'>, job: string): Counter {
  const failures = metrics.counter({
    name: 'strongroom_background_job_failures_total',
    help: 'Rounds of background jobs that failed and are retried. Reason "unavailable": the node is sealed, is restoring a snapshot or cannot reach a leader.',
    labels: ['job', 'reason'],
  });
  for (const reason of ['failed', 'unavailable']) failures.add(0, { job, reason });
  return failures;
}

function report(deps: JobDeps, job: string, error: unknown): void {
  const isUnavailable = hasCode(error, ...UNAVAILABLE);
  failuresOf(deps, job).add(1, { job, reason: isUnavailable ? 'unavailable' : 'failed' });
  const facts = { job, error: describe(error) };
  if (isUnavailable) deps.log.debug(facts, 'A background job has to wait');
  else deps.log.warn(facts, 'A background job failed and will be retried');
}

/** Describes a failure. Our own errors explain themselves, and others need their stack. */
function describe(error: unknown): string {
  if (error instanceof StrongroomError) return String(error);
  if (error instanceof Error) return error.stack ?? String(error);
  return typeof error === 'string' ? error : `not an Error: ${typeof error}`;
}

/** Stops the process by throwing outside of every promise, where nothing can catch it. */
function stopProcess(error: InvariantError): void {
  setImmediate(() => {
    throw error;
  });
}
