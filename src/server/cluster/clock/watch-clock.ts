import { type Cancellation, withTimeout } from '../../../lib/index.ts';
import { BackgroundJob, type JobDeps } from '../../../lib/jobs/index.ts';
import type { RaftNode, RaftStatus } from '../../../raft/index.ts';
import type { NodeReport } from '../peers/peer-request.ts';
import { clockFault, spanText } from './clock-fault.ts';
import { type ClockReading, type ClusterClock, DOUBT_MS } from './cluster-clock.ts';
import { noteTime } from './noted-time.ts';

const LOOK_MS = 500;
/**
 * The interval of comparisons while all is well. They also keep the connections open, which a node with a wrong clock
 * could not open again, because it would find the certificates of the others expired.
 */
const CALM_MS = 10_000;
const RESPONSE_MS = 1_000;
/** How long a new leader that has never compared its clock waits for voters that do not answer. */
const LEADER_WAITS_MS = 3_000;
const NOTE_MS = 10 * 60_000;

export interface ClockWatchDeps extends JobDeps {
  readonly clock: ClusterClock;
  readonly dataDir: string;
  /** Undefined on a read replica. */
  readonly raft: Pick<RaftNode, 'status' | 'onStatusChange'> | undefined;
  readonly otherVoters: () => readonly number[];
  readonly query: (node: number, signal: Cancellation) => Promise<NodeReport>;
}

/** Compares this machine's clock with those of the voters, and reports what follows from it. */
export function watchClock(deps: ClockWatchDeps): AsyncDisposable {
  const { clock, raft } = deps;
  const report = reporter(deps);
  let compareAtMs = 0;
  let pauseMs = LOOK_MS;
  let known = '';
  let noteAtMs = 0;
  /** Set from an election until the voters have answered, or the leader stops waiting for them. */
  let waitsUntilMs: number | undefined;
  const job = new BackgroundJob(deps, {
    name: 'clock',
    everyMs: LOOK_MS,
    async run(signal) {
      const state = `${clock.standing()} ${clockFault(clock)} ${clock.undecidedJump()?.sinceMs} ${clock.isIsolated}`;
      if (state !== known) [known, compareAtMs, pauseMs] = [state, 0, LOOK_MS];
      if (waitsUntilMs !== undefined || clock.monotonicMs() >= compareAtMs) {
        const { isDecided, isAnswered } = await compare(deps, signal);
        // A leader does not wait for voters that cannot tell the time.
        const hasWaited =
          waitsUntilMs !== undefined && (isAnswered || clock.monotonicMs() >= waitsUntilMs);
        if (isDecided || hasWaited) {
          waitsUntilMs = undefined;
          clock.noteCompared();
        }
        compareAtMs = clock.monotonicMs() + (clock.standing() === 'steady' ? CALM_MS : pauseMs);
        pauseMs = Math.min(2 * pauseMs, CALM_MS);
      }
      report();
      if (clock.standing() !== 'steady' || clock.monotonicMs() < noteAtMs) return;
      noteAtMs = clock.monotonicMs() + NOTE_MS;
      await noteTime(deps.dataDir, clock.wallMs());
    },
  });
  let ledTerm = 0;
  const onStatus = ({ role, term }: RaftStatus) => {
    if (role !== 'leader') waitsUntilMs = undefined;
    if (role !== 'leader' || term === ledTerm) return;
    ledTerm = term;
    waitsUntilMs = clock.monotonicMs() + LEADER_WAITS_MS;
    job.wake();
  };
  const unwatch = raft?.onStatusChange(onStatus);
  if (raft !== undefined) onStatus(raft.status());
  return {
    async [Symbol.asyncDispose]() {
      unwatch?.();
      await job[Symbol.asyncDispose]();
    },
  };
}

/** @returns whether the voters decided the time, and whether all of them answered. */
async function compare(
  deps: ClockWatchDeps,
  signal: Cancellation,
): Promise<{ readonly isDecided: boolean; readonly isAnswered: boolean }> {
  const { clock, query } = deps;
  using limit = withTimeout(signal, RESPONSE_MS);
  const readings: ClockReading[] = [];
  const voters = deps.otherVoters();
  const startMs = clock.monotonicMs();
  const machineStartMs = clock.machineMs();
  const queries = await Promise.allSettled(
    voters.map(async (node) => {
      const reading = readingOf(await query(node, limit), clock.monotonicMs());
      if (reading !== undefined) readings.push(reading);
      // A voter that hangs must not delay a new leader.
      if (clock.isBackedBy(readings.filter(({ standing }) => standing !== 'doubted')))
        limit.abort(undefined);
    }),
  );
  // After a pause, the responses are as old as the pause. The monotonic clock misses that of a suspended machine.
  const tookMs = Math.max(clock.monotonicMs() - startMs, clock.machineMs() - machineStartMs);
  if (tookMs > CALM_MS) return { isDecided: false, isAnswered: false };
  return {
    isDecided: clock.compare(readings, deps.raft?.status().role === 'leader'),
    isAnswered: queries.every(({ status }) => status === 'fulfilled'),
  };
}

/** The clock of the node that sent this report. */
function readingOf(
  { details: { clock } }: Pick<NodeReport, 'details'>,
  monotonicMs: number,
): ClockReading | undefined {
  return clock && { leadMs: clock.wallMs - monotonicMs, standing: clock.standing };
}

/** Returns a function that updates the metrics, and logs what has changed. */
function reporter({ clock, log, metrics }: ClockWatchDeps): () => void {
  const error = metrics.gauge({
    name: 'strongroom_clock_error_seconds',
    help: "How far this machine's clock is ahead of the cluster's time, or behind it if negative; 0 up to 30 seconds.",
  });
  const jumped = metrics.gauge({
    name: 'strongroom_clock_jump_seconds',
    help: 'The size of a clock jump that is not yet confirmed, so that nothing is deleted because of it; otherwise 0.',
  });
  let before = { isWrong: false, isInDoubt: false };
  return () => {
    const fault = clockFault(clock);
    const jump = clock.jump();
    const jumpMs = jump === undefined ? 0 : clock.wallMs() - jump.steadyMs;
    error.set(clock.errorMs() / 1000);
    jumped.set(Math.round(jumpMs / 1000));
    const now = { isWrong: fault !== '', isInDoubt: jump !== undefined };
    if (now.isWrong && !before.isWrong)
      log.error(
        { because: fault },
        "The clock of this machine is wrong: this node uses the cluster's time, and lets others lead. Correct the clock",
      );
    if (before.isWrong && !now.isWrong)
      log.info({}, "The clock of this machine agrees with the cluster's time again");
    if (now.isInDoubt && !before.isInDoubt)
      log.warn(
        { by: spanText(jumpMs), to: jumpMs > 0 ? 'ahead' : 'back', doubtMs: DOUBT_MS },
        'The time has jumped: nothing is deleted because of the jump until it is confirmed. Check the clock',
      );
    if (before.isInDoubt && !now.isInDoubt) log.info({}, 'The time is no longer in doubt');
    before = now;
  };
}
