import { AgeTracker, type Freshness } from '../../../replication/index.ts';
import type { Store } from '../../../store/index.ts';
import { FEATURES } from '../../../vault/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import type { ClusterClock } from '../clock/cluster-clock.ts';
import type { KnownRecoveries } from '../lost-majority/known-recoveries.ts';
import type { SystemRecords } from '../records/system-records.ts';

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
  const { config, store, records, clock, recoveries } = node;
  let readsLocally = false;
  const look = () => {
    readsLocally = records.get(FEATURES.consistency.record) !== undefined;
  };
  records.onChange(FEATURES.consistency.record, look);
  look();
  return new AgeTracker({
    freshness,
    store,
    clock,
    machineMs: () => clock.elapsedMs(),
    electionMs: config.raft.electionTicks * config.raft.tickMs,
    readsLocally: () => readsLocally,
    onState: (inOutage) => clock.setIsolated(inOutage && readsLocally),
    isVoid: () => recoveries.isPending || hasFailed?.() === true,
  });
}
