import type { Uuid } from '../../barrier/index.ts';
import { invalidRequest, StrongroomError } from '../../lib/index.ts';
import { encodeRecord } from '../records/record-areas.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { dropAliasIndex, dropEntity } from './drop-entity.ts';
import { putAliasIndex, putEntity } from './entities.ts';
import { withMemberships } from './groups.ts';
import {
  type AliasRecord,
  type EntityRecord,
  identityArea,
  identityKind,
  isOfAlias,
  isStoppedAgent,
  type MergedEntity,
} from './identity-records.ts';

const MERGED_MAX = 1000;

interface Merge {
  readonly into: EntityRecord;
  readonly others: readonly EntityRecord[];
  /** The aliases to retain where two entities each have one at the same auth method. */
  readonly keptAliasIds: readonly string[];
}

/**
 * Merges several entities into one. Their ids, tokens, aliases, groups and policies then belong to the remaining
 * entity. All policies come along, because one that only allows can still hide a wider rule.
 * @throws StrongroomError `request.invalid` if two of them have aliases at one auth method and the request doesn't say
 *   which one to retain, if only some of them are disabled, or if an agent would lose its registration.
 */
export function mergeEntities(
  storage: StorageTransaction,
  namespace: Uuid,
  merge: Merge,
  nowMs: number,
): EntityRecord {
  const { into, others } = merge;
  if (others.some(({ disabled }) => disabled !== into.disabled))
    throw refused(
      'one is disabled and another is not, so a merge would restore or remove access; disable or enable all of them first',
    );
  if (others.some((other) => isStoppedAgent(other) !== isStoppedAgent(into)))
    throw refused('one is a stopped AI agent and another is not; release it first');
  const agent = others.find((candidate) => candidate.agent !== undefined)?.agent;
  if (agent !== undefined)
    throw refused(
      `its ceiling would no longer limit the AI agent "${agent.displayName}"; delete its registration and release it first, or merge the others into it`,
    );
  const gone = goneAliases(merge);
  for (const alias of gone) dropAliasIndex(storage, namespace, alias);
  const staying = (aliases: readonly AliasRecord[]) =>
    aliases.filter((alias) => !gone.includes(alias));
  const groupsOf = ({ aliases, groups }: EntityRecord) =>
    groups.filter((group) => isOfAlias(staying(aliases), group));
  const agentUntilMs = Math.max(...[into, ...others].map((entity) => entity.agentUntilMs ?? 0));
  const releasedFromMs = isStoppedAgent(into) ? undefined : agentUntilMs;
  let merged: EntityRecord = {
    ...withMemberships(storage, namespace, into, groupsOf(into)),
    ...(agentUntilMs === 0 ? {} : { agentUntilMs, releasedFromMs }),
    policies: [...new Set([into, ...others].flatMap(({ policies }) => policies))].sort(),
    aliases: staying(into.aliases),
  };
  for (const other of others) {
    dropEntity(storage, namespace, other);
    const previous = [other.id, ...other.mergedIds];
    const here: MergedEntity = { mergedInto: into.id };
    for (const id of previous)
      storage.put(identityArea(namespace, identityKind.entity), [id], encodeRecord(here));
    const moved = staying(other.aliases).map((alias) => ({
      ...alias,
      mergedFrom: [...(alias.mergedFrom ?? []), other.id],
      updatedAtMs: nowMs,
    }));
    for (const alias of moved) putAliasIndex(storage, namespace, alias, into.id);
    const joined = groupsOf(other).filter(
      ({ group }) => !merged.groups.some((membership) => membership.group === group),
    );
    merged = {
      ...withMemberships(storage, namespace, merged, [...merged.groups, ...joined]),
      aliases: [...merged.aliases, ...moved],
      mergedIds: [...merged.mergedIds, ...previous],
    };
  }
  if (merged.mergedIds.length > MERGED_MAX)
    throw refused(`over ${MERGED_MAX} entities would be merged into one`);
  putEntity(storage, namespace, { ...merged, updatedAtMs: nowMs }, into);
  return merged;
}

/** For each two aliases at one auth method, the one to delete. @throws StrongroomError `request.invalid` */
function goneAliases({ into, others, keptAliasIds }: Merge): readonly AliasRecord[] {
  const holders = new Map<string, { readonly entity: EntityRecord; readonly alias: AliasRecord }>();
  const gone: AliasRecord[] = [];
  for (const entity of [into, ...others]) {
    for (const alias of entity.aliases) {
      const { uuid, accessor } = alias.mount;
      const before = holders.get(uuid);
      if (before === undefined) {
        holders.set(uuid, { entity, alias });
        continue;
      }
      const [left, ...more] = [before.alias, alias].filter(({ id }) => !keptAliasIds.includes(id));
      if (left === undefined || more.length > 0 || others.length > 1)
        throw refused(
          `both have an alias for the mount accessor ${accessor}; merge one at a time, and say in conflicting_alias_ids_to_keep which stays, ${before.alias.id} of ${before.entity.id} or ${alias.id} of ${entity.id}`,
        );
      gone.push(left);
    }
  }
  return gone;
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Cannot merge the entities: ${why}`);
}
