import type { Uuid } from '../../barrier/index.ts';
import {
  atOnce,
  invalidRequest,
  mapInSteps,
  type Requester,
  type Steps,
  StrongroomError,
  slicePacer,
} from '../../lib/index.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { putEntity, readEntity } from './entities.ts';
import { putGroup, readGroup, withMemberships } from './groups.ts';
import { type GroupRecord, identityArea, identityKind } from './identity-records.ts';
import { GROUPS_OF_ONE_MAX, groupsAbove } from './known-identity.ts';

/** Limit on the members that people can add to a group. */
export const MEMBERS_MAX = 4096;
/** Limit on the depth of nested groups. */
const NESTED_MAX = 32;
const PAGE = 1000;

/** Ids of a group's direct members, up to `max`. */
export async function membersOf(
  storage: StorageView,
  namespace: Uuid,
  group: string,
  max: number,
): Promise<readonly string[]> {
  const area = identityArea(namespace, identityKind.member);
  const found: string[] = [];
  for (let more = true; more && found.length < max; ) {
    const limit = Math.min(PAGE, max - found.length);
    const after = found.at(-1);
    const page = await storage.list(
      area,
      [group],
      after === undefined ? { limit } : { after, limit },
    );
    found.push(...page.names);
    more = page.more;
  }
  return found;
}

/** Sets a group's members, all of which must exist. @throws StrongroomError `request.invalid` */
export async function setMembers(
  storage: StorageTransaction,
  namespace: Uuid,
  group: string,
  wanted: readonly string[],
  requester: Requester,
): Promise<void> {
  const before = new Set(await membersOf(storage, namespace, group, MEMBERS_MAX + 1));
  const after = new Set(wanted);
  const pacer = slicePacer(requester);
  for (const id of after) {
    await pacer.pause();
    const entity = readEntity(storage, namespace, id);
    // A merged entity must be named by its current id.
    if (entity?.id !== id) throw invalid(`invalid entity ID ${JSON.stringify(id)}`);
    if (before.has(id)) continue;
    const joined = [...entity.groups.filter((candidate) => candidate.group !== group), { group }];
    putEntity(storage, namespace, withMemberships(storage, namespace, entity, joined), entity);
  }
  for (const id of before) {
    await pacer.pause();
    const entity = after.has(id) ? undefined : readEntity(storage, namespace, id);
    if (entity === undefined) continue;
    const left = entity.groups.filter((candidate) => candidate.group !== group);
    putEntity(storage, namespace, withMemberships(storage, namespace, entity, left), entity);
  }
}

/**
 * Sets the groups that are members of another group. Both sides are updated, so that an entity's indirect groups can be
 * found. @throws StrongroomError `request.invalid` if the groups form a cycle or are nested too deeply
 */
export function* withMemberGroupsInSteps(
  storage: StorageTransaction,
  namespace: Uuid,
  group: GroupRecord,
  wanted: readonly string[],
): Steps<GroupRecord> {
  const groupOf = (id: string) => readGroup(storage, namespace, id);
  const after = [...new Set(wanted)];
  const above = new Set(groupsAbove([group], groupOf).map(({ id }) => id));
  for (const id of after) {
    yield;
    const member = groupOf(id);
    if (member === undefined) throw invalid(`invalid group ID ${JSON.stringify(id)}`);
    if (above.has(id))
      throw invalid(
        `cycle detected for member group ID ${JSON.stringify(id)}: it contains this group`,
      );
    if (!member.parents.includes(group.id))
      putGroup(storage, namespace, { ...member, parents: [...member.parents, group.id] }, member);
  }
  for (const id of group.memberGroups) {
    yield;
    const member = after.includes(id) ? undefined : groupOf(id);
    if (member === undefined) continue;
    const parents = member.parents.filter((parent) => parent !== group.id);
    putGroup(storage, namespace, { ...member, parents }, member);
  }
  const changed = { ...group, memberGroups: after };
  const below = yield* levels(after, (id) => groupOf(id)?.memberGroups ?? []);
  const over = yield* levels(group.parents, (id) => groupOf(id)?.parents ?? []);
  if (below + over + 1 > NESTED_MAX)
    throw invalid(`groups would be nested more than ${NESTED_MAX} deep`);
  return changed;
}

export function withMemberGroups(
  ...change: Parameters<typeof withMemberGroupsInSteps>
): GroupRecord {
  return atOnce(withMemberGroupsInSteps(...change));
}

/** Number of nesting levels, counted from these groups. */
function* levels(start: readonly string[], next: (id: string) => readonly string[]): Steps<number> {
  const seen = new Set<string>();
  let count = 0;
  for (let level = start; level.length > 0; count++) {
    if (count > NESTED_MAX) break;
    for (const id of level) seen.add(id);
    if (seen.size > GROUPS_OF_ONE_MAX)
      throw invalid(`more than ${GROUPS_OF_ONE_MAX} groups would be connected`);
    const found = yield* mapInSteps(level, next);
    level = [...new Set(found.flat())];
  }
  return count;
}

function invalid(why: string): StrongroomError {
  return invalidRequest(`Cannot change the group: ${why}`);
}
