import { addDeletedItem, deletedIds, itemArea, readItem } from '../records/deleted-item.ts';
import { ROOT_NAMESPACE } from '../records/record-areas.ts';
import { SingleRecord } from '../records/single-record.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';

export const WAITING_MS_DEFAULT = 7 * 86_400_000;
export const WAITING_MS_MAX = 365 * 86_400_000;

export const waitingSetting = new SingleRecord<{ readonly waitingMs: number }>('deletion-wait');

/** How long a deletion waits in data format 6; 0: not at all. Under dual control, it always waits. */
export function waitingTimeMs(storage: Pick<StorageView, 'get'>, isDualControlOn: boolean): number {
  const setting = unlessDamaged(() => waitingSetting.read(storage));
  if (setting === undefined || setting === DAMAGED) return WAITING_MS_DEFAULT;
  return setting.waitingMs || (isDualControlOn ? WAITING_MS_DEFAULT : 0);
}

/** For purged keys that a restore brings back. They wait even if deletions are final, because no restore may lose a key. */
export function returnedWait(storage: StorageView, nowMs: number) {
  return { hasKeys: true, deletedAtMs: nowMs, waitingMs: waitingTimeMs(storage, true) };
}

/** Copies the setting and the entries of replaced states into the state that a restore is about to install. */
export async function retainDeletedItems(
  replaced: StorageView,
  staged: StorageTransaction,
): Promise<void> {
  waitingSetting.put(staged, { waitingMs: waitingTimeMs(replaced, false) });
  staged.deleteBelow(itemArea(ROOT_NAMESPACE), ['state']);
  for await (const id of deletedIds(replaced, ROOT_NAMESPACE, 'state')) {
    const item = unlessDamaged(() => readItem(replaced, ROOT_NAMESPACE, { type: 'state', id }));
    if (item !== undefined && item !== DAMAGED) addDeletedItem(staged, ROOT_NAMESPACE, item);
  }
}
