import type { Uuid } from '../../barrier/index.ts';
import { decodeRecord, encodeRecord } from '../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { type AliasRecord, identityArea, identityKind } from './identity-records.ts';
import { aliasKey, foldedName } from './names.ts';

type Alias = Pick<AliasRecord, 'mount' | 'name'>;

/**
 * A number that rises whenever an alias of this name is removed. It distinguishes an entity that isn't stored yet from
 * one that was deleted. All names of a namespace share 4,096 counters, so deleted entities don't fill the disk.
 */
export function aliasEpoch(storage: StorageView, namespace: Uuid, alias: Alias): number {
  const bytes = storage.get(identityArea(namespace, identityKind.aliasName), pathOf(alias));
  return bytes === undefined ? 0 : decodeRecord<{ readonly epoch: number }>(bytes).epoch;
}

export function raiseAliasEpoch(storage: StorageTransaction, namespace: Uuid, alias: Alias): void {
  const record = encodeRecord({ epoch: aliasEpoch(storage, namespace, alias) + 1 });
  storage.put(identityArea(namespace, identityKind.aliasName), pathOf(alias), record);
}

/** The counters are a folder in the index of names, so that earlier releases carry them along with it. */
function pathOf({ mount, name }: Alias): readonly string[] {
  return ['removed', aliasKey(`${mount.uuid} ${foldedName(name)}`).slice(0, 2)];
}
