import type { Uuid } from '../../barrier/index.ts';
import type { Random } from '../../lib/index.ts';
import { newUuid } from '../../lib/index.ts';
import { decodeRecord, encodeRecord } from '../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { idAt } from './entities.ts';
import {
  type EntityRecord,
  type GroupAlias,
  type GroupRecord,
  identityArea,
  identityKind,
  type Membership,
} from './identity-records.ts';
import { foldedName, groupAliasKey } from './names.ts';
import { indexOuterMembers } from './outer-members.ts';

export function readGroup(
  storage: StorageView,
  namespace: Uuid,
  id: string,
): GroupRecord | undefined {
  const bytes = storage.get(identityArea(namespace, identityKind.group), [id]);
  return bytes === undefined ? undefined : decodeRecord<GroupRecord>(bytes);
}

/** A group without members or policies. */
export function newGroupRecord(
  random: Random,
  nowMs: number,
  type: GroupRecord['type'],
): GroupRecord {
  const id = newUuid(random);
  return {
    id,
    name: `group_${id.slice(0, 8)}${id.slice(-12)}`,
    type,
    policies: [],
    metadata: {},
    memberGroups: [],
    parents: [],
    changes: 0,
    createdAtMs: nowMs,
    updatedAtMs: nowMs,
  };
}

/** Writes a group and its index records. @param previous the previous record, whose name may differ. */
export function putGroup(
  storage: StorageTransaction,
  namespace: Uuid,
  record: GroupRecord,
  previous?: GroupRecord,
): void {
  storage.put(identityArea(namespace, identityKind.group), [record.id], encodeRecord(record));
  indexOuterMembers(storage, namespace, record, previous);
  const names = identityArea(namespace, identityKind.groupName);
  const name = foldedName(record.name);
  const before = previous === undefined ? undefined : foldedName(previous.name);
  if (before === name) return;
  if (before !== undefined) storage.delete(names, [before]);
  storage.put(names, [name], encodeRecord({ id: record.id }));
}

export function groupIdOfName(
  storage: StorageView,
  namespace: Uuid,
  name: string,
): string | undefined {
  return idAt(storage, identityArea(namespace, identityKind.groupName), [foldedName(name)]);
}

/** The group that belongs to a group name at an auth method. @param mount its id, hex. */
export function groupIdOfAlias(
  storage: StorageView,
  namespace: Uuid,
  mount: string,
  name: string,
): string | undefined {
  const area = identityArea(namespace, identityKind.groupAliasName);
  return idAt(storage, area, [mount, groupAliasKey(name)]);
}

/** The group that a login joins. Spaces around the name count, because others may be able to create " ops". */
export function groupIdOfLogin(
  storage: StorageView,
  namespace: Uuid,
  mount: string,
  name: string,
): string | undefined {
  const id = groupIdOfAlias(storage, namespace, mount, name);
  const alias = id === undefined ? undefined : readGroup(storage, namespace, id)?.alias;
  const spelling = (text: string) => text.normalize('NFC').toLowerCase();
  return alias !== undefined && spelling(alias.name) === spelling(name) ? id : undefined;
}

export function groupIdOfAliasId(
  storage: StorageView,
  namespace: Uuid,
  alias: string,
): string | undefined {
  return idAt(storage, identityArea(namespace, identityKind.groupAlias), [alias]);
}

/** Writes the index records of a group's alias: by id, and by name at its auth method. */
export function putGroupAliasIndex(
  storage: StorageTransaction,
  namespace: Uuid,
  { id, mount, name }: GroupAlias,
  group: string,
): void {
  const found = encodeRecord({ id: group });
  storage.put(identityArea(namespace, identityKind.groupAlias), [id], found);
  const names = identityArea(namespace, identityKind.groupAliasName);
  storage.put(names, [mount.uuid, groupAliasKey(name)], found);
}

/** Sets an entity's memberships and updates the groups' member lists. The caller must store the entity. */
export function withMemberships(
  storage: StorageTransaction,
  namespace: Uuid,
  entity: EntityRecord,
  groups: readonly Membership[],
): EntityRecord {
  const members = identityArea(namespace, identityKind.member);
  const isIn = (all: readonly Membership[], { group }: Membership) =>
    all.some((membership) => membership.group === group);
  for (const group of groups)
    if (!isIn(entity.groups, group))
      storage.put(members, [group.group, entity.id], new Uint8Array(0));
  for (const group of entity.groups)
    if (!isIn(groups, group)) storage.delete(members, [group.group, entity.id]);
  return { ...entity, groups };
}
