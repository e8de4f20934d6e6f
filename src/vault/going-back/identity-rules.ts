/** The rules for people, groups and second factors. Rights that were taken away stay so, and added ones go back. */
import { isDeepStrictEqual } from 'node:util';
import { dropAiAgentIndex, putAiAgent } from '../identity/ai-agents.ts';
import { dropAliasIndex, dropEntity } from '../identity/drop-entity.ts';
import { dropGroup, dropGroupAliasIndex } from '../identity/drop-group.ts';
import {
  entityIdOfAlias,
  entityIdOfName,
  putAliasIndex,
  putEntity,
  readEntity,
} from '../identity/entities.ts';
import {
  type FactorRule,
  type FactorSecret,
  readRules,
} from '../identity/factors/factor-records.ts';
import { withMemberGroups } from '../identity/group-members.ts';
import {
  groupIdOfAlias,
  groupIdOfName,
  putGroup,
  putGroupAliasIndex,
  readGroup,
  withMemberships,
} from '../identity/groups.ts';
import {
  type EntityRecord,
  type GroupAlias,
  type GroupRecord,
  identityKind,
  isBlocked,
  isOfAlias,
  type MergedEntity,
} from '../identity/identity-records.ts';
import { withOuterMembers } from '../identity/outer-members.ts';
import type {
  CarryContext,
  MountState,
  RecordPair,
  RestoreRule,
} from '../plugin/records/in-restore.ts';
import {
  copyChange,
  decodePair,
  describeChange,
  firstName,
  isDenying,
  type Label,
  namespaceOf,
} from '../plugin/records/restore-rules.ts';

type Metadata = EntityRecord['metadata'];

export const ENTITY: Label = ['entity', 'identity/entity/name/{name}'];
export const GROUP: Label = ['group', 'identity/group/name/{name}'];

export const entityRule: RestoreRule = {
  async compare(pair) {
    const [id = ''] = pair.path;
    const { target } = decodePair<EntityRecord | MergedEntity>(pair);
    if (target !== undefined && 'mergedInto' in target) return undefined;
    const source = readEntity(pair.source.storage, namespaceOf(pair.source), id);
    if (source === undefined) {
      if (target === undefined || !pair.isSourceLater) return undefined;
      return {
        ...describeChange(ENTITY, [target.name], 'deleted'),
        carry: (c) => dropEntity(c.storage, namespaceOf(c), target),
      };
    }
    // Without their entity, a person who was restricted would get a new one at their next login.
    if (target === undefined && (source.id !== id || !isRestricted(pair.source, source)))
      return undefined;
    const before = target ?? { ...source, policies: [], groups: [], aliases: [], mergedIds: [] };
    const after =
      pair.isSourceLater || target === undefined
        ? narrowedEntity(pair, source, before)
        : await narrowedRewritten(pair, source, target);
    if (isDeepStrictEqual(after, target)) return undefined;
    const event =
      after.disabled && !target?.disabled
        ? 'disabled'
        : 'restricted in its groups, policies or aliases';
    return {
      ...describeChange(ENTITY, [before.name], event),
      carry: (c) => storeEntity(c, after, target),
    };
  },
};

function isRestricted(c: MountState, entity: EntityRecord): boolean {
  const { id, agent, policies, groups } = entity;
  return (
    isBlocked(entity) ||
    agent !== undefined ||
    policies.some((policy) => isDenying(c, policy)) ||
    groups.some(({ group }) => isRestricting(c, group)) ||
    readRules(c.storage, namespaceOf(c)).some(({ entityIds }) => entityIds.includes(id))
  );
}

/** Whether the members of a group need a second factor, or `restricts` is true for it or a group above it. */
export function isRestricting(
  c: MountState,
  group: string,
  restricts = (policies: readonly string[], _id: string) =>
    policies.some((policy) => isDenying(c, policy)),
): boolean {
  const rules = readRules(c.storage, namespaceOf(c));
  const above = new Set([group]);
  for (const id of above) {
    const { policies = [], parents = [] } = readGroup(c.storage, namespaceOf(c), id) ?? {};
    if (restricts(policies, id)) return true;
    if (rules.some(({ groupIds }) => groupIds.includes(id))) return true;
    for (const parent of parents) above.add(parent);
  }
  return false;
}

/** Policies can have metadata in their paths, so a changed or removed entry stays so. */
function narrowedMetadata(source: Metadata, target: Metadata): Metadata {
  return Object.fromEntries(Object.entries(source).filter(([name]) => Object.hasOwn(target, name)));
}

