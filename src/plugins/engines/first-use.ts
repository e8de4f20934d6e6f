import type { Cancellation } from '../../lib/index.ts';
import type { MarkedFeature } from '../../vault/index.ts';

/**
 * Called on the leader before an engine first stores something of a feature. It records that the feature is in use.
 * @throws StrongroomError `cluster.change-refused` if the feature needs a data format that the cluster doesn't allow yet.
 */
export type PrepareUse = (feature: MarkedFeature, signal: Cancellation) => Promise<void>;

/** For a vault without other nodes. */
export const alwaysPrepared: PrepareUse = () => Promise.resolve();
