import type { Uuid } from '../../barrier/index.ts';
import type { Random } from '../../lib/index.ts';
import { newUuid } from '../../lib/index.ts';
import type { LoginAlias } from '../plugin/logins/token-grant.ts';
import { decodeRecord, encodeRecord } from '../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import {
  type AliasMount,
  type AliasRecord,
  type EntityRecord,
  identityArea,
  identityKind,
  isOfAlias,
  type MergedEntity,
} from './identity-records.ts';
import { aliasKey, anyCaseKey, foldedKey, foldedName } from './names.ts';

/** Limit on a chain of merged entities. */
const MERGES_MAX = 64;

/** The entity with this id, or the one that it was merged into. */
export function readEntity(
  storage: StorageView,
  namespace: Uuid,
  id: string,
): EntityRecord | undefined {
  const area = identityArea(namespace, identityKind.entity);
  let at = id;
  for (let merges = 0; merges < MERGES_MAX; merges++) {
    const bytes = storage.get(area, [at]);
    if (bytes === undefined) return undefined;
    const record = decodeRecord<EntityRecord | MergedEntity>(bytes);
    if (!('mergedInto' in record)) return record;
    at = record.mergedInto;
  }
  return undefined;
}

/** An empty entity with a new id. */
export function newEntityRecord(random: Random, nowMs: number, id = newUuid(random)): EntityRecord {
  return {
    id,
    name: generatedName(id),
    policies: [],
    metadata: {},
    disabled: false,
    aliases: [],
    groups: [],
    mergedIds: [],
    createdAtMs: nowMs,
    updatedAtMs: nowMs,
  };
}

export function generatedName(id: string): string {
  return `entity_${id.slice(0, 8)}${id.slice(-12)}`;
}

/** Writes an entity and its name index. @param previous the previous record, whose name may differ. */
export function putEntity(
  storage: StorageTransaction,
  namespace: Uuid,
  record: EntityRecord,
  previous?: EntityRecord,
): void {
  // Memberships that an auth method reported are removed together with their alias.
  const groups = record.groups.filter((group) => isOfAlias(record.aliases, group));
  const members = identityArea(namespace, identityKind.member);
  for (const group of record.groups)
    if (!groups.includes(group)) storage.delete(members, [group.group, record.id]);
  const stored = encodeRecord({ ...record, groups });
  storage.put(identityArea(namespace, identityKind.entity), [record.id], stored);
  // Older aliases lack a case-insensitive key. They get one here, so that disabling a person applies to every spelling.
  for (const alias of record.aliases) putAnyCase(storage, namespace, alias, record.id);
  const names = identityArea(namespace, identityKind.entityName);
  const name = foldedName(record.name);
  const before = previous === undefined ? undefined : foldedName(previous.name);
  if (before === name) return;
  if (before !== undefined) storage.delete(names, [before]);
  storage.put(names, [name], encodeRecord({ id: record.id }));
}

/** Writes the index records of an alias: by id, and by name at its auth method. */
export function putAliasIndex(
  storage: StorageTransaction,
  namespace: Uuid,
  { id, mount, name }: AliasRecord,
  entity: string,
): void {
  const found = encodeRecord({ id: entity });
  storage.put(identityArea(namespace, identityKind.alias), [id], found);
  storage.put(identityArea(namespace, identityKind.aliasName), [mount.uuid, aliasKey(name)], found);
  putAnyCase(storage, namespace, { id, mount, name }, entity);
}

/** Indexes an alias case-insensitively, if its auth method ignores the case of such names. */
export function putAnyCase(
  storage: StorageTransaction,
  namespace: Uuid,
  { id, mount, name }: Pick<AliasRecord, 'id' | 'mount' | 'name'>,
  entity: string,
): void {
  const key = anyCaseKey(mount.type, name);
  const names = identityArea(namespace, identityKind.aliasName);
  if (key !== undefined && entityIdOfAnyCase(storage, namespace, mount, name) === undefined)
    storage.put(names, [mount.uuid, key], encodeRecord({ id: entity, alias: id }));
}

export function entityIdOfName(
  storage: StorageView,
  namespace: Uuid,
  name: string,
): string | undefined {
  return idAt(storage, identityArea(namespace, identityKind.entityName), [foldedName(name)]);
}

/** The entity that belongs to a name at an auth method. An exact spelling takes precedence. */
export function entityIdOfAlias(
  storage: StorageView,
  namespace: Uuid,
  { uuid, type }: Pick<AliasMount, 'uuid' | 'type'>,
  name: string,
  { isCaseSensitive = false }: Pick<LoginAlias, 'isCaseSensitive'> = {},
): string | undefined {
  const names = identityArea(namespace, identityKind.aliasName);
  const exact = idAt(storage, names, [uuid, aliasKey(name)]);
  if (exact !== undefined || isCaseSensitive || anyCaseKey(type, name) === undefined) return exact;
  // Older aliases have only the key of their own spelling, which is nearly always in lower case.
  return (
    entityIdOfAnyCase(storage, namespace, { uuid }, name) ??
    idAt(storage, names, [uuid, aliasKey(foldedName(name))])
  );
}

/** Ignores a stale key, which the previous release leaves behind when it deletes, renames or moves an alias. */
function entityIdOfAnyCase(
  storage: StorageView,
  namespace: Uuid,
  { uuid }: Pick<AliasMount, 'uuid'>,
  name: string,
): string | undefined {
  const key = foldedKey(name);
  const id = idAt(storage, identityArea(namespace, identityKind.aliasName), [uuid, key]);
  const entity = id === undefined ? undefined : readEntity(storage, namespace, id);
  const hasKey = (alias: AliasRecord) => alias.mount.uuid === uuid && foldedKey(alias.name) === key;
  return entity?.aliases.some(hasKey) ? id : undefined;
}

/** The alias that belongs to a name at an auth method. An exact spelling takes precedence. */
export function aliasAt(
  { aliases }: EntityRecord,
  { uuid, type }: Pick<AliasMount, 'uuid' | 'type'>,
  name: string,
): AliasRecord | undefined {
  const here = aliases.filter((alias) => alias.mount.uuid === uuid);
  const exact = here.find((alias) => alias.name === name);
  const key = exact === undefined ? anyCaseKey(type, name) : undefined;
  const isSame = (alias: AliasRecord) => key !== undefined && anyCaseKey(type, alias.name) === key;
  return exact ?? here.find(isSame);
}

export function entityIdOfAliasId(
  storage: StorageView,
  namespace: Uuid,
  alias: string,
): string | undefined {
  return idAt(storage, identityArea(namespace, identityKind.alias), [alias]);
}

/** Returns the id in an index record. */
export function idAt(
  storage: StorageView,
  area: ReturnType<typeof identityArea>,
  path: readonly string[],
): string | undefined {
  const bytes = storage.get(area, path);
  return bytes === undefined ? undefined : decodeRecord<{ readonly id: string }>(bytes).id;
}