/** The items that both lists have, and those of the source that restrict. */
function narrowed<Item>(
  source: readonly Item[],
  target: readonly Item[],
  restricts: (item: Item) => boolean,
  idOf: (item: Item) => unknown = (item) => item,
): Item[] {
  const inSource = new Set(source.map(idOf));
  const inTarget = new Set(target.map(idOf));
  return [
    ...target.filter((item) => inSource.has(idOf(item))),
    ...source.filter((item) => !inTarget.has(idOf(item)) && restricts(item)),
  ];
}

/** For an entity that was written after the states parted. Each membership has a record that shows its own age. */
async function narrowedRewritten(
  pair: RecordPair,
  source: EntityRecord,
  target: EntityRecord,
): Promise<EntityRecord> {
  const staying = new Set(source.groups.map(({ group }) => group));
  for (const { group } of target.groups)
    if (!(await pair.isSourceLaterAt({ kind: identityKind.member, path: [group, target.id] })))
      staying.add(group);
  const groups = target.groups.filter(({ group }) => staying.has(group));
  return { ...target, groups, disabled: source.disabled || target.disabled };
}

function narrowedEntity(
  pair: RecordPair,
  source: EntityRecord,
  target: EntityRecord,
): EntityRecord {
  const disabled = source.disabled || target.disabled;
  const aliases = narrowed(
    source.aliases,
    target.aliases,
    ({ mount, name }) =>
      isRestricted(pair.source, source) &&
      (entityIdOfAlias(pair.target.storage, namespaceOf(pair.target), mount, name) ?? target.id) ===
        target.id,
    ({ id, name }) => `${id} ${name}`,
  ).map((alias) => {
    const { customMetadata } = source.aliases.find(({ id }) => id === alias.id) ?? alias;
    return { ...alias, customMetadata: narrowedMetadata(customMetadata, alias.customMetadata) };
  });
  const groups = narrowed(
    source.groups,
    target.groups,
    ({ group }) => isRestricting(pair.source, group),
    // A membership that an auth method has reported is valid only under the group's alias of that time.
    ({ group, name }) => `${group} ${name}`,
  );
  const { agent, agentUntilMs, releasedFromMs } = source.id === target.id ? source : target;
  const { agent: _, ...rest } = target;
  return {
    ...rest,
    ...(agent && { agent }),
    ...(agentUntilMs !== undefined && { agentUntilMs, releasedFromMs }),
    disabled,
    aliases,
    metadata: narrowedMetadata(source.metadata, target.metadata),
    groups: groups.filter((group) => isOfAlias(aliases, group)),
    policies: narrowed(source.policies, target.policies, (policy) =>
      isDenying(pair.source, policy),
    ),
  };
}

function storeEntity(
  c: CarryContext,
  entity: EntityRecord,
  before: EntityRecord | undefined,
): void {
  const { storage } = c;
  const namespace = namespaceOf(c);
  const name = firstName(
    entity.name,
    (one) => (entityIdOfName(storage, namespace, one) ?? entity.id) === entity.id,
  );
  for (const alias of before?.aliases ?? [])
    if (!entity.aliases.some((one) => one.id === alias.id && one.name === alias.name))
      dropAliasIndex(storage, namespace, alias);
  for (const alias of entity.aliases) putAliasIndex(storage, namespace, alias, entity.id);
  const stored = withMemberships(
    storage,
    namespace,
    { ...entity, name, groups: before?.groups ?? [] },
    entity.groups,
  );
  if (before?.agent) dropAiAgentIndex(storage, namespace, before.agent);
  putEntity(storage, namespace, stored, before);
  if (stored.agent) putAiAgent(storage, namespace, stored, stored.agent);
}

export const groupRule: RestoreRule = {
  async compare(pair) {
    const { source, target } = decodePair<GroupRecord>(pair);
    if (!pair.isSourceLater) return undefined;
    if (source === undefined)
      return (
        target && {
          ...describeChange(GROUP, [target.name], 'deleted'),
          carry: (c) => dropGroup(c.storage, namespaceOf(c), target),
        }
      );
    const restricts = isRestricting(pair.source, source.id);
    if (target === undefined && !restricts) return undefined;
    const policies = narrowed(source.policies, target?.policies ?? [], (policy) =>
      isDenying(pair.source, policy),
    );
    const members = narrowed(source.memberGroups, target?.memberGroups ?? [], () => restricts);
    const narrowedOuter = (list: 'outerEntities' | 'outerGroups') =>
      narrowed(source[list] ?? [], target?.[list] ?? [], () => restricts);
    const outer = [narrowedOuter('outerEntities'), narrowedOuter('outerGroups')] as const;
    const metadata = narrowedMetadata(source.metadata, (target ?? source).metadata);
    const alias = await narrowedAlias(pair, source, target, restricts);
    if (
      alias === target?.alias &&
      isDeepStrictEqual(
        [policies, members, metadata],
        [target?.policies, target?.memberGroups, target?.metadata],
      ) &&
      isDeepStrictEqual(outer, [target?.outerEntities ?? [], target?.outerGroups ?? []])
    )
      return undefined;
    return {
      ...describeChange(GROUP, [source.name], 'restricted in its members or policies'),
      carry(c) {
        const namespace = namespaceOf(c);
        for (const id of members) {
          const member = readGroup(pair.source.storage, namespaceOf(pair.source), id);
          if (member && !readGroup(c.storage, namespace, id)) addEmptyGroup(c, member);
        }
        const before = target ?? addEmptyGroup(c, source);
        const { alias: previous, ...group } = withMemberGroups(
          c.storage,
          namespace,
          before,
          members,
        );
        if (previous && previous !== alias) dropGroupAliasIndex(c.storage, namespace, previous);
        if (alias && previous !== alias) takeAlias(c, alias, group.id);
        putGroup(
          c.storage,
          namespace,
          { ...withOuterMembers(group, ...outer), policies, metadata, ...(alias && { alias }) },
          before,
        );
      },
    };
  },
};

