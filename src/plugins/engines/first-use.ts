import type { Cancellation } from '../../lib/index.ts';
import type { MarkedFeature } from '../../vault/index.ts';

/**
 * Called on the leader before an engine stores something that older releases would misread.
 * @throws StrongroomError `cluster.change-refused` while a node may run such a release.
 */
export type PrepareUse = (feature: MarkedFeature, signal: Cancellation) => Promise<void>;

/** For a vault without other nodes. */
export const alwaysPrepared: PrepareUse = () => Promise.resolve();
