import { fromHex, hex, invalidRequest, randomLetters, StrongroomError } from '../../lib/index.ts';
import { notMounted } from '../mounts/mount-table.ts';
import { lifeTimes } from '../mounts/tuning.ts';
import { notFound as namespaceNotFound } from '../namespaces/namespace-registry.ts';
import type { IssuedLease, LeaseGrant } from '../plugin/hooks/lease-kind.ts';
import type { ProcedureContext } from '../plugin/operations/contexts.ts';
import type { Caller } from '../records/caller.ts';
import type { LeaseRecord } from '../records/lease-record.ts';
import { type MountRef, storedMounts } from '../records/mount-record.ts';
import type { NamespaceRecord } from '../records/namespace-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemArea, systemKind } from '../records/record-areas.ts';
import { DAMAGED } from '../storage/damaged.ts';
import { pathSegments } from '../storage/paths.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { permissionDenied } from '../tokens/authenticator.ts';
import { cutWarning } from '../tokens/new-token.ts';
import { readToken } from '../tokens/token-store.ts';
import {
  enterUnderToken,
  idOf,
  type LeaseLocation,
  leaseWithin,
  markEnding,
  putLease,
  readLease,
} from './lease-store.ts';

/** A lease that isn't complete this long after its time limit is revoked. */
const GRACE_MS = 35_000;
/** The default time limit for creating the leased resource. Callers wait 30 s by default, so they get the error. */
const MAKE_MS = 25_000;
const LETTERS_IN_ID = 24;
/** The end of the year 9999, the latest time that every time format can express. */
const NEVER_MS = 253_402_300_799_000;

/**
 * Issues something for a limited time. The lease is stored before `make` creates anything, so that nothing remains
 * after a crash. It becomes valid together with the stored response, which a retry receives again.
 * @param make creates it outside the vault, and returns the response's fields apart from the lease.
 * @throws StrongroomError `request.invalid` if this is the token's last use, and anything that `make` throws.
 */
export async function issueLease<Made extends object>(
  c: ProcedureContext,
  grant: LeaseGrant,
  make: (lease: IssuedLease, signal: AbortSignal) => Promise<Made>,
): Promise<
  Made & {
    readonly leaseId: string;
    readonly leaseTtlMs: number;
    readonly leaseRenewable: boolean;
    readonly leaseLookupFree: boolean;
    readonly warnings: readonly string[];
  }
> {
  const { mount, random } = c;
  const path = [...pathSegments(grant.path, 'path'), randomLetters(random, LETTERS_IN_ID)];
  const at = { mount, path };
  const { makeMs = MAKE_MS } = grant;
  const record = decideLease(c, grant);
  const issued = {
    id: idOf(at),
    data: grant.data,
    endsAtMs: record.endsAtMs,
    deferralMsMax: c.leaseDeferralMsMax(mount),
  };
  await c.transact((storage) => {
    requireServed(storage, c);
    requireAlive(storage, c);
    putLease(storage, at, record, c.nowMs + makeMs + GRACE_MS);
    if (record.token !== undefined) enterUnderToken(storage, at, record.token);
    grant.noted?.(storage, issued);
  });
  try {
    const created = await make(issued, AbortSignal.timeout(makeMs));
    const response = {
      ...created,
      leaseId: issued.id,
      leaseTtlMs: record.ttlMs,
      leaseRenewable: record.renewable,
      leaseLookupFree: c.caller.record.usesLeft === 0,
      warnings: [
        ...('warnings' in created ? (created.warnings as readonly string[]) : []),
        ...cutWarnings(grant.ttlMs, record.ttlMs),
      ],
    };
    const forRetry = grant.isLong === true ? undefined : { answer: () => response };
    await c.transact((storage) => goLive(storage, at, c), forRetry);
    return response;
  } catch (error) {
    await revokeIssued(c, at, record);
    throw error;
  }
}

/**
 * Like `issueLease`, for something that exists already, because its name wasn't known before. A crash before this call
 * leaves it without a lease.
 * @param undo removes it if no lease could be stored. Its errors are only logged.
 */
