import type { Uuid } from '../../../barrier/index.ts';
import { equalBytes } from '../../../lib/index.ts';
import { ROOT_NAMESPACE, systemKind } from '../../../vault/index.ts';
import type { Ending } from '../../../vault/plugin/index.ts';
import { NamespaceRecords } from '../../../vault/records/index.ts';
import type { StorageTransaction, StorageView } from '../../../vault/storage/index.ts';

/** The record kind of the inventory. It is stored on disk, so never renumber it. */
export const INVENTORY = systemKind.inventory;
/** The inventory's records, by the first part of their path. */
const READS = 'reads';
const ENDINGS = 'endings';
/** Number of upcoming expiries in one record, so that no record gets long. */
const ENDINGS_IN_RECORD = 100;
/** Maximum number of stored expiries in one namespace. The earliest are stored. */
export const ENDINGS_MAX = 1000;

const readsKnown = new NamespaceRecords<{ readonly sinceMs: number }>(INVENTORY);
const heads = new NamespaceRecords<EndingsHead>(INVENTORY);
const parts = new NamespaceRecords<readonly Ending[]>(INVENTORY);

/** Returns since when the vault has recorded reads, or undefined if it hasn't started. */
export function readsKnownSince(storage: StorageView): number | undefined {
  return readsKnown.read(storage, ROOT_NAMESPACE, [READS])?.sinceMs;
}

/** Records since when reads are tracked. Written once in the lifetime of a vault. */
export function noteReadsKnown(storage: StorageTransaction, nowMs: number): void {
  if (readsKnownSince(storage) !== undefined) return;
  readsKnown.write(storage, ROOT_NAMESPACE, [READS], { sinceMs: nowMs });
}

export interface StoredEndings {
  readonly endings: readonly Ending[];
  readonly more: boolean;
  /** When the leader last searched for expiries; 0 before the first search. */
  readonly lookedAtMs: number;
}

interface EndingsHead {
  readonly records: number;
  readonly more: boolean;
  readonly lookedAtMs: number;
}

/** Returns what ends soon in a namespace, as the leader last found it. */
export function endingsOf(storage: StorageView, namespace: Uuid): StoredEndings {
  const head = heads.read(storage, namespace, [ENDINGS]);
  if (head === undefined) return { endings: [], more: false, lookedAtMs: 0 };
  const { records, more, lookedAtMs } = head;
  const endings: Ending[] = [];
  for (let at = 0; at < records; at++)
    endings.push(...(parts.read(storage, namespace, [ENDINGS, String(at)]) ?? []));
  return { endings, more, lookedAtMs };
}

/** When the lists of all namespaces were last known to be right. The root's list is stored after the others. */
export function lastRoundMs(storage: StorageView): number {
  return heads.read(storage, ROOT_NAMESPACE, [ENDINGS])?.lookedAtMs ?? 0;
}

/** If nothing else has changed, the time of the last search is updated only this often, and only in the root. */
const LOOKED_AGAIN_MS = 86_400_000;

/** Stores the upcoming expiries of a namespace. Writes only what has changed. */
export function storeEndings(
  storage: StorageTransaction,
  namespace: Uuid,
  { endings, more, lookedAtMs }: StoredEndings,
): void {
  const before = endingsOf(storage, namespace);
  const isSame = before.more === more && JSON.stringify(before.endings) === JSON.stringify(endings);
  const isRoot = equalBytes(namespace, ROOT_NAMESPACE);
  if (isSame && (!isRoot || lookedAtMs - before.lookedAtMs < LOOKED_AGAIN_MS)) return;
  const records = Math.ceil(endings.length / ENDINGS_IN_RECORD);
  heads.write(storage, namespace, [ENDINGS], { records, more, lookedAtMs });
  if (isSame) return;
  for (let at = 0; at < records; at++) {
    const some = endings.slice(at * ENDINGS_IN_RECORD, (at + 1) * ENDINGS_IN_RECORD);
    parts.write(storage, namespace, [ENDINGS, String(at)], some);
  }
  const previousCount = Math.ceil(before.endings.length / ENDINGS_IN_RECORD);
  for (let at = records; at < previousCount; at++)
    parts.delete(storage, namespace, [ENDINGS, String(at)]);
}
