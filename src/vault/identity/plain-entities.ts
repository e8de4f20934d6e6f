/**
 * An entity is plain if a login has created it, and nobody has configured it since. Only plain entities lose their alias
 * with its auth method, and only they can be tidied. Others keep their aliases, because `restore auth` can bring back a
 * purged method, and a person who is disabled or needs a second factor must then not get a new entity.
 */
import type { Uuid } from '../../barrier/index.ts';
import { decodeRecord } from '../records/record-areas.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { dropAliasIndex } from './drop-entity.ts';
import { generatedName, putEntity, readEntity } from './entities.ts';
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

/**
 * Removes some aliases of an auth method that is gone for good.
 * @param mount its id, hex. @returns the `after` of the next call; undefined at the end.
 */
export async function dropAliasesAt(
  storage: StorageTransaction,
  { namespace, mount, nowMs }: { namespace: Uuid; mount: string; nowMs: number },
  after: readonly string[] | undefined,
): Promise<readonly string[] | undefined> {
  const isPlain = await plainEntityTest(storage, namespace);
  const names = identityArea(namespace, identityKind.aliasName);
  let count = 0;
  for await (const { path, value } of storage.walk(names, [mount], after)) {
    const entity = readEntity(storage, namespace, decodeRecord<{ readonly id: string }>(value).id);
    const [alias] = entity?.aliases ?? [];
    if (entity !== undefined && alias?.mount.uuid === mount && isPlain(entity)) {
      dropAliasIndex(storage, namespace, alias);
      putEntity(storage, namespace, { ...entity, aliases: [], loginGoneAtMs: nowMs }, entity);
    }
    if (++count === ENTITIES_AT_ONCE_MAX) return path;
  }
  return undefined;
}

/** Earlier releases don't set `isManaged`, so everything else must be as a first login leaves it, too. */
function isAsLoginMadeIt(entity: EntityRecord): boolean {
  const { id, name, aliases, policies, metadata, mergedIds, createdAtMs } = entity;
  const [alias, second] = aliases;
  const hasOnlyItsLogin =
    alias === undefined
      ? entity.loginGoneAtMs !== undefined
      : second === undefined &&
        alias.createdAtMs === createdAtMs &&
        Object.keys(alias.customMetadata).length === 0;
  return (
    hasOnlyItsLogin &&
    name === generatedName(id) &&
    policies.length + mergedIds.length + Object.keys(metadata).length === 0 &&
    !(entity.isManaged || entity.isImported || entity.disabled) &&
    (entity.agent ?? entity.agentUntilMs) === undefined
  );
}