export async function leaseCreated<Made extends object>(
  c: ProcedureContext,
  grant: LeaseGrant,
  created: Made,
  undo: () => Promise<unknown>,
): ReturnType<typeof issueLease<Made>> {
  let isStored = false;
  try {
    return await issueLease(c, grant, () => {
      isStored = true;
      return Promise.resolve(created);
    });
  } catch (error) {
    const warn = () =>
      c.log.warn({ mount: c.mount.path }, 'Credentials got no lease, and could not be revoked');
    if (!isStored) await undo().catch(warn);
    throw error;
  }
}

/** When a lease would end if it were issued now. @throws StrongroomError `request.invalid` if none can be. */
export function plannedEndMs(c: ProcedureContext, grant: LeaseGrant): number {
  return decideLease(c, grant).endsAtMs;
}

/**
 * Like `issueLease`, for something that belongs to the engine and not to a caller, such as the account of a role. Its
 * lease ends with the mount, or when the engine calls `endOwnLease`.
 * @param onLive runs in the transaction that makes the lease valid, so its writes are stored exactly if the lease is.
 */
export async function holdLease<Made>(
  c: ProcedureContext,
  grant: Pick<LeaseGrant, 'kind' | 'path' | 'data' | 'makeMs' | 'noted'>,
  make: (signal: AbortSignal) => Promise<Made>,
  onLive: (storage: StorageTransaction, created: Made, leaseId: string) => void,
): Promise<void> {
  const { mount, random, nowMs } = c;
  const path = [...pathSegments(grant.path, 'path'), randomLetters(random, LETTERS_IN_ID)];
  const at = { mount, path };
  const { makeMs = MAKE_MS } = grant;
  const record: LeaseRecord = {
    kind: grant.kind,
    data: grant.data,
    state: 'making',
    issuedAtMs: nowMs,
    endsAtMs: NEVER_MS,
    ttlMs: NEVER_MS - nowMs,
    maxTtlMs: NEVER_MS - nowMs,
    renewable: false,
    renewedAtMs: 0,
    networks: mount.egress.networks,
  };
  await c.transact((storage) => {
    requireServed(storage, c);
    putLease(storage, at, record, nowMs + makeMs + GRACE_MS);
    grant.noted?.(storage, { id: idOf(at), data: grant.data, endsAtMs: NEVER_MS });
  });
  try {
    const found = await make(AbortSignal.timeout(makeMs));
    await c.transact((storage) => {
      goLive(storage, at, c);
      onLive(storage, found, idOf(at));
    });
  } catch (error) {
    await revokeIssued(c, at, record);
    throw error;
  }
}

/** Ends a lease of `holdLease`. The leased resource is revoked soon after the transaction, with retries. */
export function endOwnLease(storage: StorageTransaction, mount: MountRef, leaseId: string): void {
  const found = leaseWithin(storage, mount, leaseId);
  if (found !== undefined && found.record !== DAMAGED)
    markEnding(storage, { mount, path: found.path }, found.record);
}

/** The mount as the revocation of a lease sees it, for an engine that takes back the lease's credentials itself. */
export function mountToRevoke(
  storage: StorageTransaction,
  mount: MountRef,
  leaseId: string,
): MountRef {
  const record = leaseWithin(storage, mount, leaseId)?.record;
  if (record === undefined || record === DAMAGED) return mount;
  return { ...mount, egress: mount.egress.toRevoke(record) };
}

