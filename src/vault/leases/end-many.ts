import type { Uuid } from '../../barrier/index.ts';
import { StrongroomError } from '../../lib/index.ts';
import type { LeaseContext } from '../plugin/hooks/lease-kind.ts';
import { isClusterHeld, isForeignLease, isHeld, RELEASE_CLUSTER } from '../records/hold.ts';
import { type LeaseRecord, mountedKind } from '../records/lease-record.ts';
import { decodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import type { TokenRecord } from '../records/token-record.ts';
import { DAMAGED } from '../storage/damaged.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import { readSoundToken, replaceDamaged } from '../tokens/damaged-token.ts';
import { putToken } from '../tokens/token-uses.ts';
import { isOfLogin, type LeaseRange } from './find-leases.ts';
import type { LeaseDeps } from './lease-deps.ts';
import type { How } from './lease-ender.ts';
import { type LeaseLocation, markEnding, readSoundLease } from './lease-store.ts';
import { noteLost } from './lost-leases.ts';
import { whyLeft } from './stuck-leases.ts';

/** The most records in one transaction. More would delay other requests. */
const AT_ONCE = 128;
/** While an engine is being removed, this many failures show that its leases can't be revoked now. */
const FAILURES_MAX = 64;
/** Revocations that one request runs at once. */
const ENDED_AT_ONCE = 8;

type Context = Omit<LeaseContext, 'mount'>;
export type TokenFilter = (record: TokenRecord, storage: StorageTransaction) => boolean;

/** The leases that haven't ended yet. */
interface Left {
  /** The number of leases whose revocation failed and is retried. */
  readonly failed: number;
  /** The number of leases whose records are unreadable. */
  readonly lost: number;
  /** Why the first of these leases couldn't end. */
  readonly why?: string | undefined;
}

/**
 * Marks leases and tokens as ended, so that they can't be renewed or used. The worker then ends them one by one.
 * Marking them again is harmless.
 * @returns the number of leases with unreadable records, which are noted for later.
 */
export async function markAll(
  c: Context,
  storage: StorageAccess,
  { area, folder, mount, loginName }: LeaseRange,
  /** Restricts this to some of the tokens. */
  isMeant?: TokenFilter,
): Promise<number> {
  let lost = 0;
  for await (const paths of pages(storage, { area, folder }, isLive)) {
    lost += await c.transact((tx) => {
      let found = 0;
      for (const path of paths) {
        if (mount === undefined) revokeToken(tx, area.namespace, path, { isMeant, loginName });
        else if (!markOne(tx, { mount, path })) found++;
      }
      return found;
    });
  }
  return lost;
}

/** Marks one lease as ending. @returns false if its record can't be read. */
function markOne(tx: StorageTransaction, at: LeaseLocation): boolean {
  const record = readSoundLease(tx, at);
  if (record === DAMAGED) noteLost(tx, at.mount.area(mountedKind.lease), at.path);
  else if (record !== undefined && record.state !== 'ending') markEnding(tx, at, record);
  return record !== DAMAGED;
}

/** Revokes all leases in the given ranges. @throws StrongroomError `lease.not-ended` if some can't be revoked yet. */
export async function revokeAll(
  c: Context,
  deps: Pick<LeaseDeps, 'storage' | 'ender' | 'wake'>,
  ranges: readonly LeaseRange[],
  how: 'now' | 'by-force' = 'now',
): Promise<void> {
  // All leases are marked before the first is revoked, because the caller may disconnect in the meantime.
  for (const range of ranges) await markAll(c, deps.storage, range);
  deps.wake();
  let [failed, lost] = [0, 0];
  let why: string | undefined;
  for (const range of ranges) {
    const left = await endAll(c, deps, range, how);
    failed += left.failed;
    lost += left.lost;
    why ??= left.why;
  }
  if (failed > 0 || lost > 0) throw notEnded({ failed, lost, why });
}

/** Revokes an engine's leases before it is removed, until too many fail. The rest are retried later. */
export async function revokeWherePossible(
  c: Context,
  deps: Pick<LeaseDeps, 'storage' | 'ender' | 'wake'>,
  ranges: readonly LeaseRange[],
): Promise<void> {
  for (const range of ranges) await requireNoneRestored(deps.storage, range);
  for (const range of ranges) await markAll(c, deps.storage, range);
  deps.wake();
  for (const range of ranges) {
    const { mount } = range;
    // The hold ends with the engine, so no imported lease may remain.
    const isOnHold = mount !== undefined && (await c.transact((tx) => isHeld(tx, mount)));
    await endAll(c, deps, range, 'with-engine', isOnHold ? undefined : FAILURES_MAX);
  }
}

/** A cluster on hold may not revoke its restored leases, and nobody else does if its original is gone. */
async function requireNoneRestored(storage: StorageAccess, range: LeaseRange): Promise<void> {
  using view = storage.view();
  if (!isClusterHeld(view)) return;
  const isRestored = (value: Uint8Array | undefined) =>
    value !== undefined && isForeignLease(view, decodeRecord<LeaseRecord>(value));
  for await (const _ of pages(storage, range, isRestored))
    throw new StrongroomError(
      'import.on-hold',
      `Cannot remove the engine "${range.mount?.path}": it has leases of the cluster that this one was restored from. If that one is gone, run "${RELEASE_CLUSTER}" first`,
    );
}

/** Whether there are leases or tokens in the given ranges. */
export async function isAnyIn(
  storage: StorageAccess,
  ranges: readonly LeaseRange[],
): Promise<boolean> {
  for (const { area, folder, loginName } of ranges)
    for await (const page of pages(storage, { area, folder })) {
      using view = storage.view();
      const isOne = (path: readonly string[]) =>
        loginName === undefined || isOfLogin(view, area.namespace, path, loginName);
      if (page.some(isOne)) return true;
    }
  return false;
}

export function notEnded({ failed, lost, why: reason }: Left): StrongroomError {
  const prefix = reason === undefined ? '' : `${reason}. `;
  const why = [
    ...(failed > 0
      ? [`${prefix}Could not revoke ${leases(failed)} yet: this is retried until it succeeds`]
      : []),
    ...(lost > 0
      ? [
          `Cannot read the ${lost === 1 ? 'record' : 'records'} of ${leases(lost)}: remove the leased credentials by hand, then revoke by force`,
        ]
      : []),
  ];
  return new StrongroomError('lease.not-ended', why.join('. '), {
    details: lost > 0 ? { left: failed + lost, unreadable: lost } : { left: failed },
  });
}

function leases(count: number): string {
  return count === 1 ? 'a lease' : `${count} leases`;
}

async function endAll(
  c: Context,
  { storage, ender }: Pick<LeaseDeps, 'storage' | 'ender'>,
  { area, folder, mount }: LeaseRange,
  how: How,
  failedMax = Number.POSITIVE_INFINITY,
): Promise<Left> {
  let [failed, lost] = [0, 0];
  if (mount === undefined) return { failed, lost };
  let why: string | undefined;
  for await (const paths of pages(storage, { area, folder })) {
    for (let at = 0; at < paths.length; at += ENDED_AT_ONCE) {
      const some = paths.slice(at, at + ENDED_AT_ONCE);
      const ended = await Promise.all(some.map((path) => ender.end({ ...c, mount }, path, how)));
      for (const [index, one] of ended.entries()) {
        if (one === 'lost') lost++;
        if (one === 'lost' || one === 'ended') continue;
        if (failed++ > 0) continue;
        using view = storage.view();
        why = whyLeft(view, { mount, path: some[index] ?? [] });
      }
      if (failed >= failedMax) return { failed, lost, why };
    }
  }
  return { failed, lost, why };
}

/** The paths of all records below a folder, in pages, because there may be a million. */
async function* pages(
  storage: StorageAccess,
  { area, folder }: Pick<LeaseRange, 'area' | 'folder'>,
  isWanted: (value: Uint8Array | undefined) => boolean = () => true,
): AsyncIterable<readonly (readonly string[])[]> {
  // A complete lease id is also accepted as a prefix, as in Vault.
  if (folder.length > 0) {
    using view = storage.view();
    if (view.has(area, folder)) yield [folder];
  }
  let after: readonly string[] | undefined;
  for (;;) {
    const page: (readonly string[])[] = [];
    let seen = 0;
    {
      using view = storage.view();
      for await (const { path, value } of view.walkPast(area, folder, after)) {
        after = path;
        if (isWanted(value)) page.push(path);
        if (++seen === AT_ONCE) break;
      }
    }
    if (page.length > 0) yield page;
    if (seen < AT_ONCE) return;
  }
}

/** Whether a record counts as a live lease. Entries of tokens and unreadable records always do. */
function isLive(value: Uint8Array | undefined): boolean {
  if (value === undefined || value.length === 0) return true;
  return decodeRecord<LeaseRecord>(value).state !== 'ending';
}

function revokeToken(
  storage: StorageTransaction,
  namespace: Uuid,
  path: readonly string[],
  only: { readonly isMeant: TokenFilter | undefined; readonly loginName: string | undefined },
): void {
  if (only.loginName !== undefined && !isOfLogin(storage, namespace, path, only.loginName)) return;
  const hash = path.at(-1)?.slice(1) ?? '';
  const record = readSoundToken(storage, { namespace, hash });
  if (record === DAMAGED) {
    replaceDamaged(storage, { namespace, hash });
    return;
  }
  // A token with an unreadable record ended without removing this entry.
  if (record === undefined) storage.delete(systemArea(namespace, systemKind.tokenAtPath), path);
  if (record === undefined || record.revoked !== undefined) return;
  if (only.isMeant?.(record, storage) === false) return;
  putToken(storage, namespace, hash, { ...record, revoked: 'with-children' });
}
