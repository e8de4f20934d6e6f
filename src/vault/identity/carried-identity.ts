import type { Uuid } from '../../barrier/index.ts';
import { encodeRecord } from '../records/record-areas.ts';
import type { CarriedIdentity } from '../records/token-record.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { aliasEpoch } from './alias-epoch.ts';
import { entityIdOfAlias, putEntity, readEntity } from './entities.ts';
import { type AliasMount, identityArea, identityKind } from './identity-records.ts';
import { entityOfLogin, type LoginScope, uuidOf } from './login-entity.ts';
import { aliasKey, anyCaseKey } from './names.ts';

/**
 * The id that every node gives to the entity of a first-time caller; undefined if it is taken.
 * @param hash keyed, so that the id doesn't reveal the name.
 */
export function derivedEntityId(
  storage: StorageView,
  { namespace, mount }: { readonly namespace: Uuid; readonly mount: AliasMount },
  { name, isCaseSensitive }: CarriedIdentity['alias'],
  hash: (text: string) => string,
): string | undefined {
  const epoch = aliasEpoch(storage, namespace, { mount, name });
  const key = (isCaseSensitive ? undefined : anyCaseKey(mount.type, name)) ?? aliasKey(name);
  const id = uuidOf(hash(`entity ${mount.uuid} ${key} ${epoch}`));
  return storage.has(identityArea(namespace, identityKind.entity), [id]) ? undefined : id;
}

/** Stores the entity that a first-time caller's token names, unless it exists or may have been deleted since. */
export function storeCarried(
  storage: StorageTransaction,
  scope: LoginScope,
  id: string,
  { alias, groups, epoch }: CarriedIdentity,
): void {
  const { namespace, mount } = scope;
  const entities = identityArea(namespace, identityKind.entity);
  if (storage.has(entities, [id])) return;
  if (epoch !== aliasEpoch(storage, namespace, { mount, name: alias.name })) return;
  const ownerId = entityIdOfAlias(storage, namespace, mount, alias.name, alias);
  const owner = ownerId === undefined ? undefined : readEntity(storage, namespace, ownerId);
  if (owner === undefined) {
    entityOfLogin(storage, { ...scope, newId: () => id }, alias, groups);
    return;
  }
  // Another entity got the alias meanwhile. As after a merge, the token and its audit records lead to that one.
  storage.put(entities, [id], encodeRecord({ mergedInto: owner.id }));
  putEntity(storage, namespace, { ...owner, mergedIds: [...owner.mergedIds, id] }, owner);
}
