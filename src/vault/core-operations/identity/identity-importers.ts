/**
 * Stores the entities and groups of another vault with their ids, because tokens, policies and applications know them.
 * A newer snapshot may give a name or an alias to somebody else, so an item takes it from its previous holder.
 */
import { atOnce, fromHex, invalidRequest } from '../../../lib/index.ts';
import { dropAliasIndex, dropEntity } from '../../identity/drop-entity.ts';
import { dropGroup, dropGroupAliasIndex } from '../../identity/drop-group.ts';
import {
  entityIdOfAlias,
  entityIdOfAliasId,
  entityIdOfName,
  putAliasIndex,
  putEntity,
  readEntity,
} from '../../identity/entities.ts';
import { withMemberGroups } from '../../identity/group-members.ts';
import {
  groupIdOfAlias,
  groupIdOfName,
  putGroup,
  putGroupAliasIndex,
  readGroup,
  withMemberships,
} from '../../identity/groups.ts';
import {
  type AliasMount,
  type AliasRecord,
  type EntityRecord,
  type GroupAlias,
  type GroupRecord,
  identityArea,
  identityKind,
  type Membership,
  TOKEN_MOUNT,
} from '../../identity/identity-records.ts';
import { groupAliasKey } from '../../identity/names.ts';
import { requireOuterCapacity, withOuterMembers } from '../../identity/outer-members.ts';
import type { ImportContext, Importer } from '../../plugin/hooks/importer.ts';
import { isCreationNoted } from '../../records/hold.ts';
import { encodeRecord } from '../../records/record-areas.ts';
import { checkIdentityName, policiesOf } from './identity-settings.ts';
import { aliasName, mountOfAccessor } from './mount-of-accessor.ts';
import { splitMembers } from './split-members.ts';

/** An alias that names its auth method by its accessor; "" for tokens that are created for an entity. */
type Sent<Alias> = Omit<Alias, 'mount'> & { readonly accessor: string };

type ImportedEntity = Omit<EntityRecord, 'id' | 'aliases' | 'groups'> & {
  readonly aliases: readonly Sent<AliasRecord>[];
};

type ImportedGroup = Omit<GroupRecord, 'id' | 'alias' | 'memberGroups' | 'parents'> & {
  readonly alias?: Sent<GroupAlias>;
};

const entity: Importer<ImportedEntity> = {
  exists: ({ storage, namespace }, id) => readEntity(storage, namespace.uuid, id) !== undefined,
  tiesOf: (c, { aliases }) => methodsOf(c, aliases),
  async isIncomplete(c, id, { aliases }) {
    const here = entityAt(c, id);
    return here !== undefined && (await lacksAlias(c, here.aliases, aliases));
  },
  async put(c, id, sent) {
    const { storage } = c;
    const { uuid } = c.namespace;
    const settings = {
      name: checkIdentityName(sent.name),
      policies: policiesOf(sent.policies) ?? [],
    };
    const aliases: AliasRecord[] = [];
    for (const alias of sent.aliases) aliases.push(await located(c, alias));
    const holder = entityAt(c, entityIdOfName(storage, uuid, settings.name));
    if (holder !== undefined && holder.id !== id)
      putEntity(storage, uuid, { ...requireImported(holder, 'entity'), name: holder.id }, holder);
    for (const merged of sent.mergedIds) {
      await entity.remove(c, merged);
      const area = identityArea(uuid, identityKind.entity);
      storage.put(area, [merged], encodeRecord({ mergedInto: id }));
    }
    for (const alias of aliases) takeAlias(c, id, alias);
    const before = entityAt(c, id);
    for (const alias of before?.aliases ?? []) dropAliasIndex(storage, uuid, alias);
    for (const alias of aliases) putAliasIndex(storage, uuid, alias, id);
    const record = { groups: [], ...before, ...sent, ...settings, id, aliases, isImported: true };
    putEntity(storage, uuid, record, before);
  },
  remove(c, id) {
    const found = entityAt(c, id);
    if (found !== undefined) dropEntity(c.storage, c.namespace.uuid, found);
  },
};

