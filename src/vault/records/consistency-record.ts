import type { ConsistencyRecord } from '../../replication/regions/index.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { SingleRecord } from './single-record.ts';

type Rule = ConsistencyRecord['mounts'][string];

/** The operator's choice. The record is absent while there is no rule. */
export const consistencySetting = new SingleRecord<ConsistencyRecord>('consistency');

/** Keeps the rule of a mount that gets another uuid, or removes it with the mount. Both are given in hex. @returns the rule. */
export function moveRule(
  storage: StorageTransaction,
  from: string,
  to: string | undefined,
): Rule | undefined {
  const record = unlessDamaged(() => consistencySetting.read(storage));
  if (record === undefined || record === DAMAGED) return undefined;
  const { [from]: rule, ...others } = record.mounts;
  if (rule === undefined) return undefined;
  consistencySetting.put(storage, {
    ...record,
    mounts: to === undefined ? others : { ...others, [to]: rule },
  });
  return rule;
}

/** Gives an undeleted mount its rule again, which may be stricter than that of the cluster. */
export function restoreRule(storage: StorageTransaction, mount: string, rule: Rule): void {
  const record = unlessDamaged(() => consistencySetting.read(storage));
  if (record === DAMAGED) return;
  consistencySetting.put(storage, {
    cluster: {},
    ...record,
    mounts: { ...record?.mounts, [mount]: rule },
  });
}