function decideLease(c: ProcedureContext, grant: LeaseGrant): LeaseRecord {
  const { nowMs, caller, mount } = c;
  const { record } = caller;
  const holder = holderOf(caller);
  if (record.usesLeft === 1) {
    throw invalidRequest(
      'Cannot issue a lease: this was the last use of the token, so the lease would be revoked at once',
    );
  }
  const { defaultMs, maxMs } = lifeTimes(mount.tuning ?? {});
  // Nothing ends a lease when its batch token expires, so it must not last longer than the token.
  const leftMs = record.type === 'batch' ? record.expiresAtMs - nowMs : Number.MAX_SAFE_INTEGER;
  const maxTtlMs = Math.min(grant.maxTtlMs || maxMs, maxMs, leftMs);
  const ttlMs = Math.min(grant.ttlMs || defaultMs, maxTtlMs);
  return {
    kind: grant.kind,
    data: grant.data,
    state: 'making',
    issuedAtMs: nowMs,
    endsAtMs: nowMs + ttlMs,
    ttlMs,
    maxTtlMs,
    renewable: grant.renewable ?? true,
    renewedAtMs: 0,
    networks: mount.egress.networks,
    region: c.region,
    ...(holder === undefined ? ownerOf(caller) : { token: holder }),
  };
}

function cutWarnings(wantedMs = 0, grantedMs: number): readonly string[] {
  return wantedMs > grantedMs ? [cutWarning(wantedMs, grantedMs)] : [];
}

/** Batch tokens without a parent can only be told apart by their entity. */
export function isHolderOf(caller: Caller, { token, entityId }: LeaseRecord): boolean {
  if (token !== undefined) return holderOf(caller)?.hash === token.hash;
  return entityId !== undefined && entityId === caller.record.entityId;
}

/** The token that a lease ends with. Batch tokens aren't stored, so their parent is used, if there is one. */
function holderOf({ record, namespace, hash }: Caller): LeaseRecord['token'] {
  return record.type === 'batch' ? record.parent : { namespace: hex(namespace.uuid), hash };
}

/** Records the entity and agent that own a lease, so that it ends when all their access is revoked. */
function ownerOf({ record, actor }: Caller): Pick<LeaseRecord, 'entityId' | 'actorId'> {
  if (record.entityId === undefined) return {};
  return { entityId: record.entityId, ...(actor === undefined ? {} : { actorId: actor.id }) };
}

/** Checks that the caller's token still exists. The read causes a conflict if the token is revoked at the same time. */
function requireAlive(storage: StorageTransaction, { caller }: ProcedureContext): void {
  const holder = holderOf(caller);
  if (holder === undefined) return;
  const record = readToken(storage, { ...holder, namespace: fromHex(holder.namespace) });
  if (record === undefined || record.revoked !== undefined) throw permissionDenied('bad-token');
}

/**
 * Checks that the engine and namespace still exist. The reads cause a conflict if either is being removed, so that no
 * lease is left behind.
 */
function requireServed(storage: StorageTransaction, { namespace, mount }: ProcedureContext): void {
  const record = storedMounts.read(storage, namespace.uuid, mount.path.split('/'));
  if (record?.uuid !== hex(mount.uuid)) throw notMounted(mount.type);
  if (namespace.path === '') return;
  const namespaces = systemArea(ROOT_NAMESPACE, systemKind.namespace);
  const stored = storage.get(namespaces, namespace.path.split('/'));
  if (stored === undefined || decodeRecord<NamespaceRecord>(stored).deleting === true)
    throw namespaceNotFound();
}

function goLive(storage: StorageTransaction, at: LeaseLocation, c: ProcedureContext): void {
  requireAlive(storage, c);
  const stored = readLease(storage, at);
  if (stored?.state !== 'making') {
    throw new StrongroomError(
      'request.deadline-exceeded',
      'Cannot issue the lease: creating its credentials took so long that it was revoked',
    );
  }
  putLease(storage, at, { ...stored, state: 'live' }, stored.endsAtMs);
}

/**
 * Revokes the lease immediately, if this node can. Otherwise, for example after it lost the leadership, the lease
 * expires soon after its time limit. A lease that was deleted in the meantime is written again, because something may have been
 * created after its revocation.
 */
async function revokeIssued(
  c: ProcedureContext,
  at: LeaseLocation,
  record: LeaseRecord,
): Promise<void> {
  try {
    await c.transact((storage) => {
      const stored = readLease(storage, at);
      if (stored?.state !== 'live') markEnding(storage, at, record);
    });
  } catch (error) {
    c.log.info(
      { error: String(error) },
      'A lease that could not be issued will expire at its deadline',
    );
  }
}
