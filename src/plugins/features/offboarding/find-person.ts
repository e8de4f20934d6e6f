import type { Uuid } from '../../../barrier/index.ts';
import { equalBytes } from '../../../lib/index.ts';
import {
  type EntityRecord,
  entityIdOfAlias,
  entityIdOfName,
  readEntity,
  TOKEN_MOUNT,
} from '../../../vault/identity/index.ts';
import { type NamespaceRef, pluginError, waitingItems } from '../../../vault/index.ts';
import { deletedNamespacesIn, namespacesWithin } from '../../../vault/namespaces/index.ts';
import { storedMounts } from '../../../vault/records/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';

const NAMESPACES_MAX = 100;

/**
 * Finds a person by the name or id of their entity, or by the name that they log in with.
 * @throws StrongroomError `leaver.not-found`, also if several people match.
 */
export async function findPerson(
  storage: StorageView,
  namespace: Uuid,
  name: string,
): Promise<EntityRecord> {
  const known = readEntity(storage, namespace, name);
  if (known !== undefined) return known;
  // One person's name may be another person's login.
  const named = entityIdOfName(storage, namespace, name);
  const ids = [
    ...(named === undefined ? [] : [named]),
    ...(await loginsAs(storage, namespace, [name])),
  ];
  if (ids.length === 0)
    ids.push(...(await loginsAs(storage, namespace, [name], deletedAuthMounts)));
  const found = new Map<string, EntityRecord>();
  for (const id of ids) {
    const entity = readEntity(storage, namespace, id);
    if (entity !== undefined) found.set(entity.id, entity);
  }
  const [person, another] = [...found.values()];
  if (person === undefined)
    throw pluginError(
      'leaver.not-found',
      'Cannot find the user: use the name or id of the entity, or a login name',
    );
  if (another !== undefined)
    throw pluginError(
      'leaver.not-found',
      `The name matches several users; specify the id of one: ${[...found.values()].map(({ id, name: called }) => `${id} (${called})`).join(', ')}`,
    );
  return person;
}

/**
 * Returns the namespaces inside this one where someone logs in with a name of this person. Each namespace has its own
 * people, so an administrator has to judge whether it is the same person. Those whom an undelete would let in are warnings.
 */
export async function namesakesWithin(
  storage: StorageView,
  outer: NamespaceRef,
  { id: own, aliases }: EntityRecord,
): Promise<Record<'namesakes' | 'warnings', readonly string[]>> {
  const names = [...new Set(aliases.map(({ name }) => name))];
  const isIn = async ({ uuid }: NamespaceRef, mountsIn = authMounts) =>
    (await loginsAs(storage, uuid, names, mountsIn)).some(
      (id) =>
        (id !== own || !equalBytes(uuid, outer.uuid)) &&
        readEntity(storage, uuid, id)?.disabled === false,
    );
  const namesakes: string[] = [];
  const waiting: string[] = [];
  for await (const namespace of namespacesWithin(storage, outer)) {
    const { path } = namespace;
    if (namesakes.length === NAMESPACES_MAX) break;
    if (path !== outer.path && (await isIn(namespace))) namesakes.push(path);
    if (await isIn(namespace, deletedAuthMounts))
      waiting.push(`a deleted auth method of the namespace "${path || 'root'}"`);
    for await (const deleted of deletedNamespacesIn(storage, namespace))
      if ((await isIn(deleted)) || (await isIn(deleted, deletedAuthMounts)))
        waiting.push(`the deleted namespace "${deleted.path}"`);
  }
  const warning = (place: string) =>
    `Somebody has the same login name in ${place}. If you undelete it, offboard them there too`;
  return { namesakes, warnings: waiting.slice(0, NAMESPACES_MAX).map(warning) };
}

/** Returns the ids of all entities that log in with one of these names, at any auth method. */
async function loginsAs(
  storage: StorageView,
  namespace: Uuid,
  names: readonly string[],
  mountsIn = authMounts,
): Promise<readonly string[]> {
  const mounts = await mountsIn(storage, namespace);
  return names
    .flatMap((name) => mounts.map((mount) => entityIdOfAlias(storage, namespace, mount, name)))
    .filter((id) => id !== undefined);
}

async function authMounts(storage: StorageView, namespace: Uuid) {
  const found = [{ uuid: TOKEN_MOUNT.uuid, type: TOKEN_MOUNT.type }];
  for await (const [{ uuid, type }, path] of storedMounts.walk(storage, namespace)) {
    if (path[0] !== 'auth') continue;
    found.push({ uuid, type });
  }
  return found;
}

async function deletedAuthMounts(storage: StorageView, namespace: Uuid) {
  const found = [];
  for await (const { path, mount } of waitingItems(storage, namespace, 'mount'))
    if (path.startsWith('auth/')) found.push({ uuid: mount.uuid, type: mount.type });
  return found;
}
