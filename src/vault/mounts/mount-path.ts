import { isSealWrapped, type Uuid } from '../../barrier/index.ts';
import { fromHex, StrongroomError } from '../../lib/index.ts';
import { authMountPath } from '../plugin/operations/path-template.ts';
import { accessorOf, type MountRecord, storedMounts } from '../records/mount-record.ts';
import { pathSegments } from '../storage/paths.ts';
import type { StorageView } from '../storage/storage.ts';
import { ownMounts } from './own-mounts.ts';

/** The two kinds of mounts: engines, and auth methods, whose paths begin with `auth/`. */
export type Mountable = 'secrets' | 'auth';

/** The policy paths for managing mounts. As in Vault, the right to mount engines excludes auth methods. */
export const policyPaths = { secrets: 'sys/mounts', auth: 'sys/auth' } as const;

const AUTH = authMountPath('');

/** The path of a mount, as stored and as used in policies. */
export function mountPath(kind: Mountable, requested: string): string {
  return kind === 'auth' ? authMountPath(requested) : requested;
}

export function kindOfPath(path: string): Mountable {
  return path.startsWith(AUTH) ? 'auth' : 'secrets';
}

/**
 * Finds the mount that a request names. `sys/mounts/auth/NAME` is the auth method with that name, because clients read
 * and change it there, and policies that allow this without `sudo` use that path.
 */
export function namedMount(
  base: Mountable,
  requested: string,
): { readonly kind: Mountable; readonly path: string } {
  return base === 'secrets' && kindOfPath(requested) === 'auth'
    ? { kind: 'auth', path: requested.slice(AUTH.length) }
    : { kind: base, path: requested };
}

export function readMount(
  storage: StorageView,
  namespace: Uuid,
  kind: Mountable,
  requested: string,
): MountRecord {
  const path = mountPath(kind, requested);
  const segments = pathSegments(path, 'path');
  const record = kindOfPath(path) === kind && storedMounts.read(storage, namespace, segments);
  if (record) return record;
  throw new StrongroomError('mount.not-found', 'Nothing is mounted at this path');
}

/** All mounts of a namespace, as they are shown to clients. */
export async function describedMounts(storage: StorageView, namespace: Uuid) {
  const found: Record<Mountable, ReturnType<typeof describedMount>[]> = { secrets: [], auth: [] };
  for await (const [record, path] of storedMounts.walk(storage, namespace)) {
    const at = path.join('/');
    const kind = kindOfPath(at);
    const relative = kind === 'auth' ? at.slice(AUTH.length) : at;
    found[kind].push(describedMount(kind, relative, record));
  }
  // Built-in mounts are listed only once someone has changed their settings.
  for (const { kind, ...own } of describedOwnMounts(storage, namespace))
    if (own.isSet) found[kind].push(own.mount);
  for (const mounts of Object.values(found)) mounts.sort((a, b) => (a.path < b.path ? -1 : 1));
  return found;
}

export function describedOwnMounts(storage: StorageView, namespace: Uuid) {
  return ownMounts(storage, namespace).map(([path, record]) => {
    const kind = kindOfPath(path);
    const relative = kind === 'auth' ? path.slice(AUTH.length) : path;
    return {
      kind,
      isSet: record.tuning !== undefined,
      mount: describedMount(kind, relative, record),
    };
  });
}

export function describedMount(kind: Mountable, at: string, record: MountRecord) {
  const { uuid, type, description, options, tuning = {}, plugin, typeAlias, inertFlags } = record;
  const { lists, ...settings } = tuning;
  return {
    id: uuid,
    path: at,
    type,
    description,
    options,
    // The id of a built-in mount is its type.
    accessor: uuid === type ? `${type}_own` : accessorOf(mountPath(kind, at), record),
    sealWrap: uuid !== type && isSealWrapped(fromHex(uuid)),
    ...(plugin && { pluginName: plugin.name, pluginVersion: plugin.version }),
    ...(typeAlias !== undefined && { typeAlias }),
    ...(inertFlags && { inertFlags }),
    ...settings,
    ...lists,
  };
}
