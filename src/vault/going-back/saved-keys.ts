/** The records of deleted keys stay in their own mount, so those of a seal-wrapped mount stay seal-wrapped. */
import type { Uuid } from '../../barrier/index.ts';
import { fromHex, hex, type Random } from '../../lib/index.ts';
import type { RecordAddress } from '../plugin/records/in-restore.ts';
import { addDeletedItem, waitingItem } from '../records/deleted-item.ts';
import { mountedKind } from '../records/lease-record.ts';
import type { MountRef } from '../records/mount-record.ts';
import { decodeRecord, encodeRecord } from '../records/record-areas.ts';
import type { RecordArea, StorageTransaction } from '../storage/storage.ts';
import type { SoundView } from '../storage/storage-view.ts';
import type { CarryTarget } from './difference.ts';

/** A deadline is saved as a record of its own, so that it doesn't fall due. */
const DEADLINES = 'due';
const DELETED_SINGLY_MAX = 64;
const SUFFIX_BYTES = 6;
/** No request takes this long, so a hidden entry of this age is abandoned. */
export const SAVING_MS = 86_400_000;

/** The records that one transaction copies. */
export const BATCH = { records: 512, bytes: 384 * 1024 };

/** The record at the path of an item's folder. While the item is carried from another state, it has the progress. */
export interface Head {
  readonly copiedTo?: readonly string[];
}

export interface SavedRecord extends RecordAddress {
  readonly value: Uint8Array;
  readonly expiresAtMs?: number | undefined;
}

/** The area and the folder with the records of an item. */
export function savedAt(namespace: Uuid, id: string) {
  const [mount = '', folder = ''] = id.split('-');
  return { area: { namespace, mount: fromHex(mount), kind: mountedKind.deletedKey }, folder };
}

export function saveRecord(
  storage: StorageTransaction,
  mount: MountRef,
  id: string,
  { kind, path, value, expiresAtMs }: SavedRecord,
): void {
  const { area, folder } = savedAt(mount.area(0).namespace, id);
  storage.put(area, [folder, String(kind), ...path], value);
  if (expiresAtMs !== undefined)
    storage.put(area, [folder, DEADLINES, String(kind), ...path], encodeRecord({ expiresAtMs }));
}

export function newKeyItemId(mount: MountRef, random: Random): string {
  return `${hex(mount.uuid)}-${hex(random.bytes(SUFFIX_BYTES))}`;
}

/** Writes the head of a complete item. `KeyWatch` does not save the keys again that the same transaction removes. */
export function markSaved(storage: StorageTransaction, namespace: Uuid, id: string): void {
  const { area, folder } = savedAt(namespace, id);
  storage.put(area, [folder], encodeRecord({}));
}

/** A record by its path below an item's folder. */
type InItem = Pick<SavedRecord, 'path' | 'value'>;

export async function* savedRecords(
  view: SoundView,
  namespace: Uuid,
  id: string,
): AsyncIterable<InItem> {
  const { area, folder } = savedAt(namespace, id);
  for await (const { path, value } of view.walk(area, [folder]))
    yield { path: path.slice(1), value };
}

/** Adds an item unless it waits already. It is hidden until it is complete. */
export async function addKeyItem(
  into: CarryTarget,
  namespace: Uuid,
  item: Parameters<typeof addDeletedItem>[2],
  records: AsyncIterable<InItem> | Iterable<InItem>,
): Promise<void> {
  if (await into.transact((storage) => waitingItem(storage, namespace, 'key', item.id))) return;
  const { area, folder } = savedAt(namespace, item.id);
  const save = (entry: typeof item, some: readonly InItem[]) =>
    into.transact((storage) => {
      for (const { path, value } of some) storage.put(area, [folder, ...path], value);
      if (entry === item) markSaved(storage, namespace, item.id);
      addDeletedItem(storage, namespace, entry);
    });
  const batch: InItem[] = [];
  let bytes = 0;
  for await (const record of records) {
    bytes += record.value.length;
    if (batch.push(record) < BATCH.records && bytes < BATCH.bytes) continue;
    await save({ ...item, hasKeys: false, phase: 'saving', waitingMs: SAVING_MS }, batch.splice(0));
    bytes = 0;
  }
  await save(item, batch);
}

/** Deleting a range makes each node drop its cache of tokens, so a few records are deleted one by one. No value is read. */
export async function eraseSaved(
  storage: StorageTransaction,
  namespace: Uuid,
  id: string,
): Promise<void> {
  const { area, folder } = savedAt(namespace, id);
  storage.delete(area, [folder]);
  const folders = [[folder]];
  let count = 0;
  for (const parent of folders) {
    const { names } = await storage.list(area, parent, { limit: DELETED_SINGLY_MAX });
    count += names.length;
    if (count >= DELETED_SINGLY_MAX) return storage.deleteBelow(area, [folder]);
    for (const name of names) {
      if (name.endsWith('/')) folders.push([...parent, name.slice(0, -1)]);
      else storage.delete(area, [...parent, name]);
    }
  }
}

/** Shows the saved records of an item as if they were all that its mount has. It borrows `view`. */
export function savedView(view: SoundView, namespace: Uuid, id: string): SoundView {
  const { area, folder } = savedAt(namespace, id);
  const at = ({ kind }: RecordArea, path: readonly string[]) => [folder, String(kind), ...path];
  async function* unfolded<Found extends { readonly path: readonly string[] }>(
    records: AsyncIterable<Found>,
  ) {
    for await (const record of records) yield { ...record, path: record.path.slice(2) };
  }
  return {
    revision: view.revision,
    isDiskSlow: false,
    preload: () => undefined,
    isKnownEmpty: () => false,
    get: (of, path) => view.get(area, at(of, path)),
    has: (of, path) => view.has(area, at(of, path)),
    read: (of, path, decode) => view.read(area, at(of, path), decode),
    list: (of, path, page) => view.list(area, at(of, path), page),
    count: (of, path) => view.count(area, at(of, path)),
    walk: (of, path, after) => unfolded(view.walk(area, at(of, path), after && at(of, after))),
    walkPast: (of, path, after) =>
      unfolded(view.walkPast(area, at(of, path), after && at(of, after))),
    stampOf({ kind }, path) {
      const due = view.get(area, [folder, DEADLINES, String(kind), ...path]);
      const deadline = due && decodeRecord<{ readonly expiresAtMs: number }>(due);
      return Promise.resolve({ revision: view.revision, ...deadline });
    },
    [Symbol.dispose]() {},
  };
}
