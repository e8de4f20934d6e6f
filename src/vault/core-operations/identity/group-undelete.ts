import { inSlices, mapInSteps, type Payload, type Steps } from '../../../lib/index.ts';
import { readEntity } from '../../identity/entities.ts';
import { readRules } from '../../identity/factors/factor-records.ts';
import { MEMBERS_MAX } from '../../identity/group-members.ts';
import { groupIdOfName, readGroup } from '../../identity/groups.ts';
import { identityArea, identityKind } from '../../identity/identity-records.ts';
import type { ReadContext, WriteContext } from '../../plugin/operations/contexts.ts';
import { text } from '../../plugin/operations/path-template.ts';
import { requesterOf } from '../../plugin/operations/requester.ts';
import type { EndedTie, Setting } from '../../plugin/settings/setting.ts';
import { storedPolicies } from '../../records/policy-record.ts';
import { invalid } from './identity-settings.ts';
import { splitMembers } from './split-members.ts';

/** A group returns with its id if it can, because policies, assignments and MFA rules may name that. */
export const groupUndelete: NonNullable<Setting['undelete']> = {
  save({ storage, namespace: { uuid } }, { name }) {
    const id = groupIdOfName(storage, uuid, text(name));
    const group = id === undefined ? undefined : readGroup(storage, uuid, id);
    const { parents, alias } = group ?? {};
    return { id, parents, alias: alias?.name, mountAccessor: alias?.mount.accessor };
  },
  async adapt(c, values) {
    const { storage } = c;
    const { uuid } = c.namespace;
    const entities = textsIn(values['memberEntityIds']);
    const groups = textsIn(values['memberGroupIds']);
    // Offboarding could not take a person out of a group that was deleted at the time.
    const memberEntityIds = await returningMembers(c, 'entity', entities, (id) => {
      const entity = readEntity(storage, uuid, id);
      return entity?.id === id && !entity.disabled;
    });
    const memberGroupIds = await returningMembers(
      c,
      'group',
      groups,
      (id) => readGroup(storage, uuid, id) !== undefined,
    );
    const leftOut =
      entities.length + groups.length - memberEntityIds.length - memberGroupIds.length;
    const warnings = [];
    if (!hasKnownMembers(values))
      warnings.push(
        'It has a new id, so update the policies, assignments and MFA rules that name the old one',
      );
    if (leftOut > 0)
      warnings.push(`Members that are deleted, merged or disabled were left out: ${leftOut}`);
    return { values: { memberEntityIds, memberGroupIds }, warnings };
  },
  async ended(c, { id: oldId, parents, alias, mountAccessor }) {
    const memberships = textsIn(parents).map(membershipOf);
    if (alias === undefined) return memberships;
    const lost = `Its alias "${text(alias)}" must be created again`;
    // Only an external group has an alias, and it gets a new id. Rules that name the old id would not restrict its members.
    const naming = await restrictionsNaming(c, text(oldId));
    if (naming !== undefined)
      return [
        ...memberships,
        { lost: `${lost}, after the ${naming} that name ${text(oldId)} have its new id` },
      ];
    const login: EndedTie = {
      lost,
      needsOthers: true,
      restore: (send, { id }) =>
        send('identity.putGroupAlias', { mountAccessor, name: alias, canonicalId: id, cas: 0 }),
    };
    return [...memberships, login];
  },
};

/** The members that belong to a namespace above, or that pass the test. */
async function returningMembers(
  c: Pick<ReadContext, 'storage' | 'namespace'>,
  kind: 'entity' | 'group',
  ids: readonly string[],
  mayReturn: (id: string) => boolean,
): Promise<readonly string[]> {
  const requester = requesterOf(c);
  const outer = new Set((await inSlices(splitMembers(c, kind, ids), requester)).outer);
  const returns = await inSlices(
    mapInSteps(ids, (id) => outer.has(id) || mayReturn(id)),
    requester,
  );
  return ids.filter((_, at) => returns[at]);
}

async function restrictionsNaming(
  { storage, namespace: { uuid } }: Pick<ReadContext, 'storage' | 'namespace'>,
  id: string,
): Promise<string | undefined> {
  if (readRules(storage, uuid).some(({ groupIds }) => groupIds.includes(id))) return 'MFA rules';
  for await (const [policy] of storedPolicies.walk(storage, uuid))
    if (policy.text.includes(`identity.groups.ids.${id}`)) return 'policies';
  return undefined;
}

function membershipOf(id: string): EndedTie {
  return {
    lost: `It is no longer a member of the group ${id}`,
    async restore(send, member) {
      const { name } = await send('identity.getGroup', { id });
      // The version is read before the members, so that check-and-set covers them.
      const path = `identity/group/name/${text(name)}`;
      const { version: cas } = await send('config.history', { path });
      const { memberGroupIds } = await send('identity.getGroup', { id });
      const items = [...textsIn(memberGroupIds), member['id']];
      await send('identity.putGroupByName', { name, memberGroupIds: { items }, cas });
    },
  };
}

/**
 * The id with which a deleted group returns. Its former members' records still name that id, so they are indexed again.
 * The write then removes those who don't return.
 */
export function* reclaimedId({
  storage,
  namespace: { uuid },
  undeleted,
}: WriteContext): Steps<string | undefined> {
  if (undeleted === undefined || !hasKnownMembers(undeleted)) return undefined;
  const id = text(undeleted['id']);
  if (readGroup(storage, uuid, id) !== undefined)
    throw invalid('the group exists under another name');
  for (const former of textsIn(undeleted['memberEntityIds'])) {
    yield;
    const entity = readEntity(storage, uuid, former);
    if (entity?.groups.some(({ group }) => group === id))
      storage.put(identityArea(uuid, identityKind.member), [id, entity.id], new Uint8Array(0));
  }
  return id;
}

function hasKnownMembers({ type, memberEntityIds }: Payload): boolean {
  return (
    type === 'internal' && Array.isArray(memberEntityIds) && memberEntityIds.length <= MEMBERS_MAX
  );
}

function textsIn(list: unknown): readonly string[] {
  return Array.isArray(list) ? list.map(text) : [];
}