const group: Importer<ImportedGroup> = {
  exists: (c, id) => groupAt(c, id) !== undefined,
  tiesOf: (c, { alias }) => methodsOf(c, alias ? [alias] : []),
  async isIncomplete(c, id, { alias }) {
    const here = alias && groupAt(c, id);
    if (alias === undefined || here === undefined) return false;
    return await lacksAlias(c, here.alias === undefined ? [] : [here.alias], [alias]);
  },
  async put(c, id, { alias: sentAlias, ...sent }) {
    const { storage } = c;
    const { uuid } = c.namespace;
    const settings = {
      name: checkIdentityName(sent.name),
      policies: policiesOf(sent.policies) ?? [],
    };
    const alias = sentAlias && (await located(c, sentAlias));
    const holder = groupAt(c, groupIdOfName(storage, uuid, settings.name));
    if (holder !== undefined && holder.id !== id)
      putGroup(storage, uuid, { ...requireImported(holder, 'group'), name: holder.id }, holder);
    dropAliasOf(c, id);
    if (alias !== undefined) {
      dropAliasOf(c, groupIdOfAlias(storage, uuid, alias.mount.uuid, alias.name));
      putGroupAliasIndex(storage, uuid, alias, id);
    }
    const before = groupAt(c, id);
    const links = { memberGroups: before?.memberGroups ?? [], parents: before?.parents ?? [] };
    const record = {
      ...sent,
      ...settings,
      ...links,
      ...(alias && { alias }),
      id,
      isImported: true,
    };
    putGroup(
      storage,
      uuid,
      withOuterMembers(record, before?.outerEntities, before?.outerGroups),
      before,
    );
  },
  async remove(c, id) {
    const found = groupAt(c, id);
    if (found !== undefined) await dropGroup(c.storage, c.namespace.uuid, found);
  },
};

/** The entities in groups, named "GROUP/ENTITY". */
const member: Importer<object> = {
  put(c, name) {
    const [groupId = '', entityId = ''] = name.split('/');
    const [to, who] = [groupAt(c, groupId), entityAt(c, entityId)];
    if (to?.type === 'internal' && atOnce(splitMembers(c, 'entity', [entityId])).outer.length > 0)
      return setOuterMember(c, to, 'outerEntities', entityId, true);
    if (to === undefined || who === undefined)
      throw invalidRequest(
        'the group was not imported into this namespace, or the entity into neither it nor one above',
      );
    setMembership(c, who, groupId, membershipOf(to, who));
  },
  remove(c, name) {
    const [groupId = '', entityId = ''] = name.split('/');
    const from = groupAt(c, groupId);
    if (from?.outerEntities !== undefined)
      setOuterMember(c, from, 'outerEntities', entityId, false);
    const who = entityAt(c, entityId);
    if (who !== undefined) setMembership(c, who, groupId, undefined);
  },
};

/** The groups in groups, named "PARENT/MEMBER". */
const memberGroup: Importer<object> = {
  put(c, name) {
    const [parentId, id = ''] = name.split('/');
    const parent = groupAt(c, parentId);
    if (parent === undefined)
      throw invalidRequest('the group was not imported into this namespace');
    if (atOnce(splitMembers(c, 'group', [id])).outer.length > 0)
      setOuterMember(c, parent, 'outerGroups', id, true);
    else setMemberGroups(c, parent, [...parent.memberGroups, id]);
  },
  remove(c, name) {
    const [parentId, id = ''] = name.split('/');
    const parent = groupAt(c, parentId);
    if (parent?.outerGroups?.includes(id))
      return setOuterMember(c, parent, 'outerGroups', id, false);
    const others = parent?.memberGroups.filter((other) => other !== id) ?? [];
    if (parent !== undefined) setMemberGroups(c, parent, others);
  },
};

export const identityImporters = { entity, group, member, memberGroup };

/** The entity with this id, but not the one that it was merged into. */
function entityAt({ storage, namespace }: ImportContext, id: string | undefined) {
  const found = id === undefined ? undefined : readEntity(storage, namespace.uuid, id);
  return found?.id === id ? found : undefined;
}

function groupAt({ storage, namespace }: ImportContext, id: string | undefined) {
  return id === undefined ? undefined : readGroup(storage, namespace.uuid, id);
}

function requireImported<Holder extends EntityRecord | GroupRecord>(holder: Holder, what: string) {
  if (holder.isImported === true) return holder;
  throw invalidRequest(`the ${what} ${holder.id} has this name here: rename it, and import again`);
}

/** The auth methods that a transaction has looked up, because each lookup reads all mounts. */
const mounts = new WeakMap<object, Map<string, AliasMount>>();

