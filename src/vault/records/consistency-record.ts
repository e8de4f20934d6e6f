import type { ConsistencyRecord } from '../../replication/regions/index.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { Setting } from './setting.ts';

/** The operator's choice. The record is absent while there is no rule. */
export const consistencySetting = new Setting<ConsistencyRecord>('consistency');

/** Keeps the rule of a mount that gets another uuid, or removes it with the mount. Both are given in hex. */
export function moveRule(storage: StorageTransaction, from: string, to: string | undefined): void {
  const record = unlessDamaged(() => consistencySetting.read(storage));
  if (record === undefined || record === DAMAGED) return;
  const { [from]: rule, ...others } = record.mounts;
  if (rule === undefined) return;
  consistencySetting.put(storage, {
    ...record,
    mounts: to === undefined ? others : { ...others, [to]: rule },
  });
}
