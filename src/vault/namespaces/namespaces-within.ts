import type { Uuid } from '../../barrier/index.ts';
import { fromHex } from '../../lib/index.ts';
import { waitingItems } from '../records/deleted-item.ts';
import type { NamespaceRecord, NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import { namespaceSegments } from '../storage/paths.ts';
import type { StorageView } from '../storage/storage.ts';
import { records as namespaceRecords, read } from './stored-namespaces.ts';

const ids = systemArea(ROOT_NAMESPACE, systemKind.namespaceId);

/** A namespace and all namespaces inside it, each before those inside it. It reads no others. */
export async function* namespacesWithin(
  storage: StorageView,
  outer: NamespaceRef,
): AsyncIterable<NamespaceRef> {
  const above = namespaceSegments(outer.path);
  const own =
    above.length === 0 ? { uuid: ROOT_NAMESPACE, path: '' } : refOf(above, read(storage, above));
  if (own !== undefined) yield own;
  for await (const { path, value } of storage.walk(namespaceRecords, above)) {
    const found = refOf(path, decodeRecord<NamespaceRecord>(value));
    if (found !== undefined) yield found;
  }
}

/** The ids of the namespaces that contain a namespace, the root first. */
export function namespacesAbove(storage: StorageView, { path }: NamespaceRef): readonly Uuid[] {
  const segments = namespaceSegments(path);
  return segments.flatMap((_, depth) => {
    if (depth === 0) return [ROOT_NAMESPACE];
    const record = read(storage, segments.slice(0, depth));
    return record === undefined ? [] : [fromHex(record.uuid)];
  });
}

/** The deleted namespaces that may return into a namespace, and those inside them. Their paths may be those of others. */
export async function* deletedNamespacesIn(
  storage: StorageView,
  outer: NamespaceRef,
): AsyncIterable<NamespaceRef> {
  for await (const { id, path } of waitingItems(storage, outer.uuid, 'namespace')) {
    const deleted = { uuid: fromHex(id), path: [...namespaceSegments(outer.path), path].join('/') };
    yield deleted;
    yield* deletedNamespacesIn(storage, deleted);
  }
}

/** A page of the ids of all namespaces but the root, in hex. @param after the last id of the previous page, or "". */
export async function namespaceIds(
  storage: StorageView,
  after: string,
  limit: number,
): Promise<readonly string[]> {
  const page = { limit, anyOrder: true, ...(after === '' ? {} : { after }) };
  return (await storage.list(ids, [], page)).names;
}

/** Finds a namespace without caching it; undefined if it is gone or being deleted. @param id in hex. */
export function namespaceOfId(storage: StorageView, id: string): NamespaceRef | undefined {
  const bytes = storage.get(ids, [id]);
  const path = bytes && namespaceSegments(decodeRecord<{ readonly path: string }>(bytes).path);
  return path && refOf(path, read(storage, path));
}

function refOf(path: readonly string[], record?: NamespaceRecord): NamespaceRef | undefined {
  // The keys of a namespace that is being deleted may be gone already.
  if (record === undefined || record.deleting === true) return undefined;
  const ref = { uuid: fromHex(record.uuid), path: path.join('/') };
  return record.leaving === undefined ? ref : { ...ref, isLeaving: true };
}
