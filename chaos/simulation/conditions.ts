import type { NetworkFaults } from './simulated-network.ts';

/** The cluster, its machines and its clients. They stay the same for a whole run. */
export interface Conditions extends NetworkFaults {
  readonly nodes: number;
  /** Whether disks may be lost. Then there are always at least three voters. */
  readonly losesDisks: boolean;
  /** The time until the faults end. */
  readonly activeMs: number;
  readonly diskMsMean: number;
  readonly proposeEveryMs: number;
  readonly readEveryMs: number;
  /** Mean time between an operator's requests to change the members. If 0, only faults change them. */
  readonly changeEveryMs: number;
  /** The longest time that a state machine waits for its disk before it applies a change of members. */
  readonly applyMsMax: number;
  readonly clockSkewPercent: number;
  /** Answers reads from leases, with exactly the tolerance that the clocks' drift requires. */
  readonly leaseReads: boolean;
  /** Time to install a snapshot, because the state is large. */
  readonly installMs: number;
  /** Whether clients keep writing after the faults. Nodes that are behind must catch up nevertheless. */
  readonly writesGoOn: boolean;
  /** Whether a read replica follows the committed log of every node. */
  readonly feedsReplicas: boolean;
  /** Uses small segments and windows, so compaction and snapshots happen constantly. */
  readonly compacts: boolean;
  /** How much of the log a compaction retains. */
  readonly logKeepBytes: number;
}
