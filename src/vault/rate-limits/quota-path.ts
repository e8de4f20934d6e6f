import { invalidRequest, StrongroomError } from '../../lib/index.ts';
import { isReserved } from '../policy/is-reserved.ts';
import { type MountRecord, storedMounts } from '../records/mount-record.ts';
import type { NamespaceRecord } from '../records/namespace-record.ts';
import type { LeaseQuota } from '../records/quota-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import { NAMESPACE_DEPTH_MAX } from '../storage/paths.ts';
import type { StorageView } from '../storage/storage.ts';

/**
 * Returns the path of a quota as it is stored: the path of a namespace or a mount ends with "/", as in policies.
 * @throws StrongroomError `request.invalid` if there is nothing at this path.
 */
export function resolveQuotaPath(
  storage: StorageView,
  requested: string,
): Pick<LeaseQuota, 'path' | 'namespace' | 'mount'> {
  const bare = requested.replace(/^\//, '').replace(/\/$/, '');
  if (bare === '') return { path: '', namespace: '' };
  if (/(?:^|\/)(?:\.{0,2})(?:\/|$)/.test(bare)) throw refused(requested);
  const segments = bare.split('/');
  const { depth, uuid } = namespaceOf(storage, segments);
  const namespace = segments.slice(0, depth).join('/');
  const below = segments.slice(depth);
  if (below.length === 0) return { path: `${bare}/`, namespace };
  const { length, mount } = mountOf(storage, uuid, below);
  if (length === 0) throw refused(requested);
  const path = below.length === length ? `${bare}/` : bare;
  if (mount === undefined) return { path, namespace };
  const mountPath = `${segments.slice(0, depth + length).join('/')}/`;
  return { path, namespace, mount: { uuid: mount.uuid, path: mountPath } };
}

/** Returns the deepest namespace on a path. */
function namespaceOf(storage: StorageView, segments: readonly string[]) {
  const area = systemArea(ROOT_NAMESPACE, systemKind.namespace);
  let found = { depth: 0, uuid: ROOT_NAMESPACE };
  for (let depth = 1; depth <= Math.min(segments.length, NAMESPACE_DEPTH_MAX); depth++) {
    const bytes = storage.get(area, segments.slice(0, depth));
    if (bytes === undefined) break;
    const { uuid } = decodeRecord<NamespaceRecord>(bytes);
    found = { depth, uuid: new Uint8Array(Buffer.from(uuid, 'hex')) };
  }
  return found;
}

/** Returns how many segments the mount on a path has, 0 for none; and for an engine, its record. */
function mountOf(
  storage: StorageView,
  namespace: Uint8Array,
  path: readonly string[],
): { readonly length: number; readonly mount?: MountRecord } {
  const [first = '', second] = path;
  // In quotas, the vault's own paths count as mounts, and so does each method below `auth/`.
  if (first === 'auth' && second === 'token') return { length: 2 };
  if (first !== 'auth' && isReserved(first)) return { length: 1 };
  const area = systemArea(namespace, systemKind.mount);
  for (let length = 1; length <= path.length; length++) {
    const bytes = storage.get(area, path.slice(0, length));
    if (bytes === undefined) continue;
    // Tokens are stored by the path that issued them, not under their auth method.
    return first === 'auth' ? { length } : { length, mount: storedMounts.decode(bytes) };
  }
  return { length: 0 };
}

function refused(path: string): StrongroomError {
  return invalidRequest(
    `Invalid quota: invalid mount path ${JSON.stringify(path)}, there is neither a mount nor a namespace`,
  );
}
