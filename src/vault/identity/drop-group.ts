import type { Uuid } from '../../barrier/index.ts';
import { eachInSteps, inSlices, type Requester, slicePacer } from '../../lib/index.ts';
import type { MountRef } from '../records/mount-record.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { idAt } from './entities.ts';
import { MEMBERS_MAX, membersOf } from './group-members.ts';
import { putGroup, putGroupAliasIndex, readGroup } from './groups.ts';
import {
  aliasMountOf,
  type GroupAlias,
  type GroupRecord,
  identityArea,
  identityKind,
} from './identity-records.ts';
import { foldedName, groupAliasKey } from './names.ts';
import { indexOuterMembers } from './outer-members.ts';

/** Limit on groups changed in one transaction. */
const AT_ONCE_MAX = 500;

/**
 * Deletes a group and its index records. Its members still refer to it, which grants nothing. Their records must keep the
 * id, because an undelete cannot rewrite thousands of them in one log entry, and because a restore would take a missing
 * id for a removal from the group.
 */
export async function dropGroup(
  storage: StorageTransaction,
  namespace: Uuid,
  group: GroupRecord,
  requester?: Requester,
): Promise<void> {
  const members = identityArea(namespace, identityKind.member);
  const known = await membersOf(storage, namespace, group.id, MEMBERS_MAX + 1);
  // Deleting a range makes each node drop its whole token cache, so it is used only if there are too many members to
  // delete one by one.
  if (known.length > MEMBERS_MAX) storage.deleteBelow(members, [group.id]);
  else
    await inSlices(
      eachInSteps(known, (id) => storage.delete(members, [group.id, id])),
      requester,
    );
  const pacer = slicePacer(requester);
  for (const id of group.memberGroups) {
    await pacer.pause();
    const member = readGroup(storage, namespace, id);
    if (member === undefined) continue;
    const parents = member.parents.filter((parent) => parent !== group.id);
    putGroup(storage, namespace, { ...member, parents }, member);
  }
  for (const id of group.parents) {
    await pacer.pause();
    const parent = readGroup(storage, namespace, id);
    if (parent === undefined) continue;
    const memberGroups = parent.memberGroups.filter((member) => member !== group.id);
    putGroup(storage, namespace, { ...parent, memberGroups }, parent);
  }
  if (group.alias !== undefined) dropGroupAliasIndex(storage, namespace, group.alias);
  indexOuterMembers(storage, namespace, undefined, group);
  storage.delete(identityArea(namespace, identityKind.groupName), [foldedName(group.name)]);
  storage.delete(identityArea(namespace, identityKind.group), [group.id]);
}

/**
 * Disconnects groups from an auth method. Members that it reported no longer belong to them.
 * @param mount its id, hex. @returns whether there are more such groups.
 */
export async function dropGroupAliasesAt(
  storage: StorageTransaction,
  namespace: Uuid,
  mount: string,
  { isRetained = false } = {},
): Promise<boolean> {
  const names = identityArea(namespace, identityKind.groupAliasName);
  const page = await storage.list(names, [mount], { limit: AT_ONCE_MAX });
  for (const key of page.names) {
    const id = idAt(storage, names, [mount, key]);
    const group = id === undefined ? undefined : readGroup(storage, namespace, id);
    storage.delete(names, [mount, key]);
    if (group?.alias?.mount.uuid !== mount) continue;
    dropGroupAliasIndex(storage, namespace, group.alias);
    const { alias, ...rest } = group;
    if (isRetained) storage.put(retainedAliases(namespace), [mount, group.id], encodeRecord(alias));
    putGroup(storage, namespace, rest, group);
  }
  return page.more;
}

/** Connects groups with an undeleted auth method again, unless they have another alias now. @returns whether there are more. */
export async function restoreGroupAliasesAt(
  storage: StorageTransaction,
  namespace: Uuid,
  undeleted: MountRef,
): Promise<boolean> {
  const mount = aliasMountOf(undeleted);
  let count = 0;
  for await (const { path, value } of storage.walk(retainedAliases(namespace), [mount.uuid])) {
    if (count++ === AT_ONCE_MAX) return true;
    storage.delete(retainedAliases(namespace), path);
    const group = readGroup(storage, namespace, path[1] ?? '');
    if (group?.type !== 'external' || group.alias !== undefined) continue;
    const alias = { ...decodeRecord<GroupAlias>(value), mount };
    putGroupAliasIndex(storage, namespace, alias, group.id);
    putGroup(storage, namespace, { ...group, alias }, group);
  }
  return false;
}

export function retainedAliases(namespace: Uuid) {
  return systemArea(namespace, systemKind.deletedGroupAlias);
}

export function dropGroupAliasIndex(
  storage: StorageTransaction,
  namespace: Uuid,
  { id, mount, name }: GroupAlias,
): void {
  storage.delete(identityArea(namespace, identityKind.groupAlias), [id]);
  const names = identityArea(namespace, identityKind.groupAliasName);
  storage.delete(names, [mount.uuid, groupAliasKey(name)]);
}