async function located<Alias extends { readonly name: string; readonly accessor: string }>(
  c: ImportContext,
  { accessor, ...alias }: Alias,
) {
  const { storage, namespace } = c;
  const known = mounts.get(storage) ?? new Map([['', TOKEN_MOUNT]]);
  const mount = known.get(accessor) ?? (await mountOfAccessor(storage, namespace, accessor));
  mounts.set(storage, known.set(accessor, mount));
  return { ...alias, name: aliasName(c, mount, alias.name), mount };
}

/** Leaves out the methods that an earlier release has imported, because its notes name none. */
async function methodsOf(c: ImportContext, sent: readonly Sent<GroupAlias>[]): Promise<string> {
  const ids: string[] = [];
  for (const alias of sent) {
    const { mount } = await located(c, alias);
    if (mount.uuid === TOKEN_MOUNT.uuid) continue;
    if (isCreationNoted(c.storage, { namespace: c.namespace.uuid, mount: fromHex(mount.uuid) }))
      ids.push(mount.uuid);
  }
  return ids.join();
}

/** An auth method that was disabled here and imported again has its accessor as before, but none of its aliases. */
async function lacksAlias(
  c: ImportContext,
  here: readonly GroupAlias[],
  sent: readonly Sent<GroupAlias>[],
): Promise<boolean> {
  for (const alias of sent) {
    const { id, mount } = await located(c, alias);
    if (!here.some((one) => one.id === id && one.mount.uuid === mount.uuid)) return true;
  }
  return false;
}

/** Takes an alias from other entities, such as the one that a login has created during a rehearsal. */
function takeAlias(c: ImportContext, taker: string, { id, mount, name }: AliasRecord): void {
  const { storage } = c;
  const { uuid } = c.namespace;
  const holders = [
    entityIdOfAliasId(storage, uuid, id),
    entityIdOfAlias(storage, uuid, mount, name),
  ];
  for (const holderId of holders) {
    const holder = holderId === taker ? undefined : entityAt(c, holderId);
    const taken = holder?.aliases.find(
      (one) => one.id === id || (one.mount.uuid === mount.uuid && one.name === name),
    );
    if (holder === undefined || taken === undefined) continue;
    dropAliasIndex(storage, uuid, taken);
    const aliases = holder.aliases.filter((one) => one !== taken);
    putEntity(storage, uuid, { ...holder, aliases }, holder);
  }
}

function dropAliasOf(c: ImportContext, groupId: string | undefined): void {
  const found = groupAt(c, groupId);
  if (found?.alias === undefined) return;
  const { alias, ...others } = found;
  dropGroupAliasIndex(c.storage, c.namespace.uuid, alias);
  putGroup(c.storage, c.namespace.uuid, others, found);
}

/** The membership in an external group is tied to the entity's alias, so that the next login can end it. */
function membershipOf({ id, type, alias }: GroupRecord, who: EntityRecord): Membership {
  if (type === 'internal') return { group: id };
  const own = who.aliases.find(({ mount }) => mount.uuid === alias?.mount.uuid);
  if (alias === undefined || own === undefined)
    throw invalidRequest('the group is external, and the entity has no alias at its auth method');
  return { group: id, mount: alias.mount.uuid, name: groupAliasKey(alias.name), alias: own.id };
}

function setMembership(
  { storage, namespace }: ImportContext,
  who: EntityRecord,
  groupId: string,
  membership: Membership | undefined,
): void {
  const groups = who.groups.filter((one) => one.group !== groupId).concat(membership ?? []);
  putEntity(storage, namespace.uuid, withMemberships(storage, namespace.uuid, who, groups), who);
}

function setMemberGroups(c: ImportContext, parent: GroupRecord, ids: readonly string[]): void {
  const { storage, namespace } = c;
  putGroup(storage, namespace.uuid, withMemberGroups(storage, namespace.uuid, parent, ids), parent);
}

function setOuterMember(
  { storage, namespace }: ImportContext,
  before: GroupRecord,
  list: 'outerEntities' | 'outerGroups',
  id: string,
  isMember: boolean,
): void {
  const others = (before[list] ?? []).filter((other) => other !== id);
  const record = withOuterMembers({ ...before, [list]: isMember ? [...others, id] : others });
  requireOuterCapacity(storage, namespace.uuid, record, before);
  putGroup(storage, namespace.uuid, record, before);
}
