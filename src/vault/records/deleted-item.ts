import type { Uuid } from '../../barrier/index.ts';
import type { ConsistencyRecord } from '../../replication/regions/index.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { Listing, StorageTransaction, StorageView } from '../storage/storage.ts';
import type { Author } from './author.ts';
import type { MountRecord } from './mount-record.ts';
import type { NamespaceRecord } from './namespace-record.ts';
import { type RemovedQuotas } from './quota-record.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from './record-areas.ts';

const PAGE = 1_000;

/** Something that was deleted, and can be brought back. */
export type Deletion = {
  /** The id of the mount or namespace in hex. For keys and settings, the id of their mount, "-" and a suffix. */
  readonly id: string;
  /** Its last path in the namespace. For several keys, the part of the path that they share. */
  readonly path: string;
  /** Whether its purge needs consent under dual control. */
  readonly hasKeys: boolean;
  /** Absent if a background job, a restore or an earlier release has deleted it. */
  readonly author?: Author | undefined;
  /** Absent while the item waits. Otherwise it is hidden, and the leader finishes this work after an interruption. */
  readonly phase?: 'saving' | 'returning' | 'purging';
} & (
  | {
      readonly type: 'mount';
      readonly mount: MountRecord;
      readonly quotas?: RemovedQuotas | undefined;
      readonly rule?: ConsistencyRecord['mounts'][string] | undefined;
    }
  | {
      readonly type: 'namespace';
      readonly namespace: NamespaceRecord;
      readonly quotas?: RemovedQuotas | undefined;
      /** The custodians have consented to the deletion, which covers the purge after the waiting time. */
      readonly isConsented: boolean;
    }
  /** The state that a whole restore has replaced. The node stores and erases it. */
  | { readonly type: 'state' }
  | { readonly type: 'setting'; readonly noun: string }
  | {
      readonly type: 'key';
      readonly noun: string;
      /** Empty for several keys. */
      readonly name: string;
      readonly count: number;
    }
);

export interface Wait {
  readonly waitingMs: number;
  readonly purgeAtMs: number;
  /** The end of the wait on the counter of running time, and the era of that counter. */
  readonly runningEnd: { readonly era: string; readonly ms: number };
}

/** The entry of a deletion. It is stored in the namespace that contained the deleted thing. */
export type DeletedItem<Type extends Deletion['type'] = Deletion['type']> = Deletion &
  Wait & { readonly type: Type; readonly deletedAtMs: number };

/** The part of `DeletedItems` that deletions of mounts and namespaces use. */
export interface DeletionKeeper {
  readonly isDualControlOn: boolean;
  /** 0: deletions are immediate. */
  waitingMs(storage: StorageView): number;
  add(storage: StorageTransaction, namespace: Uuid, deletion: Deletion): void;
}

export function itemArea(namespace: Uuid, type?: Deletion['type']) {
  return systemArea(namespace, systemKind[type === 'setting' ? 'deletedSetting' : 'deletedItem']);
}

/** The entries of one mount's keys share a folder, so that they are erased with the mount. */
export function itemPath({ type, id }: Pick<Deletion, 'type' | 'id'>): readonly string[] {
  return [type, ...id.split('-')];
}

/** Reads an entry in any phase. */
export function readItem<Type extends Deletion['type']>(
  storage: Pick<StorageView, 'get'>,
  namespace: Uuid,
  item: { readonly type: Type; readonly id: string },
): DeletedItem<Type> | undefined {
  const bytes = storage.get(itemArea(namespace, item.type), itemPath(item));
  return bytes && decodeRecord<DeletedItem<Type>>(bytes);
}

export function putItem(
  storage: StorageTransaction,
  namespace: Uuid,
  item: DeletedItem,
  dueAtMs: number,
): void {
  storage.put(itemArea(namespace, item.type), itemPath(item), encodeRecord(item), {
    expiresAtMs: dueAtMs,
  });
}

/** Adds an entry without reading the running time. It is due at once, so that the leader begins its wait. */
export function addDeletedItem(
  storage: StorageTransaction,
  namespace: Uuid,
  item: Deletion & Pick<DeletedItem, 'deletedAtMs' | 'waitingMs'>,
): void {
  const purgeAtMs = item.deletedAtMs + item.waitingMs;
  putItem(storage, namespace, { ...item, purgeAtMs, runningEnd: { era: '', ms: 0 } }, 1);
}

export function dropDeletedItem(
  storage: StorageTransaction,
  namespace: Uuid,
  item: Pick<Deletion, 'type' | 'id'>,
): void {
  storage.delete(itemArea(namespace, item.type), itemPath(item));
}

export function waitingItem<Type extends Deletion['type']>(
  storage: Pick<StorageView, 'get'>,
  namespace: Uuid,
  type: Type,
  id: string,
): DeletedItem<Type> | undefined {
  const item = readItem(storage, namespace, { type, id });
  return item?.phase === undefined ? item : undefined;
}

/** The ids of the deleted items of one type directly in a namespace, in any phase. */
export async function* deletedIds(
  storage: StorageView,
  namespace: Uuid,
  type: 'mount' | 'namespace' | 'state',
): AsyncIterable<string> {
  for (let after: string | undefined, more = true; more; ) {
    const page = { limit: PAGE, anyOrder: true, ...(after === undefined ? {} : { after }) };
    const listing: Listing = await storage.list(itemArea(namespace), [type], page);
    yield* listing.names;
    after = listing.names.at(-1);
    more = listing.more;
  }
}

/** The waiting items of one type directly in a namespace. Damaged entries are left out. */
export async function* waitingItems<Type extends 'mount' | 'namespace' | 'state'>(
  storage: StorageView,
  namespace: Uuid,
  type: Type,
): AsyncIterable<DeletedItem<Type>> {
  for await (const id of deletedIds(storage, namespace, type)) {
    const item = unlessDamaged(() => waitingItem(storage, namespace, type, id));
    if (item !== undefined && item !== DAMAGED) yield item;
  }
}
