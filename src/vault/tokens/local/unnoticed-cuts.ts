import { SingleRecord } from '../../records/single-record.ts';
import type { RecordCache } from '../../storage/record-cache.ts';
import type { StorageTransaction } from '../../storage/storage.ts';

/** The time from a node's last proof until it noticed an outage, by its own clock. */
export interface UnnoticedCut {
  readonly fromMs: number;
  readonly untilMs: number;
}

const CUTS_PER_NODE_MAX = 64;

const cutsByNode = new SingleRecord<Readonly<Record<number, readonly UnnoticedCut[]>>>(
  'unnoticed-cuts',
);

/** Whether a node has reported that it was already cut off at this time. */
export function wasCutOff(records: RecordCache, node: number, atMs: number): boolean {
  const cuts = records.read(cutsByNode.kind, '')?.[node];
  return cuts?.some(({ fromMs, untilMs }) => fromMs <= atMs && atMs <= untilMs) === true;
}

/** At the limit, the oldest two cuts are joined, because dropping one would make withdrawn tokens valid again. */
export function storeCut(storage: StorageTransaction, node: number, cut: UnnoticedCut): void {
  const all = cutsByNode.read(storage);
  const cuts = [...(all?.[node] ?? []), cut];
  if (cuts.length > CUTS_PER_NODE_MAX) cuts.unshift(cuts.splice(0, 2).reduce(joinCuts));
  cutsByNode.put(storage, { ...all, [node]: cuts });
}

export function joinCuts(a: UnnoticedCut, b: UnnoticedCut): UnnoticedCut {
  return { fromMs: Math.min(a.fromMs, b.fromMs), untilMs: Math.max(a.untilMs, b.untilMs) };
}
