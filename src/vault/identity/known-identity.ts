import { ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import type { KnownAiAgent, KnownGroup, KnownIdentity } from '../records/known-identity.ts';
import { ceilingOf } from './ai-agents.ts';
import {
  type AiAgentRecord,
  type EntityRecord,
  type GroupRecord,
  isOfAlias,
  type Membership,
} from './identity-records.ts';
import { groupAliasKey } from './names.ts';

/** Limit on the groups of one entity, including indirect ones. */
export const GROUPS_OF_ONE_MAX = 2048;

/** Combines an entity with its groups. Each group counts once, even if the entity belongs to it in several ways. */
export function identityOf(
  entity: EntityRecord,
  groupOf: (id: string) => GroupRecord | undefined,
): KnownIdentity {
  const groups = groupsAbove(directGroups(entity, groupOf), groupOf);
  return {
    id: entity.id,
    name: entity.name,
    mergedIds: entity.mergedIds,
    metadata: entity.metadata,
    aliases: entity.aliases.map(({ id, name, mount, metadata, customMetadata }) => ({
      id,
      name,
      accessor: mount.accessor,
      metadata,
      customMetadata,
    })),
    groups: groups.map(knownGroup),
    policies: policiesOf([entity, ...groups]),
    ...(entity.agent === undefined ? {} : { agent: knownAiAgent(entity.agent) }),
    ...(entity.agentUntilMs === undefined ? {} : { agentUntilMs: entity.agentUntilMs }),
  };
}

/**
 * Who somebody from a namespace above is for the policies of this one. Only their id counts, because their names and
 * metadata could equal those of this namespace's own people, and are not the tenant's to know.
 */
export function guestIdentityOf(id: string, groups: readonly GroupRecord[]): KnownIdentity {
  const unknown = { name: '', mergedIds: [], metadata: {}, aliases: [] };
  return { id, ...unknown, groups: groups.map(knownGroup), policies: policiesOf(groups) };
}

function knownGroup({ id, name, metadata }: GroupRecord): KnownGroup {
  return { id, name, metadata };
}

function policiesOf(holders: readonly (EntityRecord | GroupRecord)[]): readonly string[] {
  const policies = new Set(holders.flatMap((holder) => holder.policies.map(folded)));
  // `root` is rejected wherever policies are written. This is a second safeguard.
  policies.delete(ROOT_POLICY_NAME);
  return [...policies].sort();
}

/**
 * Describes an agent and its ceiling. Without policies of its own, the ceiling has only the default ones, which an
 * agent that acts for nobody can't use.
 */
function knownAiAgent(agent: AiAgentRecord): KnownAiAgent {
  return {
    id: agent.id,
    displayName: agent.displayName,
    ceiling: ceilingOf(agent),
    isAlwaysLimited: agent.ceilingPolicies.length > 0,
    needsDetails: !agent.optionalAuthorizationDetails,
  };
}

/** The groups to which an entity belongs directly. */
export function directGroups(
  { aliases, groups }: EntityRecord,
  groupOf: (id: string) => GroupRecord | undefined,
): readonly GroupRecord[] {
  return groups.flatMap((member) => {
    const group = isOfAlias(aliases, member) ? groupOf(member.group) : undefined;
    return group !== undefined && isMember(group, member) ? [group] : [];
  });
}

/** A membership reported by an auth method is valid while the group still has the alias that was reported. */
function isMember({ alias }: GroupRecord, { mount, name }: Membership): boolean {
  if (mount === undefined) return true;
  return alias !== undefined && alias.mount.uuid === mount && groupAliasKey(alias.name) === name;
}

/** These groups and all groups to which they belong. Some of those may have been deleted. */
export function groupsAbove(
  groups: readonly GroupRecord[],
  groupOf: (id: string) => GroupRecord | undefined,
): readonly GroupRecord[] {
  const found = new Map<string, GroupRecord>();
  const waiting = [...groups];
  for (let group = waiting.pop(); group !== undefined; group = waiting.pop()) {
    if (found.has(group.id) || found.size >= GROUPS_OF_ONE_MAX) continue;
    found.set(group.id, group);
    for (const id of group.parents) {
      const parent = found.has(id) ? undefined : groupOf(id);
      if (parent !== undefined) waiting.push(parent);
    }
  }
  return [...found.values()];
}

function folded(policy: string): string {
  return policy.trim().toLowerCase();
}
