/**
 * Each run of an import stores all tokens again, because the old vault may have renewed those that have expired here.
 * A token that was revoked here must not return, so its note says so once its record is deleted.
 */
import type { Uuid } from '../../barrier/index.ts';
import { ImportNotes } from '../mounts/import-notes.ts';
import type { TokenRecord } from '../records/token-record.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';

/** Whether a token was revoked or used up before its expiry, or that of an ancestor. */
export function hasEndedEarly(
  { revoked, usesLeft, expiresAtMs }: TokenRecord,
  nowMs: number,
): boolean {
  return (revoked !== undefined || usesLeft < 0) && (expiresAtMs === 0 || expiresAtMs > nowMs);
}

/** Does nothing for a token that no import has brought, and after the cut-over. */
export function noteRevocation(
  storage: StorageTransaction,
  namespace: Uuid,
  accessor: string,
): void {
  const { notes, note } = noteOf(storage, namespace, accessor);
  if (note !== undefined) notes.write(storage, { ...note, isRevoked: true });
}

export function isRevocationNoted(
  storage: StorageView,
  namespace: Uuid,
  accessor: string,
): boolean {
  return noteOf(storage, namespace, accessor).note?.isRevoked === true;
}

function noteOf(storage: StorageView, uuid: Uuid, name: string) {
  const notes = new ImportNotes(storage, { uuid }, 'auth/token');
  const note = unlessDamaged(() => notes.read(storage, { importer: 'token.token', name }));
  return { notes, note: note === DAMAGED ? undefined : note };
}
