import type { Uuid } from '../../barrier/index.ts';
import { decodeRecord } from '../records/record-areas.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { dropAiAgentIndex } from './ai-agents.ts';
import { raiseAliasEpoch } from './alias-epoch.ts';
import {
  type AliasRecord,
  type EntityRecord,
  identityArea,
  identityKind,
} from './identity-records.ts';
import { aliasKey, foldedKey, foldedName } from './names.ts';

/** Deletes an entity and its index records. This also ends its tokens, because they no longer have an identity. */
export function dropEntity(
  storage: StorageTransaction,
  namespace: Uuid,
  entity: EntityRecord,
): void {
  for (const id of [entity.id, ...entity.mergedIds])
    storage.delete(identityArea(namespace, identityKind.entity), [id]);
  const names = identityArea(namespace, identityKind.entityName);
  storage.delete(names, [foldedName(entity.name)]);
  for (const alias of entity.aliases) dropAliasIndex(storage, namespace, alias);
  if (entity.agent !== undefined) dropAiAgentIndex(storage, namespace, entity.agent);
  const members = identityArea(namespace, identityKind.member);
  for (const { group } of entity.groups) storage.delete(members, [group, entity.id]);
}

/** Removes an alias from the index. */
export function dropAliasIndex(
  storage: StorageTransaction,
  namespace: Uuid,
  { id, mount, name }: AliasRecord,
): void {
  raiseAliasEpoch(storage, namespace, { mount, name });
  storage.delete(identityArea(namespace, identityKind.alias), [id]);
  const names = identityArea(namespace, identityKind.aliasName);
  storage.delete(names, [mount.uuid, aliasKey(name)]);
  const anyCase = foldedKey(name);
  const bytes = storage.get(names, [mount.uuid, anyCase]);
  // An alias that differs only in case may own this key.
  if (bytes && decodeRecord<{ readonly alias: string }>(bytes).alias === id)
    storage.delete(names, [mount.uuid, anyCase]);
}
