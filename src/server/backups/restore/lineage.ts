/**
 * The restores that a state descends from. A user who is missing in one state was deleted only if that state ever had
 * them. Revisions show this without any clock: a restore discards those between the snapshot and itself.
 */
import type { Store } from '../../../store/index.ts';
import { decodeRecord, encodeRecord } from '../../../vault/index.ts';
import { readerOf } from '../snapshots/staged-state.ts';

/** This record goes back with the content that it describes. */
export const LINEAGE_RECORD = 'cluster/lineage';
const RESTORES_MAX = 64;

export interface PastRestore {
  /** The revision of the restored state. */
  readonly from: number;
  /** The cluster that counted `from`, if it is another one. */
  readonly ofCluster?: string | undefined;
  /** The restored records have revisions after `began`, up to `ended`. */
  readonly began: number;
  readonly ended: number;
}

export type Lineage = readonly PastRestore[];

export function lineageOf(store: Pick<Store, 'view'>): Lineage {
  const stored = readerOf(store)(LINEAGE_RECORD);
  return stored === undefined ? [] : decodeRecord<Lineage>(stored);
}

/** The record of a state after it was restored. */
export function extendedLineage(restored: Lineage, restore: PastRestore): Uint8Array {
  const before = restore.ofCluster === undefined ? restored : [];
  return encodeRecord([...before, restore].slice(-RESTORES_MAX));
}

/** Returns whether the source descends from a state that had the target's record with a given revision. */
export function sharedHistory(
  source: { readonly lineage: Lineage; readonly revision?: number },
  target: { readonly lineage: Lineage; readonly ofCluster?: string | undefined },
): (revision: number) => boolean {
  if (target.ofCluster !== undefined) {
    const origin = source.lineage.find(({ ofCluster }) => ofCluster === target.ofCluster);
    return (revision) => origin !== undefined && revision <= origin.from;
  }
  const isInSource = (revision: number) =>
    revision <= (source.revision ?? revision) &&
    !source.lineage.some((one) => ownFrom(one) < revision && revision <= one.began);
  const latestFirst = target.lineage.toReversed();
  return (stored) => {
    let revision = stored;
    for (const one of latestFirst) {
      if (isInSource(revision)) return true;
      // A restore wrote the record again, so it is at least as old as the restored state.
      if (one.began < revision && revision <= one.ended) revision = ownFrom(one);
      if (revision === 0) return false;
    }
    return isInSource(revision);
  };
}

function ownFrom({ from, ofCluster }: PastRestore): number {
  return ofCluster === undefined ? from : 0;
}
