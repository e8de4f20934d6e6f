import { z } from 'zod';
import { utf8Bytes, utf8Text } from '../../lib/index.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';
import { knownVersions } from '../cluster/upgrades/known-versions.ts';

const EPOCH_RECORD = 'rotations/keyring';
const WRITE_MS = 15_000;
const FIRST_EPOCH = 1;
const epochSchema = z.object({ epoch: z.number(), sinceMs: z.number() });

/** Since when the keyring's present epoch is in use; 0 if that was not recorded. */
export function epochSince(records: Pick<SystemRecords, 'get'>, epoch: number): number {
  const record = records.get(EPOCH_RECORD);
  if (record !== undefined) {
    const noted = epochSchema.parse(JSON.parse(utf8Text(record.value)));
    if (noted.epoch === epoch) return noted.sinceMs;
  }
  // The first epoch is as old as the cluster. Older versions recorded only which version led it, and since when.
  return epoch === FIRST_EPOCH ? (knownVersions(records)[0]?.installedAtMs ?? 0) : 0;
}

/** Returns the record of an epoch's start time. Write it together with the new epoch, or right after. */
export function epochNote(epoch: number, sinceMs: number): readonly [string, Uint8Array] {
  return [EPOCH_RECORD, utf8Bytes(JSON.stringify({ epoch, sinceMs }))];
}

export function firstEpochNote(sinceMs: number): readonly [string, Uint8Array] {
  return epochNote(FIRST_EPOCH, sinceMs);
}

export async function noteEpoch(
  records: Pick<SystemRecords, 'write'>,
  epoch: number,
  sinceMs: number,
): Promise<void> {
  const changes = new Map([epochNote(epoch, sinceMs)]);
  await records.write(changes, new Map(), AbortSignal.timeout(WRITE_MS));
}
