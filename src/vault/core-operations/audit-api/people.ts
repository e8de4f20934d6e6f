import type { Uuid } from '../../../barrier/index.ts';
import { fromHex, hasCode } from '../../../lib/index.ts';
import { entityIdOfAlias, entityIdOfName, readEntity } from '../../identity/entities.ts';
import { identityArea, identityKind } from '../../identity/identity-records.ts';
import { namespacesWithin } from '../../namespaces/namespaces-within.ts';
import type { NamespaceRecord, NamespaceRef } from '../../records/namespace-record.ts';
import {
  decodeRecord,
  ROOT_NAMESPACE,
  systemArea,
  systemKind,
} from '../../records/record-areas.ts';
import type { StorageView } from '../../storage/storage.ts';
import { givenName, nameBehindChild, withoutMethod } from '../../tokens/known-name.ts';

/** Maximum number of auth methods in one namespace that are searched for a name. */
const METHODS_MAX = 1_000;

/**
 * Returns the ids of all entities with this name or login name, in any namespace or only within a tenant, and of the
 * entities that were merged into them. The audit log identifies people by these ids.
 */
export async function entitiesCalled(
  storage: StorageView,
  name: string,
  tenant?: NamespaceRef,
): Promise<readonly string[]> {
  const found = new Set<string>();
  for (const namespace of await namespacesIn(storage, tenant)) {
    for (const id of await calledIn(storage, namespace, name)) found.add(id);
  }
  return [...found];
}

/** The name of the person behind a record, as they know it. */
export function nameInRecord(
  storage: StorageView,
  {
    displayName = '',
    record = '',
  }: { readonly displayName?: string | undefined; readonly record?: string | undefined },
): string {
  const parsed = (record === '' ? {} : JSON.parse(record)) as {
    readonly auth?: { readonly entityId?: string; readonly namespace?: string };
    readonly response?: { readonly entityId?: string };
    readonly namespace?: string;
  };
  // A login has no caller yet. Its response names the person.
  const login = { entityId: parsed.response?.entityId || undefined, namespace: parsed.namespace };
  const { entityId, namespace = '' } = parsed.auth ?? login;
  const uuid = entityId === undefined ? undefined : uuidOf(storage, namespace);
  const entity = uuid && readEntity(storage, uuid, entityId ?? '');
  const aliases =
    entity?.aliases.map((alias) => ({ ...alias, accessor: alias.mount.accessor })) ?? [];
  return (
    givenName(entity) ??
    nameBehindChild(displayName, entity && { ...entity, aliases }) ??
    (withoutMethod(displayName) || (aliases[0]?.name ?? ''))
  );
}

/** The id of the namespace at a path; undefined if it was deleted. */
function uuidOf(storage: StorageView, path: string): Uuid | undefined {
  if (path === '') return ROOT_NAMESPACE;
  const bytes = storage.get(systemArea(ROOT_NAMESPACE, systemKind.namespace), path.split('/'));
  const { uuid, deleting } =
    bytes === undefined ? {} : decodeRecord<Partial<NamespaceRecord>>(bytes);
  return uuid === undefined || deleting === true ? undefined : fromHex(uuid);
}

async function namespacesIn(
  storage: StorageView,
  tenant: NamespaceRef | undefined,
): Promise<readonly Uuid[]> {
  const found: Uuid[] = [];
  if (tenant !== undefined) {
    for await (const { uuid } of namespacesWithin(storage, tenant)) found.push(uuid);
    return found;
  }
  found.push(ROOT_NAMESPACE);
  const ids = systemArea(ROOT_NAMESPACE, systemKind.namespaceId);
  for await (const { path } of storage.walk(ids, [])) found.push(fromHex(path[0] ?? ''));
  return found;
}

async function calledIn(
  storage: StorageView,
  namespace: Uuid,
  name: string,
): Promise<readonly string[]> {
  try {
    const area = identityArea(namespace, identityKind.aliasName);
    const { names } = await storage.list(area, [], { limit: METHODS_MAX });
    // Some auth methods store names in lower case, however they were typed.
    const spellings = [...new Set([name, name.toLowerCase()])];
    const ids = [
      entityIdOfName(storage, namespace, name),
      ...names.flatMap((mount) =>
        // The type `jwt` also finds e-mail addresses in another case, but only where logins ignore it.
        spellings.map((spelling) =>
          entityIdOfAlias(
            storage,
            namespace,
            { uuid: mount.replace(/\/$/, ''), type: 'jwt' },
            spelling,
          ),
        ),
      ),
    ];
    return ids.flatMap((id) => {
      const entity = id === undefined ? undefined : readEntity(storage, namespace, id);
      return entity === undefined ? [] : [entity.id, ...entity.mergedIds];
    });
  } catch (error) {
    // The namespace is being deleted.
    if (hasCode(error, 'barrier.no-namespace-key')) return [];
    throw error;
  }
}
