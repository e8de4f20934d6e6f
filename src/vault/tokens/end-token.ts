import { hasCode } from '../../lib/index.ts';
import type { Counter } from '../../lib/telemetry/index.ts';
import type { DutyContext } from '../plugin/hooks/duty-context.ts';
import type { Leftover } from '../plugin/plugin.ts';
import { systemArea, systemKind } from '../records/record-areas.ts';
import type { TokenRecord } from '../records/token-record.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { ListedPage, StorageTransaction, StorageView } from '../storage/storage.ts';
import { replaceDamaged } from './damaged-token.ts';
import { hasEndedEarly, noteRevocation } from './imported-revocations.ts';
import {
  childrenOf,
  dropToken,
  forgetChild,
  readToken,
  type TokenLocation,
} from './token-store.ts';
import { putToken } from './token-uses.ts';

const CHILDREN_A_STEP = 64;
/** The pause before a retained token is checked again. It grows with the time since the expiry. */
const RETAINED = { minMs: 5_000, maxMs: 300_000 };

export interface EndTokenDeps {
  readonly ended: Counter;
  /** Ends up to `limit` leases and cubbyhole entries of a token, and returns how many there were. */
  readonly endHeld: (
    storage: StorageTransaction,
    location: TokenLocation,
    limit: number,
  ) => Promise<number>;
  /** Like `endHeld`, but leases that may wait for their region only expire. It returns the next page, if any. */
  readonly expireHeld: (
    storage: StorageTransaction,
    token: TokenLocation & Pick<TokenRecord, 'expiresAtMs'>,
    page: ListedPage,
  ) => Promise<ListedPage | undefined>;
  readonly deferral: { readonly longestMs: number };
}

/**
 * Deletes the records of a token that has ended, and ends its children and leases. The token is already refused. Each
 * step is one bounded transaction, which can be repeated.
 */
export async function endToken(
  c: DutyContext,
  [hash = '']: readonly string[],
  deps: EndTokenDeps,
): Promise<void> {
  const { namespace, nowMs, signal, transact } = c;
  const location = { namespace, hash };
  if (deps.deferral.longestMs > 0 && (await retainForLeases(c, location, deps))) return;
  for (let isLeft = true; isLeft && !signal.aborted; )
    isLeft = await transact((storage) => endStep(storage, location, nowMs, deps));
}

/** Removes expired tokens that have no children, leases or cubbyhole, as most do. */
export function tokenLeftover(ended: Counter): Leftover {
  return {
    isAlone: (storage, namespace, [hash = '']) => isAlone(storage, { namespace, hash }),
    remove(storage, namespace, [hash = ''], nowMs) {
      const location = { namespace, hash };
      const record = readToken(storage, location);
      if (record === undefined || !isDue(record, nowMs)) return true;
      if (!isAlone(storage, location)) return false;
      drop(storage, location, record, nowMs);
      ended.add(1);
      return true;
    },
  };
}

function drop(
  storage: StorageTransaction,
  location: TokenLocation,
  record: TokenRecord,
  nowMs: number,
): void {
  if (hasEndedEarly(record, nowMs)) noteRevocation(storage, location.namespace, record.accessor);
  dropToken(storage, location, record);
}

function isAlone(storage: StorageView, { namespace, hash }: TokenLocation): boolean {
  return (
    storage.isKnownEmpty(systemArea(namespace, systemKind.child), [hash]) &&
    storage.isKnownEmpty(systemArea(namespace, systemKind.ofToken), [hash])
  );
}

/**
 * Passes a token's mere expiry on to its children and leases, so that they don't count as revoked. Its record stays
 * while any of them does, because revocations find leases through it. The token itself is still refused.
 * @returns whether the record stays.
 */
