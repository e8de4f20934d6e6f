import { utf8Bytes, utf8Text } from '../../../lib/index.ts';
import type { SystemRecords } from '../../cluster/records/system-records.ts';

/** The prefix of the records about a compromise. A restore retains them. */
export const COMPROMISE_RECORDS = 'cluster/compromise/';

/**
 * The first epoch after the last compromise. It is in clear, because a node that lacks the new root key must learn that
 * its own keys have leaked. A wrong number can only make such a node refuse more.
 */
export const SAFE_EPOCH_RECORD = `${COMPROMISE_RECORDS}epoch`;

/** Returns 0 if there was no compromise. */
export function safeEpoch(records: Pick<SystemRecords, 'get'>): number {
  const record = records.get(SAFE_EPOCH_RECORD);
  return record === undefined ? 0 : Number(utf8Text(record.value));
}

export function safeEpochNote(epoch: number): readonly [string, Uint8Array] {
  return [SAFE_EPOCH_RECORD, utf8Bytes(String(epoch))];
}
