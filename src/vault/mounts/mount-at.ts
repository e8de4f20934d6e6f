import type { Uuid } from '../../barrier/index.ts';
import { equalBytes } from '../../lib/index.ts';
import { waitingItems } from '../records/deleted-item.ts';
import { type MountRef, mountRef, storedMounts } from '../records/mount-record.ts';
import { pathSegments } from '../storage/paths.ts';
import type { StorageView } from '../storage/storage.ts';

/** Splits a path such as "team/kv/db" into its mount and the rest. @throws StrongroomError `request.invalid` */
export function mountAt(
  storage: StorageView,
  namespace: Uuid,
  path: string,
): { readonly mount: MountRef; readonly path: string } | undefined {
  const isFolder = path.endsWith('/');
  const segments = pathSegments(isFolder ? path.slice(0, -1) : path, 'path');
  for (let count = 1; count <= segments.length; count++) {
    const at = segments.slice(0, count);
    const record = storedMounts.read(storage, namespace, at);
    if (record === undefined) continue;
    const rest = segments.slice(count).join('/');
    return {
      mount: mountRef(namespace, at.join('/'), record),
      path: isFolder && rest !== '' ? `${rest}/` : rest,
    };
  }
  return undefined;
}

/** All mounts in a namespace, or only those of one type. */
export async function* mountsOf(
  storage: StorageView,
  namespace: Uuid,
  type?: string,
): AsyncIterable<MountRef> {
  for await (const [record, path] of storedMounts.walk(storage, namespace)) {
    const mount = mountRef(namespace, path.join('/'), record);
    if (type === undefined || mount.type === type) yield mount;
  }
}

/** Like `mountsOf`, followed by the deleted mounts that may still return. Their paths may be those of other mounts. */
export async function* mountsWithDeleted(
  storage: StorageView,
  namespace: Uuid,
  type?: string,
): AsyncIterable<MountRef & { readonly isDeleted?: true }> {
  yield* mountsOf(storage, namespace, type);
  for await (const { path, mount } of waitingItems(storage, namespace, 'mount'))
    if (type === undefined || mount.type === type)
      yield { ...mountRef(namespace, path, mount), isDeleted: true };
}

export async function mountOfId(
  storage: StorageView,
  namespace: Uuid,
  id: Uuid,
): Promise<MountRef | undefined> {
  for await (const mount of mountsOf(storage, namespace))
    if (equalBytes(mount.uuid, id)) return mount;
  return undefined;
}
