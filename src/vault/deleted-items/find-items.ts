import type { Uuid } from '../../barrier/index.ts';
import { invalidRequest, StrongroomError } from '../../lib/index.ts';
import { namedMount, policyPaths } from '../mounts/mount-path.ts';
import type { ReadContext } from '../plugin/operations/contexts.ts';
import { type DeletedItem, itemArea, waitingItem } from '../records/deleted-item.ts';
import { decodeRecord } from '../records/record-areas.ts';
import type { RecordArea, StorageView } from '../storage/storage.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import { CallerRights } from '../tokens/caller-rights.ts';

const ID = /^[0-9a-f]{1,64}(-[0-9a-f]{12})?$/;
const IDS_SHOWN_MAX = 5;

type Context = Pick<ReadContext, 'caller' | 'namespace' | 'wrapMs'>;

/** The waiting items of a namespace, in the order of the store. @param after the path of an entry */
export async function* allItems(
  storage: StorageAccess,
  namespace: Uuid,
  after?: readonly string[],
): AsyncIterable<DeletedItem> {
  using view = storage.view();
  async function* entries(area: RecordArea, from: typeof after) {
    for await (const { value } of view.walkPast(area, [], from)) {
      const item = value && decodeRecord<DeletedItem>(value);
      if (item !== undefined && item.phase === undefined) yield item;
    }
  }
  const isAtSettings = after?.[0] === 'setting';
  if (!isAtSettings) yield* entries(itemArea(namespace), after);
  yield* entries(itemArea(namespace, 'setting'), isAtSettings ? after : undefined);
}

/** The path at which policies allow creating and deleting the thing. */
export function policyPathOf({ type, path }: Pick<DeletedItem, 'type' | 'path'>): string {
  if (type === 'key' || type === 'setting') return path;
  if (type === 'state') return 'sys/storage/raft/snapshot';
  if (type === 'namespace') return `sys/namespaces/${path}`;
  const named = namedMount('secrets', path);
  return `${policyPaths[named.kind]}/${named.path}`;
}

/** Whether the caller could have learned of the thing before its deletion. */
export function isVisible(rights: CallerRights, item: DeletedItem): boolean {
  const path = policyPathOf(item);
  if (rights.mightIfApproved(path, 'read', 'create', 'update', 'delete')) return true;
  if (item.type === 'mount')
    return rights.may(policyPaths[namedMount('secrets', item.path).kind], 'read');
  const nameAt = path.lastIndexOf('/') + 1;
  return rights.listed(path.slice(0, nameAt))?.(path.slice(nameAt)) === true;
}

/**
 * Finds an item that the caller may see, by its id or its old path.
 * @throws StrongroomError `deleted.not-found`; `request.invalid` if several had the path.
 */
export async function findItem(
  storage: StorageAccess,
  c: Context,
  name: string,
): Promise<DeletedItem> {
  const rights = new CallerRights(c);
  const exact = ID.test(name) ? itemOfId(storage, c.namespace.uuid, name) : undefined;
  if (exact !== undefined && isVisible(rights, exact)) return exact;
  const found: DeletedItem[] = [];
  for await (const item of allItems(storage, c.namespace.uuid)) {
    if (hasPath(item, name) && isVisible(rights, item)) found.push(item);
    if (found.length === IDS_SHOWN_MAX) break;
  }
  const [only, other] = found;
  if (only === undefined) throw notWaiting();
  if (other === undefined) return only;
  const choices = found.map((one) => `${one.id} (${new Date(one.deletedAtMs).toISOString()})`);
  throw invalidRequest(
    `Several deleted items had this path. Name one by its id, such as ${choices.join(', ')}`,
  );
}

/** The path in policies counts too, which distinguishes an engine from a namespace of the same name. */
export function hasPath(item: DeletedItem, path: string): boolean {
  return [item.path, policyPathOf(item)].some((own) => bare(own) === bare(path));
}

export function bare(path: string): string {
  return path.replace(/^\/|\/$/g, '');
}

/** Makes a transaction conflict with any other undelete or purge of the item. @throws `deleted.not-found` */
export function requireWaiting(storage: StorageView, namespace: Uuid, item: DeletedItem): void {
  const stored = waitingItem(storage, namespace, item.type, item.id);
  if (stored?.deletedAtMs !== item.deletedAtMs) throw notWaiting();
}

function itemOfId(storage: StorageAccess, namespace: Uuid, id: string): DeletedItem | undefined {
  using view = storage.view();
  if (id.includes('-'))
    return waitingItem(view, namespace, 'key', id) ?? waitingItem(view, namespace, 'setting', id);
  return (
    waitingItem(view, namespace, 'mount', id) ??
    waitingItem(view, namespace, 'namespace', id) ??
    waitingItem(view, namespace, 'state', id)
  );
}

function notWaiting(): StrongroomError {
  return new StrongroomError(
    'deleted.not-found',
    'Cannot find the deleted item in this namespace: it was undeleted or purged, or the token may not see it. "strongroom deleted list" shows the items that wait',
  );
}
