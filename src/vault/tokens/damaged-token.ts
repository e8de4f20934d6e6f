import type { TokenRecord } from '../records/token-record.ts';
import { type DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { readToken, type TokenLocation } from './token-store.ts';
import { putToken } from './token-uses.ts';

/** The placeholder for the lost fields of a damaged token. */
const UNKNOWN = 'unreadable';

/** Reads a token without throwing if it is damaged, for callers that continue with other tokens. */
export function readSoundToken(
  storage: StorageView,
  location: TokenLocation,
): TokenRecord | typeof DAMAGED | undefined {
  return unlessDamaged(() => readToken(storage, location));
}

/** Replaces a token's unreadable record with a revoked one, so that its children and leases end as usual. */
export function replaceDamaged(storage: StorageTransaction, location: TokenLocation): void {
  putToken(storage, location.namespace, location.hash, {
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
