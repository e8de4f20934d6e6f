import { AgeTracker, type Freshness } from '../../replication/index.ts';
import type { Store } from '../../store/index.ts';
import type { ClusterClock } from '../clock/cluster-clock.ts';
import type { SystemRecords } from '../cluster/system-records.ts';
import type { NodeConfig } from '../config/index.ts';
import { CONSISTENCY_RECORD } from '../data-directory/format.ts';
import type { KnownRecoveries } from '../lost-majority/known-recoveries.ts';

/** Tracks the age of a voter's or replica's state. It is unknown while the node has yet to follow a recovery. */
export function trackAge(
  node: {
    readonly config: NodeConfig;
    readonly store: Store;
    readonly records: SystemRecords;
    readonly clock: ClusterClock;
    readonly recoveries: KnownRecoveries;
  },
  freshness: Freshness,
  hasFailed?: () => boolean,
): AgeTracker {
  const { config, store, clock, recoveries } = node;
  return new AgeTracker({
    freshness,
    store,
    clock,
    machineMs: () => clock.machineMs(),
    electionMs: config.raft.electionTicks * config.raft.tickMs,
    readsLocally: () => node.records.get(CONSISTENCY_RECORD) !== undefined,
    isVoid: () => recoveries.isPending || hasFailed?.() === true,
  });
}