async function retainForLeases(
  { nowMs, transact }: DutyContext,
  location: TokenLocation,
  { deferral, expireHeld }: EndTokenDeps,
): Promise<boolean> {
  const whileExpired = <T>(
    step: (storage: StorageTransaction, record: TokenRecord) => Promise<T>,
  ) =>
    transact(async (storage) => {
      const record = readToken(storage, location);
      if (record === undefined || record.revoked !== undefined || record.usesLeft < 0)
        return undefined;
      const mayStay = isDue(record, nowMs) && nowMs < record.expiresAtMs + deferral.longestMs;
      return mayStay ? await step(storage, record) : undefined;
    });
  let after: TokenLocation | undefined;
  do
    after = await whileExpired((storage, record) =>
      expireChildren(storage, location, record, after),
    );
  while (after !== undefined);
  for (let next: ListedPage | undefined = { limit: CHILDREN_A_STEP }; next !== undefined; ) {
    const page: ListedPage = next;
    next = await whileExpired((storage, { expiresAtMs }) =>
      expireHeld(storage, { ...location, expiresAtMs }, page),
    );
  }
  const stays = await whileExpired(async (storage, record) => {
    const { namespace, hash } = location;
    const held = await storage.list(systemArea(namespace, systemKind.ofToken), [hash], {
      limit: 1,
    });
    if (held.names.length + (await childrenOf(storage, location, 1)).length === 0) return false;
    const pauseMs = Math.min(RETAINED.minMs + nowMs - record.expiresAtMs, RETAINED.maxMs);
    putToken(storage, namespace, hash, { ...record, deferredUntilMs: nowMs + pauseMs });
    return true;
  });
  return stays === true;
}

/** Gives a page of children their parent's expiry, and makes them due. @returns the last, if there may be more. */
async function expireChildren(
  storage: StorageTransaction,
  parent: TokenLocation,
  { expiresAtMs }: TokenRecord,
  after: TokenLocation | undefined,
): Promise<TokenLocation | undefined> {
  const children = await childrenOf(storage, parent, CHILDREN_A_STEP, after);
  for (const child of children) {
    const found = unlessDamaged(() => readIfKeyed(storage, child));
    if (found === DAMAGED) replaceDamaged(storage, child);
    if (found === DAMAGED || found === undefined) forgetChild(storage, parent, child);
    else if (!isDue(found, expiresAtMs))
      putToken(storage, child.namespace, child.hash, { ...found, expiresAtMs, deferredUntilMs: 1 });
  }
  return children[CHILDREN_A_STEP - 1];
}

/** Runs one bounded step of ending a token. @returns whether another step is needed. */
async function endStep(
  storage: StorageTransaction,
  location: TokenLocation,
  nowMs: number,
  { ended, endHeld }: EndTokenDeps,
): Promise<boolean> {
  const record = readToken(storage, location);
  // The token was renewed in the meantime, or is already gone.
  if (record === undefined || !isDue(record, nowMs)) return false;
  const children = await childrenOf(storage, location, CHILDREN_A_STEP);
  for (const child of children) {
    const found = unlessDamaged(() => readIfKeyed(storage, child));
    if (found === DAMAGED) replaceDamaged(storage, child);
    else if (found !== undefined)
      putToken(storage, child.namespace, child.hash, orphaned(record, found, nowMs));
    forgetChild(storage, location, child);
  }
  if (children.length === CHILDREN_A_STEP) return true;
  if ((await endHeld(storage, location, CHILDREN_A_STEP)) >= CHILDREN_A_STEP) return true;
  drop(storage, location, record, nowMs);
  ended.add(1);
  return false;
}

/** Reads a child token; undefined if its namespace was deleted. */
function readIfKeyed(
  storage: StorageTransaction,
  location: TokenLocation,
): TokenRecord | undefined {
  try {
    return readToken(storage, location);
  } catch (error) {
    if (hasCode(error, 'barrier.no-namespace-key')) return undefined;
    throw error;
  }
}

function isDue(record: TokenRecord, nowMs: number): boolean {
  return (
    record.revoked !== undefined ||
    record.usesLeft < 0 ||
    (record.expiresAtMs > 0 && record.expiresAtMs <= nowMs)
  );
}

/**
 * The new record of a child whose parent has ended. It either becomes an orphan or ends, too. A child that was revoked
 * without its own children stays that way, so that those live on.
 */
function orphaned(parent: TokenRecord, child: TokenRecord, nowMs: number): TokenRecord {
  const { parent: _, ...rest } = child;
  if (parent.revoked === 'leaving-orphans') return { ...rest, depth: 0 };
  if (child.revoked !== undefined) return rest;
  // The expiry is passed on, so that the child does not count as revoked on purpose.
  const { expiresAtMs } = hasEndedEarly(parent, nowMs) ? child : parent;
  return { ...rest, expiresAtMs, revoked: 'with-children' };
}
