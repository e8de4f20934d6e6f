import { fromHex, hasCode, hex } from '../../lib/index.ts';
import type { LeaseDeferral } from '../../replication/regions/index.ts';
import { type LeaseRecord, mountedKind } from '../records/lease-record.ts';
import type { MountRef } from '../records/mount-record.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type {
  ListedPage,
  RecordArea,
  StorageTransaction,
  StorageView,
} from '../storage/storage.ts';
import { noteLost } from './lost-leases.ts';

/** The folder of a token's cubbyhole. It can't collide with leases, because their random parts are longer. */
export const CUBBYHOLE = 'cubbyhole';

/** The location of a lease. It is in the engine's mount, so that a slow engine doesn't delay others. */
export interface LeaseLocation {
  readonly mount: Pick<MountRef, 'area' | 'path' | 'uuid'>;
  readonly path: readonly string[];
}

/** An entry under a token, which refers to one of its leases. */
interface LeaseOfToken {
  readonly namespace: string;
  readonly mount: string;
  readonly path: readonly string[];
}

export function idOf({ mount, path }: LeaseLocation): string {
  return `${mount.path}/${path.join('/')}`;
}

export function readLease(storage: StorageView, at: LeaseLocation): LeaseRecord | undefined {
  const bytes = storage.get(at.mount.area(mountedKind.lease), at.path);
  return bytes === undefined ? undefined : decodeRecord<LeaseRecord>(bytes);
}

/** Reads a lease without throwing if it is damaged, for callers that continue with other leases. */
export function readSoundLease(
  storage: StorageView,
  at: LeaseLocation,
): LeaseRecord | typeof DAMAGED | undefined {
  return unlessDamaged(() => readLease(storage, at));
}

/** Finds a lease by its id, which begins with the path that the mount had when the lease was issued. */
export function leaseWithin(
  storage: StorageView,
  mount: MountRef,
  id: string,
): { readonly path: readonly string[]; readonly record: LeaseRecord | typeof DAMAGED } | undefined {
  const parts = id.split('/');
  const here = mount.path.split('/').length;
  const lengths = [here, ...parts.keys()].filter((length) => length > 0);
  for (const length of lengths) {
    const path = parts.slice(length);
    const record = path.length === 0 ? undefined : readSoundLease(storage, { mount, path });
    if (record !== undefined) return { path, record };
  }
  return undefined;
}

/** Writes a lease. @param dueAtMs when it must be ended, or the next attempt is due. */
export function putLease(
  storage: StorageTransaction,
  at: LeaseLocation,
  record: LeaseRecord,
  dueAtMs: number,
): void {
  putAt(storage, at.mount.area(mountedKind.lease), at.path, record, dueAtMs);
}

function putAt(
  storage: StorageTransaction,
  area: RecordArea,
  path: readonly string[],
  record: LeaseRecord,
  dueAtMs: number,
): void {
  storage.put(area, path, encodeRecord(record), { expiresAtMs: Math.max(1, dueAtMs) });
}

/** Makes a lease due immediately. If it waits for its server, it ends when the server is back. */
export function markEnding(
  storage: StorageTransaction,
  at: LeaseLocation,
  record: LeaseRecord,
): void {
  if (record.waitsFor === undefined) putLease(storage, at, { ...record, state: 'ending' }, 1);
}

/** Adds a lease to the token that it ends with. */
export function enterUnderToken(
  storage: StorageTransaction,
  { mount, path }: LeaseLocation,
  token: NonNullable<LeaseRecord['token']>,
): void {
  const entry: LeaseOfToken = {
    namespace: hex(mount.area(mountedKind.lease).namespace),
    mount: hex(mount.uuid),
    path,
  };
  storage.put(areaOfToken(token.namespace), entryOf(token, path), encodeRecord(entry));
}

/** Deletes all records of a lease that has ended. */
export function dropLease(
  storage: StorageTransaction,
  { mount, path }: LeaseLocation,
  { token, failures = 0, waitsFor }: LeaseRecord,
): void {
  storage.delete(mount.area(mountedKind.lease), path);
  if (waitsFor !== undefined)
    storage.delete(mount.area(mountedKind.waitingLease), [waitsFor, ...path]);
  if (failures > 0) storage.delete(mount.area(mountedKind.stuckLease), path);
  if (token !== undefined) storage.delete(areaOfToken(token.namespace), entryOf(token, path));
}

