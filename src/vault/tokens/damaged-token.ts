import type { TokenRecord } from '../records/token-record.ts';
import { type DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { readToken, type TokenLocation } from './token-store.ts';
import { putToken } from './token-uses.ts';

/** Replaces data of the token that is lost. */
const UNKNOWN = 'unreadable';

/** For callers that continue with other tokens if this one can't be read. */
export function readSoundToken(
  storage: StorageView,
  place: TokenLocation,
): TokenRecord | typeof DAMAGED | undefined {
  return unlessDamaged(() => readToken(storage, place));
}

/**
 * Replaces the unreadable record of a token that must end with that of a revoked token, so that its children and leases
 * end as usual.
 */
export function replaceDamaged(storage: StorageTransaction, place: TokenLocation): void {
  putToken(storage, place.namespace, place.hash, {
    accessor: UNKNOWN,
    depth: 0,
    policies: [],
    path: UNKNOWN,
    meta: {},
    displayName: '',
    usesLeft: 0,
    createdAtMs: 0,
    expiresAtMs: 0,
    creationTtlMs: 0,
    explicitMaxTtlMs: 0,
    periodMs: 0,
    renewable: false,
    lastRenewedAtMs: 0,
    revoked: 'with-children',
  });
}
