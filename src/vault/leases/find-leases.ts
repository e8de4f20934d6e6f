import type { Uuid } from '../../barrier/index.ts';
import { StrongroomError } from '../../lib/index.ts';
import { leftMounts } from '../mounts/left-mounts.ts';
import { authMountPath } from '../plugin/operations/path-template.ts';
import { type LeaseRecord, mountedKind } from '../records/lease-record.ts';
import { type MountRef, mountRef, storedMounts } from '../records/mount-record.ts';
import { systemArea, systemKind } from '../records/record-areas.ts';
import { DAMAGED } from '../storage/damaged.ts';
import { folderSegments, pathSegments } from '../storage/paths.ts';
import type { RecordArea, StorageView } from '../storage/storage.ts';
import { readSoundToken } from '../tokens/damaged-token.ts';
import type { TokenLocation } from '../tokens/token-store.ts';
import { type LeaseLocation, readSoundLease } from './lease-store.ts';

const AUTH = authMountPath('');

/** The meaning of a lease id: the lease of an engine, or a token, because tokens are listed among the leases. */
export type FoundLease =
  | { readonly kind: 'lease'; readonly at: MountedLease; readonly record: LeaseRecord }
  /** A lease whose record can't be read. */
  | { readonly kind: 'lost'; readonly at: MountedLease }
  | { readonly kind: 'token'; readonly location: TokenLocation };

export interface MountedLease extends LeaseLocation {
  readonly mount: MountRef;
}

/** A range of lease paths that are stored in one area. */
export interface LeaseRange {
  readonly area: RecordArea;
  readonly folder: readonly string[];
  /** The engine's mount; undefined for tokens. */
  readonly mount: MountRef | undefined;
  /** The mount was removed, but some of its leases couldn't end yet. */
  readonly isLeft?: true;
  /** Only tokens that were issued to this login name. They are stored among the others of their auth method. */
  readonly loginName?: string;
}

/** Finds a lease by id, in the caller's namespace only. @throws StrongroomError `request.invalid`, `lease.not-found` */
export async function findLease(
  storage: StorageView,
  namespace: Uuid,
  id: string,
): Promise<FoundLease> {
  const path = pathSegments(id, 'leaseId');
  const last = path.at(-1) ?? '';
  for (const { area, folder, mount } of await rangesOf(storage, namespace, path)) {
    if (mount !== undefined) {
      const at = { mount, path: folder };
      const found = foundAt(storage, at);
      if (found !== undefined) return found;
    } else if (folder.length > 0 && hasToken(storage, area, folder)) {
      return { kind: 'token', location: { namespace, hash: last.slice(1) } };
    }
  }
  const moved = await findMoved(storage, namespace, path);
  if (moved === undefined) throw leaseNotFound();
  return moved;
}

/** A token is stored below `login`, but is also listed below `login/NAME`. */
function hasToken(storage: StorageView, area: RecordArea, path: readonly string[]): boolean {
  if (storage.has(area, path)) return true;
  const [step, name = ''] = path.slice(-3);
  if (step !== 'login' || !storage.has(area, path.toSpliced(-2, 1))) return false;
  return isOfLogin(storage, area.namespace, path, name);
}

/** Finds a lease by the path that its engine had before it was moved, because clients still use that path. */
async function findMoved(
  storage: StorageView,
  namespace: Uuid,
  path: readonly string[],
): Promise<FoundLease | undefined> {
  for await (const [mount, segments] of storedMounts.walk(storage, namespace)) {
    const previous = mount.movedFrom?.split('/') ?? [];
    if (previous.length === 0 || !previous.every((part, at) => path[at] === part)) continue;
    const at = {
      mount: mountRef(namespace, segments.join('/'), mount),
      path: path.slice(previous.length),
    };
    const found = foundAt(storage, at);
    if (found !== undefined) return found;
  }
  return undefined;
}

function foundAt(storage: StorageView, at: MountedLease): FoundLease | undefined {
  const record = at.path.length === 0 ? undefined : readSoundLease(storage, at);
  if (record === undefined) return undefined;
  return record === DAMAGED ? { kind: 'lost', at } : { kind: 'lease', at, record };
}

/** The ranges of all paths with this prefix, which matches whole segments. @throws StrongroomError `request.invalid` */
export async function rangesBelow(
  storage: StorageView,
  namespace: Uuid,
  prefix: string,
): Promise<readonly LeaseRange[]> {
  return await rangesOf(storage, namespace, folderSegments(prefix, 'prefix'));
}

async function rangesOf(
  storage: StorageView,
  namespace: Uuid,
  path: readonly string[],
): Promise<readonly LeaseRange[]> {
  const found: LeaseRange[] = [];
  for await (const { path: at, value } of storage.walk(
    systemArea(namespace, systemKind.mount),
    [],
  )) {
    const isAround = at.every((part, index) => path[index] === part);
    const isWithin = path.every((part, index) => at[index] === part);
    const name = at.join('/');
    if (name.startsWith(AUTH)) {
      const [step, loginName, ...more] = isAround ? path.slice(at.length) : [];
      if (step !== 'login' || loginName === undefined || more.length > 0) continue;
      const area = systemArea(namespace, systemKind.tokenAtPath);
      found.push({ area, folder: path.slice(0, -1), mount: undefined, loginName });
    }
    if ((!isAround && !isWithin) || name.startsWith(AUTH)) continue;
    const mount = mountRef(namespace, name, storedMounts.decode(value));
    const folder = isAround ? path.slice(at.length) : [];
    found.push({ area: mount.area(mountedKind.lease), folder, mount });
  }
  for await (const { mount } of leftMounts(storage, namespace)) {
    const at = mount.path.split('/');
    const isAround = at.every((part, index) => path[index] === part);
    if (!isAround && !path.every((part, index) => at[index] === part)) continue;
    const folder = isAround ? path.slice(at.length) : [];
    found.push({ area: mount.area(mountedKind.lease), folder, mount, isLeft: true });
  }
  if (path.length === 0 || `${path[0]}/` === AUTH)
    found.push({
      area: systemArea(namespace, systemKind.tokenAtPath),
      folder: path,
      mount: undefined,
    });
  return found;
}

/** Whether a token was issued to someone with this login name. */
export function isOfLogin(
  storage: StorageView,
  namespace: Uuid,
  path: readonly string[],
  name: string,
): boolean {
  const record = readSoundToken(storage, { namespace, hash: path.at(-1)?.slice(1) ?? '' });
  if (record === undefined || record === DAMAGED) return false;
  if (record.loginName !== undefined) return record.loginName === name;
  // Older tokens contain only the name as it was typed.
  return record.meta['username']?.toLowerCase() === name.toLowerCase();
}

export function leaseNotFound(): StrongroomError {
  return new StrongroomError(
    'lease.not-found',
    'invalid lease: it was not found in the namespace, or it has expired or was revoked',
  );
}