/** Ends up to `limit` leases and cubbyhole entries of an ended token. @returns how many were found. */
export async function endLeasesOf(
  storage: StorageTransaction,
  token: { readonly namespace: Uint8Array; readonly hash: string },
  limit: number,
): Promise<number> {
  const held = systemArea(token.namespace, systemKind.ofToken);
  const { names } = await storage.list(held, [token.hash], { limit });
  let found = 0;
  for (const name of names) {
    if (name === `${CUBBYHOLE}/`) {
      found += await emptyCubbyhole(storage, held, token.hash, limit);
      continue;
    }
    found++;
    endEntry(storage, held, [token.hash, name]);
  }
  return found;
}

/**
 * Lets a page of an expired token's leases expire with it. Those that may wait for their region stay entered under the
 * token, so that revoking it still finds them. All others end, like the cubbyhole.
 * @returns the next page, if there is one.
 */
export async function expireLeasesOf(
  storage: StorageTransaction,
  token: { readonly namespace: Uint8Array; readonly hash: string; readonly expiresAtMs: number },
  page: ListedPage,
  deferral: Pick<LeaseDeferral, 'covers'>,
): Promise<ListedPage | undefined> {
  const held = systemArea(token.namespace, systemKind.ofToken);
  const { names, more } = await storage.list(held, [token.hash], page);
  for (const name of names) {
    if (name === `${CUBBYHOLE}/`) {
      if ((await emptyCubbyhole(storage, held, token.hash, page.limit)) === page.limit) return page;
      continue;
    }
    const lease = leaseOfEntry(storage, held, [token.hash, name]);
    const stored = lease?.stored;
    if (
      lease === undefined ||
      stored === undefined ||
      stored === DAMAGED ||
      !deferral.covers({ uuid: lease.area.mount }, stored)
    )
      endEntry(storage, held, [token.hash, name]);
    else if (stored.endsAtMs > token.expiresAtMs)
      putAt(storage, lease.area, lease.path, { ...stored, endsAtMs: token.expiresAtMs }, 1);
  }
  return more ? { ...page, after: names.at(-1) ?? '' } : undefined;
}

/** Deletes an entry under a token, and ends its lease. */
function endEntry(storage: StorageTransaction, held: RecordArea, entry: readonly string[]): void {
  const lease = leaseOfEntry(storage, held, entry);
  storage.delete(held, entry);
  if (lease === undefined) return;
  const { area, path, stored } = lease;
  if (stored === DAMAGED) noteLost(storage, area, path);
  else if (stored !== undefined && stored.waitsFor === undefined)
    putAt(storage, area, path, { ...stored, state: 'ending' }, 1);
}

function leaseOfEntry(storage: StorageView, held: RecordArea, entry: readonly string[]) {
  const bytes = storage.get(held, entry);
  if (bytes === undefined) return undefined;
  const { namespace, mount, path } = decodeRecord<LeaseOfToken>(bytes);
  const area = { namespace: fromHex(namespace), mount: fromHex(mount), kind: mountedKind.lease };
  return { area, path, stored: unlessDamaged(() => readIfKeyed(storage, area, path)) } as const;
}

/** Deletes a cubbyhole's records one by one, because deleting a range would clear the caches of all nodes. */
async function emptyCubbyhole(
  storage: StorageTransaction,
  held: RecordArea,
  hash: string,
  limit: number,
): Promise<number> {
  let found = 0;
  for await (const { path } of storage.walk(held, [hash, CUBBYHOLE])) {
    storage.delete(held, path);
    if (++found === limit) break;
  }
  return found;
}

/** Reads a lease; undefined if its namespace was deleted, which ends or moves all of its leases first. */
function readIfKeyed(
  storage: StorageView,
  area: RecordArea,
  path: readonly string[],
): LeaseRecord | undefined {
  try {
    const bytes = storage.get(area, path);
    return bytes === undefined ? undefined : decodeRecord<LeaseRecord>(bytes);
  } catch (error) {
    if (hasCode(error, 'barrier.no-namespace-key')) return undefined;
    throw error;
  }
}

function areaOfToken(namespace: string): RecordArea {
  return systemArea(fromHex(namespace), systemKind.ofToken);
}

/** The path of a lease's entry under its token, from the random last part of the lease's own path. */
function entryOf({ hash }: { readonly hash: string }, path: readonly string[]): readonly string[] {
  return [hash, path.at(-1) ?? ''];
}
