import { utf8Bytes, utf8Text } from '../../lib/index.ts';
import { COMPROMISE_RECORD, type Compromise, decodeRecord } from '../../vault/index.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';

/** The prefix of the records about a compromise. A restore retains them. */
export const COMPROMISE_RECORDS = 'cluster/compromise/';

/**
 * The first epoch after the last compromise. It is in clear, because a node that lacks the new root key must learn that
 * its own keys have leaked. A wrong number can only make such a node refuse more.
 */
const SAFE_EPOCH_RECORD = `${COMPROMISE_RECORDS}epoch`;

/** Returns 0 if there was no compromise. */
export function safeEpoch(records: Pick<SystemRecords, 'get'>): number {
  const record = records.get(SAFE_EPOCH_RECORD);
  return record === undefined ? 0 : Number(utf8Text(record.value));
}

export function safeEpochNote(epoch: number): readonly [string, Uint8Array] {
  return [SAFE_EPOCH_RECORD, utf8Bytes(String(epoch))];
}

export function readCompromise(records: Pick<SystemRecords, 'get'>): Compromise | undefined {
  const record = records.get(COMPROMISE_RECORD);
  return record && decodeRecord<Compromise>(record.value);
}

/** Unlike the other records, this one travels with snapshots, as does the list of leaked items. */
export const ENDED_RECORD = 'rotations/compromise';

/** Whether this cluster has ended a compromise, or the one from whose snapshot it was restored. */
export function hadCompromise(records: Pick<SystemRecords, 'get'>): boolean {
  return [COMPROMISE_RECORD, ENDED_RECORD].some((name) => records.get(name) !== undefined);
}
