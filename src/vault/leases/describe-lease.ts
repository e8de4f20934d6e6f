import { fromHex } from '../../lib/index.ts';
import type { LeaseRecord } from '../records/lease-record.ts';
import { DAMAGED } from '../storage/damaged.ts';
import type { StorageView } from '../storage/storage.ts';
import type { Authenticator } from '../tokens/authenticator.ts';
import { readSoundToken } from '../tokens/damaged-token.ts';

/** When a lease ends, by itself or with its token. */
export function endOfLease(
  storage: StorageView,
  authenticator: Pick<Authenticator, 'endOf'>,
  { token, endsAtMs }: LeaseRecord,
): number {
  if (token === undefined) return endsAtMs;
  const location = { namespace: fromHex(token.namespace), hash: token.hash };
  const record = readSoundToken(storage, location);
  const isRead = record !== undefined && record !== DAMAGED;
  const tokenEndsAtMs = isRead ? authenticator.endOf(record) : 0;
  return tokenEndsAtMs === 0 ? endsAtMs : Math.min(endsAtMs, tokenEndsAtMs);
}

/** The fields that a lookup of a lease returns. */
export function describeLease(record: LeaseRecord, expiresAtMs: number, nowMs: number) {
  const isDeferred = record.deferredUntilMs !== undefined && expiresAtMs <= nowMs;
  return {
    issuedAtMs: record.issuedAtMs,
    expiresAtMs,
    lastRenewalAtMs: record.renewedAtMs,
    renewable: record.renewable && record.state === 'live' && !isDeferred,
    ttlMs: Math.max(0, expiresAtMs - nowMs),
    failures: record.failures ?? 0,
    why: record.why ?? (isDeferred ? `It has expired, but waits for region ${record.region}` : ''),
  };
}
