/**
 * Outer members are entities and groups of a namespace above, which a group contains. Only the group's own namespace
 * stores anything about them, so a tenant writes nothing into its parent, and a namespace takes them along wherever it
 * goes. The group's record decides. One index record for the whole namespace finds the groups of an outer member.
 */
import type { Uuid } from '../../barrier/index.ts';
import { invalidRequest } from '../../lib/index.ts';
import type { KnownIdentity } from '../records/known-identity.ts';
import { decodeRecord, encodeRecord } from '../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { type GroupRecord, identityArea, identityKind } from './identity-records.ts';

/** Limit on the outer members of all groups of one namespace. A member counts once for each of its groups. */
export const OUTER_MEMBERSHIPS_MAX = 2048;

/** The index is a folder among the members of groups, so that earlier releases carry it along with them. */
export const OUTER_INDEX_PATH = ['outer', 'index'] as const;

/** The ids of groups by the id of their outer member. Release 0.3.0 doesn't update it, so it may name too many. */
export type OuterIndex = ReadonlyMap<string, readonly string[]>;

/** Somebody of a namespace above, with the groups that they have there. */
export type OuterMember = Pick<KnownIdentity, 'id' | 'mergedIds' | 'groups'>;

type Membership = readonly [member: string, group: string];

export function decodeOuterIndex(bytes: Uint8Array): OuterIndex {
  const index = new Map<string, string[]>();
  for (const [member, group] of decodeRecord<readonly Membership[]>(bytes)) {
    const groups = index.get(member);
    if (groups === undefined) index.set(member, [group]);
    else groups.push(group);
  }
  return index;
}

/** The groups that contain somebody directly, as an entity or through one of their groups above. */
export function groupsOfOuterMember(
  index: OuterIndex,
  { id, mergedIds, groups }: OuterMember,
  groupOf: (id: string) => GroupRecord | undefined,
): readonly GroupRecord[] {
  const containing = (list: 'outerEntities' | 'outerGroups', member: string) =>
    (index.get(member) ?? [])
      .flatMap((group) => groupOf(group) ?? [])
      .filter((group) => group[list]?.includes(member));
  return [
    ...[id, ...mergedIds].flatMap((entity) => containing('outerEntities', entity)),
    ...groups.flatMap((group) => containing('outerGroups', group.id)),
  ];
}

/** Updates the index for a group. @param record undefined if the group is deleted. */
export function indexOuterMembers(
  storage: StorageTransaction,
  namespace: Uuid,
  record: GroupRecord | undefined,
  previous: GroupRecord | undefined,
): void {
  const group = (record ?? previous)?.id ?? '';
  const members = outerMembersOf(record);
  if (members.length + outerMembersOf(previous).length === 0) return;
  const stored = readMemberships(storage, namespace);
  const indexed = stored.filter(([, of]) => of === group).map(([member]) => member);
  if (indexed.join() === members.join()) return;
  const others = stored.filter(([, of]) => of !== group);
  const all = [...others, ...members.map((member): Membership => [member, group])];
  const area = identityArea(namespace, identityKind.member);
  if (all.length === 0) storage.delete(area, OUTER_INDEX_PATH);
  else storage.put(area, OUTER_INDEX_PATH, encodeRecord(all));
}

/** Returns a group with other outer members. Lists that are absent stay unchanged, and empty ones are not stored. */
export function withOuterMembers(
  { outerEntities, outerGroups, ...group }: GroupRecord,
  entities = outerEntities,
  groups = outerGroups,
): GroupRecord {
  return {
    ...group,
    ...(entities?.length ? { outerEntities: entities } : {}),
    ...(groups?.length ? { outerGroups: groups } : {}),
  };
}

/** Checks the limit before a group with more outer members is stored. @throws StrongroomError `request.invalid` */
export function requireOuterCapacity(
  storage: StorageTransaction,
  namespace: Uuid,
  record: GroupRecord,
  previous: GroupRecord | undefined,
): void {
  const count = outerMembersOf(record).length;
  if (count <= outerMembersOf(previous).length) return;
  const others = readMemberships(storage, namespace).filter(([, group]) => group !== record.id);
  if (others.length + count <= OUTER_MEMBERSHIPS_MAX) return;
  throw invalidRequest(
    `Cannot change the group: the groups of a namespace can have ${OUTER_MEMBERSHIPS_MAX} members from namespaces above. Put them into a group there, and add that one`,
  );
}

function outerMembersOf(group: GroupRecord | undefined): readonly string[] {
  return [...(group?.outerEntities ?? []), ...(group?.outerGroups ?? [])];
}

function readMemberships(storage: StorageView, namespace: Uuid): readonly Membership[] {
  const bytes = storage.get(identityArea(namespace, identityKind.member), OUTER_INDEX_PATH);
  return bytes === undefined ? [] : decodeRecord<readonly Membership[]>(bytes);
}
