import type { LeaseOptions } from '../core/index.ts';

/** Limits and intervals of one node. The defaults suit a cluster in one region. */
export interface RaftTuning {
  readonly tickMs: number;
  /** A follower campaigns after at least this many ticks without a leader, and at most twice as many. */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly appendBytesMax: number;
  readonly inflightMax: number;
  /** Bytes proposed to a leader and not applied there. Beyond this limit, writers are rejected and can retry. */
  readonly unappliedBytesMax: number;
  /** The maximum size of one proposal. */
  readonly entryBytesMax: number;
  /** The most proposals of this node that wait for their result. */
  readonly proposalsMax: number;
  /** The most readers that wait for a read index. */
  readonly readersMax: number;
  readonly segmentBytesMax: number;
  /** The size of the applied entries in memory. Peers that need older ones receive them from disk. */
  readonly windowBytesMax: number;
  /** The size of the persisted entries that stay on disk. Peers that need older ones receive a snapshot. */
  readonly logKeepBytes: number;
  /**
   * The log may grow to this size while a node is catching up. The entries written while a snapshot is sent and
   * installed must fit, or that node needs another snapshot afterwards.
   */
  readonly catchUpKeepBytes: number;
  /** After this many applied bytes, the state machine must persist what was applied up to the previous time. */
  readonly persistBytes: number;
  /** A leader serves reads locally while a majority has promised to elect nobody else: see `lease.ts`. */
  readonly leaseReads: boolean;
  /** How much faster one node's clock may run than another's, in percent. */
  readonly leaseDriftPercent: number;
  /** How old the high-water mark may be compared to the log. */
  readonly markLagMs: number;
}

const MIB = 1024 * 1024;

/**
 * Fail-over: a dead leader is detected after 0.8 to 1.6 s, by the first of two followers after about 1.05 s in the
 * median, and the election itself takes two round trips and one sync.
 */
export const DEFAULT_TUNING: RaftTuning = {
  tickMs: 50,
  electionTicks: 16,
  heartbeatTicks: 2,
  appendBytesMax: MIB,
  inflightMax: 256,
  unappliedBytesMax: 64 * MIB,
  entryBytesMax: 1.5 * MIB,
  proposalsMax: 16_384,
  readersMax: 65_536,
  segmentBytesMax: 32 * MIB,
  windowBytesMax: 2 * MIB,
  logKeepBytes: 128 * MIB,
  catchUpKeepBytes: 1024 * MIB,
  persistBytes: 32 * MIB,
  leaseReads: false,
  leaseDriftPercent: 10,
  markLagMs: 200,
};

/** An election timeout must include at least this many missed heartbeats, however rare they are. */
const HEARTBEATS_MISSED_MIN = 4;

/** The heartbeat interval of an idle cluster, which needs only half as many heartbeats. */
export function restingHeartbeatTicks({ heartbeatTicks, electionTicks }: RaftTuning): number {
  const seldom = Math.min(2 * heartbeatTicks, Math.floor(electionTicks / HEARTBEATS_MISSED_MIN));
  return Math.max(heartbeatTicks, seldom);
}

/** Timers fire up to this much early: Node rounds to milliseconds. */
const TIMER_EARLY_MS = 1;

/** How long a node with this tuning votes for nobody else after it heard from a leader; 0 without leases. */
export function promiseMs({ leaseReads, tickMs, electionTicks }: RaftTuning): number {
  // The first tick may come immediately after the leader's message.
  return leaseReads ? Math.floor((electionTicks - 1) * (tickMs - TIMER_EARLY_MS)) : 0;
}

/** The number of ticks from the start that take at least as long as the promise made before it. */
export function ticksToKeep(promisedMs: number, { tickMs }: RaftTuning): number {
  return Math.ceil(promisedMs / Math.max(tickMs - TIMER_EARLY_MS, 1));
}

/** The core's options for lease reads; `undefined` if they are off. */
export function leaseOptions(tuning: RaftTuning): LeaseOptions | undefined {
  if (!tuning.leaseReads) return undefined;
  return { promiseMs: promiseMs(tuning), share: 1 - tuning.leaseDriftPercent / 100 };
}
