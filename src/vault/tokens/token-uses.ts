import type { Caller } from '../records/caller.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { SPENT, type TokenRecord } from '../records/token-record.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import { permissionDenied } from './authenticator.ts';

/**
 * Takes one use of a token with limited uses. After the last one, this request continues and the next is refused. Uses
 * are counted first, even if a policy then refuses the request, unless the operation has `takesUse`.
 * @throws StrongroomError `auth.permission-denied` if another request took the last one.
 */
export function takeUse(storage: StorageTransaction, caller: Caller): void {
  const area = systemArea(caller.namespace.uuid, systemKind.token);
  const stored = storage.get(area, [caller.hash]);
  if (stored === undefined) throw permissionDenied('bad-token');
  const record = decodeRecord<TokenRecord>(stored);
  if (record.usesLeft <= 0 || record.revoked !== undefined) throw permissionDenied('bad-token');
  putToken(storage, caller.namespace.uuid, caller.hash, {
    ...record,
    usesLeft: record.usesLeft === 1 ? SPENT : record.usesLeft - 1,
  });
}

/** Writes a token's record and its deadline. */
export function putToken(
  storage: StorageTransaction,
  namespace: Uint8Array,
  hash: string,
  record: TokenRecord,
): void {
  // Used-up and revoked tokens are due immediately.
  const dueAtMs =
    record.revoked !== undefined || record.usesLeft === SPENT
      ? 1
      : (record.deferredUntilMs ?? record.expiresAtMs);
  storage.put(
    systemArea(namespace, systemKind.token),
    [hash],
    encodeRecord(record),
    dueAtMs === 0 ? {} : { expiresAtMs: dueAtMs },
  );
}
