import type { Uuid } from '../../barrier/index.ts';
import type { MountRecord } from '../records/mount-record.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';

/** Built-in mounts, which exist in every namespace and can't be removed. Their settings can be changed. */
export const OWN_MOUNTS: Readonly<
  Record<string, { readonly type: string; readonly description: string }>
> = {
  'auth/token': { type: 'token', description: 'token based credentials' },
  cubbyhole: { type: 'cubbyhole', description: 'per-token private secret storage' },
  identity: { type: 'identity', description: 'identity store' },
  sys: { type: 'system', description: 'system endpoints used for control, policy and debugging' },
};

export function isOwnMount(path: string): boolean {
  return Object.hasOwn(OWN_MOUNTS, path);
}

/** The built-in mount at a path, if there is one. */
export function ownMountOf(
  storage: Pick<StorageView, 'get'>,
  namespace: Uuid,
  path: string,
): MountRecord | undefined {
  const own = isOwnMount(path) ? OWN_MOUNTS[path] : undefined;
  if (own === undefined) return undefined;
  const stored = storage.get(systemArea(namespace, systemKind.ownMount), [path]);
  if (stored !== undefined) return decodeRecord<MountRecord>(stored);
  return { ...own, uuid: own.type, options: {}, createdAtMs: 0 };
}

/** All built-in mounts, by path. */
export function ownMounts(
  storage: Pick<StorageView, 'get'>,
  namespace: Uuid,
): readonly (readonly [path: string, record: MountRecord])[] {
  return Object.keys(OWN_MOUNTS).flatMap((path) => {
    const record = ownMountOf(storage, namespace, path);
    return record === undefined ? [] : [[path, record] as const];
  });
}

export function putOwnMount(
  storage: StorageTransaction,
  namespace: Uuid,
  path: string,
  record: MountRecord,
): void {
  storage.put(systemArea(namespace, systemKind.ownMount), [path], encodeRecord(record));
}
