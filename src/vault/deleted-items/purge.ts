import type { Uuid } from '../../barrier/index.ts';
import { fromHex } from '../../lib/index.ts';
import { AT_ONCE_MS } from '../background-jobs/due-records.ts';
import { eraseSaved } from '../going-back/saved-keys.ts';
import { mountOfId } from '../mounts/mount-at.ts';
import { eraseMount } from '../mounts/unmount.ts';
import type { EndedContext } from '../plugin/hooks/duty-context.ts';
import { type DeletedItem, dropDeletedItem, putItem, readItem } from '../records/deleted-item.ts';
import { resumePostponed } from '../records/hold.ts';
import { mountRef } from '../records/mount-record.ts';
import type { Effect, StorageTransaction } from '../storage/storage.ts';
import type { DeletedDeps, WorkContext } from './deleted-deps.ts';
import { isTimedPurgeGuarded } from './deleted-items.ts';
import { eraseSetting } from './deleted-settings.ts';

/** An overdue item is checked this often, because dual control may have been turned off. */
const OVERDUE_RECHECK_MS = 86_400_000;
const RESUMED_AT_ONCE = 64;

export function purgeEffect({ id }: DeletedItem): Effect {
  return `purge:${id}`;
}

/** Makes a purge final. Under dual control, the guard refuses that of keys without the custodians' consent. */
export function beginPurge(
  storage: StorageTransaction,
  namespace: Uuid,
  item: DeletedItem,
  cause: 'request' | 'timer',
): void {
  if (cause === 'timer' ? isTimedPurgeGuarded(item) : item.hasKeys)
    storage.declare(purgeEffect(item));
  putItem(storage, namespace, { ...item, phase: 'purging' }, AT_ONCE_MS);
}

/** Handles an entry whose deadline has passed. */
export async function itemDue(
  deps: DeletedDeps,
  c: EndedContext,
  item: DeletedItem,
): Promise<void> {
  const { deletedItems } = deps;
  const { runningTime } = deletedItems;
  if (item.phase === 'returning') return await finishReturn(c, item);
  if (item.phase === 'purging') return await finishPurge(deps, c, item);
  await c.settle((storage) => {
    const leftMs = runningTime.leftMs(storage, item);
    if (leftMs === undefined) {
      const wait = runningTime.begin(storage, item.waitingMs);
      putItem(storage, c.namespace, { ...item, ...wait }, wait.purgeAtMs);
    } else if (leftMs > 0) {
      const purgeAtMs = c.nowMs + leftMs;
      putItem(storage, c.namespace, { ...item, purgeAtMs }, purgeAtMs);
    } else if (deletedItems.awaitsConsent(item)) {
      // The value must change, or the job would count as failed.
      const checked = { ...item, checkedAtMs: c.nowMs };
      putItem(storage, c.namespace, checked, c.nowMs + OVERDUE_RECHECK_MS);
    } else beginPurge(storage, c.namespace, item, 'timer');
  });
  await finishPurge(deps, c, item);
}

/** Erases an item if its purge has begun. It can be repeated. */
export async function finishPurge(
  deps: DeletedDeps,
  { namespace, transact, nowMs, log }: WorkContext,
  item: DeletedItem,
): Promise<void> {
  const isPurging = (storage: StorageTransaction) =>
    readItem(storage, namespace, item)?.phase === 'purging';
  if (!(await transact(isPurging))) return;
  if (item.type === 'namespace') await deps.deletion.eraseDeleted(item.id);
  if (item.type === 'state') await deps.backend.eraseReplacedState?.(item.id);
  const isErased = await transact(async (storage) => {
    if (!isPurging(storage)) return false;
    // A restore may have brought the mount back under its id.
    if (item.type === 'mount' && !(await mountOfId(storage, namespace, fromHex(item.id)))) {
      const needs = deps.leases.ender.needsOf(item.mount.type);
      const removed = { namespace, path: item.path, record: item.mount, nowMs };
      await eraseMount(storage, removed, deps.engines, needs);
    }
    if (item.type === 'setting') eraseSetting(storage, namespace, item);
    if (item.type === 'key') await eraseSaved(storage, namespace, item.id);
    dropDeletedItem(storage, namespace, item);
    return true;
  });
  if (isErased) log.info({ id: item.id, type: item.type }, 'Purged a deleted item');
}

/** Makes the jobs due that an undeleted mount has missed, and then drops its entry. */
export async function finishReturn(
  { namespace, transact }: WorkContext,
  { id }: DeletedItem,
): Promise<void> {
  const step = async (storage: StorageTransaction) => {
    const item = readItem(storage, namespace, { type: 'mount', id });
    if (item?.phase !== 'returning') return false;
    const mount = mountRef(namespace, item.path, item.mount);
    if (await resumePostponed(storage, mount, RESUMED_AT_ONCE)) return true;
    dropDeletedItem(storage, namespace, item);
    return false;
  };
  while (await transact(step));
}
