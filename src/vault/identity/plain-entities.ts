/**
 * An entity is plain if a login has created it, and nobody has configured it since. Only plain entities can be tidied,
 * because `restore auth` can bring back a purged method, and a person who is disabled or needs a second factor must then
 * not get a new entity.
 */
import type { Uuid } from '../../barrier/index.ts';
import { decodeRecord } from '../records/record-areas.ts';
import type { StorageView } from '../storage/storage.ts';
import { generatedName } from './entities.ts';
import { readRules } from './factors/factor-records.ts';
import { readGroup } from './groups.ts';
import { type EntityRecord, identityArea, identityKind } from './identity-records.ts';
import { directGroups } from './known-identity.ts';

/** Limit on the entities that one transaction looks at. */
export const ENTITIES_AT_ONCE_MAX = 100;

/** Returns the test for plain entities. It is valid for this view or transaction. */
export async function plainEntityTest(
  storage: StorageView,
  namespace: Uuid,
): Promise<(entity: EntityRecord) => boolean> {
  const named = new Set(readRules(storage, namespace).flatMap(({ entityIds }) => entityIds));
  for await (const { value } of storage.walk(identityArea(namespace, identityKind.assignment), []))
    for (const id of decodeRecord<{ readonly entityIds?: string[] }>(value).entityIds ?? [])
      named.add(id);
  const methods: string[] = [];
  for await (const { path } of storage.walk(identityArea(namespace, identityKind.factorMethod), []))
    methods.push(...path);
  const secrets = identityArea(namespace, identityKind.factorSecret);
  return (entity) =>
    isAsLoginMadeIt(entity) &&
    !named.has(entity.id) &&
    !methods.some((method) => storage.has(secrets, [method, entity.id])) &&
    directGroups(entity, (id) => readGroup(storage, namespace, id)).length === 0;
}

/** Earlier releases don't set `isManaged`, so everything else must be as a first login leaves it, too. */
export function isAsLoginMadeIt(entity: EntityRecord): boolean {
  const { id, name, aliases, policies, metadata, mergedIds, createdAtMs } = entity;
  const [alias, second] = aliases;
  const hasOnlyItsLogin =
    alias?.createdAtMs === createdAtMs &&
    second === undefined &&
    Object.keys(alias.customMetadata).length === 0;
  return (
    hasOnlyItsLogin &&
    name === generatedName(id) &&
    policies.length + mergedIds.length + Object.keys(metadata).length === 0 &&
    !(entity.isManaged || entity.isImported || entity.disabled) &&
    (entity.agent ?? entity.agentUntilMs) === undefined
  );
}
