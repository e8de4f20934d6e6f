import { hex, invalidRequest } from '../../../lib/index.ts';
import {
  CallerRights,
  folderSegments,
  type MountRef,
  mountAt,
  type NamespaceRef,
  type ReadContext,
  type StorageView,
  type VaultCore,
} from '../../../vault/index.ts';
import { namespaceInside, requireHere, requireUnlocked } from '../../../vault/namespaces/index.ts';
import { relativePath } from '../../../vault/records/index.ts';

export const pathField = {
  type: 'string',
  max: 2048,
  sensitive: true,
  about: "A namespace, mount or folder below the request's namespace; empty: that namespace",
} as const;

/** What an export contains: a namespace with those inside it, a mount, or a folder of secrets. */
export interface ExportScope {
  readonly namespace: NamespaceRef;
  readonly mount?: MountRef;
  readonly folder: readonly string[];
}

export type Asking = Pick<ReadContext, 'caller' | 'namespace' | 'wrapMs' | 'secrets'>;

/** Splits a path into the innermost namespace that exists, and the rest. */
export function innermost({ namespaces }: VaultCore, from: NamespaceRef, path: string) {
  let namespace = from;
  const rest = [...folderSegments(path, 'path')];
  for (; rest[0] !== undefined; rest.shift()) {
    const inner = namespaceInside(namespaces, namespace, rest[0]);
    if (inner === undefined) break;
    namespace = inner;
  }
  return { namespace, rest };
}

/**
 * Finds what a path names. A caller who may not list it doesn't learn whether it exists.
 * @throws StrongroomError `auth.permission-denied`, `request.invalid`, `namespace.moved`
 */
export function scopeOf(
  core: VaultCore,
  c: Asking & { readonly storage: StorageView },
  path: string,
): ExportScope {
  const { namespace, rest } = innermost(core, c.namespace, path);
  const rights = new CallerRights({ caller: c.caller, wrapMs: c.wrapMs, namespace });
  const found = rest.length === 0 ? undefined : mountAt(c.storage, namespace.uuid, rest.join('/'));
  const isKv = found?.mount.type === 'kv' || found?.mount.type === 'kv1';
  const folder = folderSegments(found?.path ?? '', 'path');
  if (isKv) c.secrets.require({ ...found, namespace }, { as: 'list' });
  else rights.demand('sys/mounts', 'read');
  requireUnlocked(namespace);
  if (rest.length === 0) return { namespace, folder };
  if (found === undefined) {
    requireHere(core.namespaces.find(`${namespace.path}/${rest[0]}`), 'read');
    throw invalidRequest('Cannot export the path: there is no namespace or mount there');
  }
  if (folder.length > 0 && !isKv)
    throw invalidRequest('Cannot export a part of this mount: only KV mounts have folders');
  return { namespace, mount: found.mount, folder };
}

/** Whether a scope contains a whole mount. The scope's `mount` is "" for a namespace. */
export function containsMount(
  scope: ReturnType<typeof identifyScope>,
  namespace: NamespaceRef,
  mount: MountRef,
): boolean {
  const below = relativePath({ ...namespace, path: scope.namespace }, namespace);
  if (scope.mount === '') return below !== undefined;
  return below === '' && scope.mountId === hex(mount.uuid) && scope.folder === '';
}

export function describeScope({ namespace, mount, folder }: ExportScope) {
  return { namespace: namespace.path, mount: mount?.path ?? '', folder: folder.join('/') };
}

/** A scope as a consent stores it. */
export function identifyScope(scope: ExportScope) {
  return { ...describeScope(scope), mountId: scope.mount ? hex(scope.mount.uuid) : '' };
}

export const scopeFields = {
  namespace: { type: 'string', about: 'The namespace, from the root' },
  mount: { type: 'string', about: 'The mount; empty: the whole namespace and those inside it' },
  folder: { type: 'string', sensitive: true, about: 'The folder; empty: the whole mount' },
} as const;
