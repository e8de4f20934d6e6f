import type { Uuid } from '../../../barrier/index.ts';
import { equalBytes } from '../../../lib/index.ts';
import {
  decodeRecord,
  encodeRecord,
  ROOT_NAMESPACE,
  SYSTEM_MOUNT,
  systemKind,
} from '../../../vault/index.ts';
import type { Ending } from '../../../vault/plugin/index.ts';
import type { RecordArea, StorageTransaction, StorageView } from '../../../vault/storage/index.ts';

/** The record kind of the inventory. It is stored on disk, so never renumber it. */
export const INVENTORY = systemKind.inventory;
/** The inventory's records, by the first part of their path. */
const READS = 'reads';
const ENDINGS = 'endings';
/** Number of upcoming expiries in one record, so that no record gets long. */
const ENDINGS_IN_RECORD = 100;
/** Maximum number of stored expiries in one namespace. The earliest are stored. */
export const ENDINGS_MAX = 1000;

export function areaOf(namespace: Uuid): RecordArea {
  return { namespace, mount: SYSTEM_MOUNT, kind: INVENTORY };
}

/** Returns since when the vault has recorded reads, or undefined if it hasn't started. */
export function readsKnownSince(storage: StorageView): number | undefined {
  const bytes = storage.get(areaOf(ROOT_NAMESPACE), [READS]);
  return bytes === undefined
    ? undefined
    : decodeRecord<{ readonly sinceMs: number }>(bytes).sinceMs;
}

/** Records since when reads are tracked. Written once in the lifetime of a vault. */
export function noteReadsKnown(storage: StorageTransaction, nowMs: number): void {
  if (readsKnownSince(storage) !== undefined) return;
  storage.put(areaOf(ROOT_NAMESPACE), [READS], encodeRecord({ sinceMs: nowMs }));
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
  const area = areaOf(namespace);
  const head = storage.get(area, [ENDINGS]);
  if (head === undefined) return { endings: [], more: false, lookedAtMs: 0 };
  const { records, more, lookedAtMs } = decodeRecord<EndingsHead>(head);
  const endings: Ending[] = [];
  for (let at = 0; at < records; at++) {
    const bytes = storage.get(area, [ENDINGS, String(at)]);
    if (bytes !== undefined) endings.push(...decodeRecord<readonly Ending[]>(bytes));
  }
  return { endings, more, lookedAtMs };
}

/** When the lists of all namespaces were last known to be right. The root's list is stored after the others. */
export function lastRoundMs(storage: StorageView): number {
  const head = storage.get(areaOf(ROOT_NAMESPACE), [ENDINGS]);
  return head === undefined ? 0 : decodeRecord<EndingsHead>(head).lookedAtMs;
}

/** If nothing else has changed, the time of the last search is updated only this often, and only in the root. */
const LOOKED_AGAIN_MS = 86_400_000;

/** Stores the upcoming expiries of a namespace. Writes only what has changed. */
export function storeEndings(
  storage: StorageTransaction,
  namespace: Uuid,
  { endings, more, lookedAtMs }: StoredEndings,
): void {
  const area = areaOf(namespace);
  const before = endingsOf(storage, namespace);
  const isSame = before.more === more && JSON.stringify(before.endings) === JSON.stringify(endings);
  const isRoot = equalBytes(namespace, ROOT_NAMESPACE);
  if (isSame && (!isRoot || lookedAtMs - before.lookedAtMs < LOOKED_AGAIN_MS)) return;
  const records = Math.ceil(endings.length / ENDINGS_IN_RECORD);
  storage.put(area, [ENDINGS], encodeRecord({ records, more, lookedAtMs } satisfies EndingsHead));
  if (isSame) return;
  for (let at = 0; at < records; at++) {
    const some = endings.slice(at * ENDINGS_IN_RECORD, (at + 1) * ENDINGS_IN_RECORD);
    storage.put(area, [ENDINGS, String(at)], encodeRecord(some));
  }
  const previousCount = Math.ceil(before.endings.length / ENDINGS_IN_RECORD);
  for (let at = records; at < previousCount; at++) storage.delete(area, [ENDINGS, String(at)]);
}
