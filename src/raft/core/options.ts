import { invariant } from '../../lib/index.ts';
import type { LeaseOptions } from './lease.ts';
import type { NodeId } from './message.ts';
import type { InitialState, LogReader } from './ready.ts';
import type { TraceEvent } from './trace.ts';

export interface RaftCoreOptions {
  readonly id: NodeId;
  readonly initial: InitialState;
  readonly log: LogReader;
  /** Returns a uniform integer in `[0, bound)`, for election timeouts and the start of read numbers. */
  readonly random: { below(bound: number): number };
  /** An election starts after at least this many ticks without a leader, and at most twice as many. */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /** The heartbeat interval of an idle cluster, which lets its nodes sleep. Default: `heartbeatTicks`. */
  readonly restingHeartbeatTicks?: number;
  /** The size limit of one append message, and of one `Ready.apply`. A single larger entry still passes. */
  readonly appendBytesMax: number;
  /** The most appends in flight to one peer. */
  readonly inflightMax: number;
  /** Payload bytes that a leader may have accepted but not applied before it returns `overloaded`. */
  readonly unappliedBytesMax: number;
  /** Enables lease reads. Without it, every read is confirmed by a round of heartbeats. */
  readonly lease?: LeaseOptions;
  /** Called for each transition, in etcd's trace format. */
  readonly trace?: (event: TraceEvent) => void;
}

/** The full appends that fill a peer's window: enough for a link with a latency of some 100 ms. */
export const INFLIGHT_APPENDS_FULL = 16;
/** The number of full batches that the state machine may be applying. */
export const APPLY_BATCHES_OUTSTANDING = 8;
/** When more entries are committed but not applied, a leader accepts no more proposals. */
export const APPLY_BACKLOG_MAX = 65_536;

export function checkOptions(options: RaftCoreOptions): void {
  const { electionTicks, heartbeatTicks, appendBytesMax, inflightMax, unappliedBytesMax } = options;
  const positive = [
    options.id,
    electionTicks,
    heartbeatTicks,
    appendBytesMax,
    inflightMax,
    unappliedBytesMax,
  ].every((value) => Number.isSafeInteger(value) && value > 0);
  invariant(positive, 'Raft options must be positive whole numbers', {
    electionTicks,
    heartbeatTicks,
    appendBytesMax,
    inflightMax,
    unappliedBytesMax,
  });
  // A follower must survive a lost heartbeat or two without an election.
  invariant(electionTicks > heartbeatTicks, 'electionTicks must exceed heartbeatTicks', {
    electionTicks,
    heartbeatTicks,
  });
}