/** The alias that a group has after carrying. Without its new one, a group that restricts would apply to nobody. */
async function narrowedAlias(
  pair: RecordPair,
  { id, alias }: GroupRecord,
  target: GroupRecord | undefined,
  restricts: boolean,
): Promise<GroupAlias | undefined> {
  if (alias === undefined) return undefined;
  if (target?.alias?.name === alias.name && target.alias.mount.uuid === alias.mount.uuid)
    return target.alias;
  if (!restricts) return undefined;
  // Another group that has the name loses it in its turn, unless it was written after the states parted.
  const holder =
    groupIdOfAlias(pair.target.storage, namespaceOf(pair.target), alias.mount.uuid, alias.name) ??
    id;
  const isFree = holder === id || (await pair.isSourceLaterAt({ kind: pair.kind, path: [holder] }));
  return isFree ? alias : undefined;
}

function takeAlias(c: CarryContext, alias: GroupAlias, group: string): void {
  const namespace = namespaceOf(c);
  const id = groupIdOfAlias(c.storage, namespace, alias.mount.uuid, alias.name);
  const holder = id === undefined ? undefined : readGroup(c.storage, namespace, id);
  if (holder?.alias) {
    const { alias: lost, ...rest } = holder;
    dropGroupAliasIndex(c.storage, namespace, lost);
    putGroup(c.storage, namespace, rest, holder);
  }
  putGroupAliasIndex(c.storage, namespace, alias, group);
}

function addEmptyGroup(c: CarryContext, { alias, ...like }: GroupRecord): GroupRecord {
  const { storage } = c;
  const namespace = namespaceOf(c);
  const name = firstName(like.name, (one) => groupIdOfName(storage, namespace, one) === undefined);
  const isFree =
    alias && groupIdOfAlias(storage, namespace, alias.mount.uuid, alias.name) === undefined;
  const group = {
    ...withOuterMembers(like, [], []),
    name,
    policies: [],
    memberGroups: [],
    parents: [],
    ...(isFree && { alias }),
  };
  if (isFree) putGroupAliasIndex(storage, namespace, alias, group.id);
  putGroup(storage, namespace, group);
  return group;
}

/** The index of names moves with the entities, but it also has the counters of `aliasEpoch`, which end batch tokens. */
export const aliasEpochRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<{ readonly epoch?: number }>(pair);
    if ((source?.epoch ?? 0) <= (target?.epoch ?? 0)) return undefined;
    return copyChange(pair, ['count of removed aliases', 'identity/entity-alias/id']);
  },
};

export const factorRulesRule: RestoreRule = {
  compare(pair) {
    const { source = [], target = [] } = decodePair<readonly FactorRule[]>(pair);
    const changed = source.filter((rule) => {
      const present = target.find(({ name }) => name === rule.name);
      return present === undefined || (pair.isSourceLater && !isDeepStrictEqual(present, rule));
    });
    if (changed.length === 0) return undefined;
    const names = changed.map(({ name }) => name);
    const others = target.filter(({ name }) => !names.includes(name));
    return {
      what: `MFA enforcement ${names.join(' and ')}, changed`,
      policyPath: 'identity/mfa/login-enforcement',
      carry: (c) => c.write(pair.kind, pair.path, [...others, ...changed]),
    };
  },
};

export const factorSecretRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<FactorSecret>(pair);
    const label: Label = ['second factor of the entity', 'identity/entity/id/{name}'];
    const isSameKey = source !== undefined && source.key === target?.key;
    if (isSameKey ? source.lastStep <= target.lastStep : !pair.isSourceLater) return undefined;
    return {
      ...copyChange(pair, label),
      ...describeChange(label, pair.path.slice(1), isSameKey ? 'used' : 'changed'),
    };
  },
};
