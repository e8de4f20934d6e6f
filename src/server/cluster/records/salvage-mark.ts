/**
 * A salvaged state differs from every other copy at its revision, so it must never be part of the old history. It has
 * this record until a recovery has begun a new one. Meanwhile the node neither sends nor accepts entries or snapshots.
 */
import * as z from 'zod';
import { utf8Text } from '../../../lib/index.ts';
import type { SystemRecords } from './system-records.ts';

export const SALVAGE_RECORD = 'integrity/salvage';
/**
 * The value of a record that a salvage could not prove, and that may as well have been deleted. No ciphertext is this
 * short, so every request that needs the record fails with `barrier.tampered`.
 */
export const PLACEHOLDER: Uint8Array = Uint8Array.of(0);

const markSchema = z.object({
  /** All entries up to this one were committed, and are in the state. */
  forkRevision: z.number(),
  /** Whether the cluster had no other member, so that the recovery needs no operator. */
  isAlone: z.boolean(),
});

export type SalvageMark = z.infer<typeof markSchema>;

export function readSalvageMark(records: Pick<SystemRecords, 'get'>): SalvageMark | undefined {
  const record = records.get(SALVAGE_RECORD);
  return record && markSchema.parse(JSON.parse(utf8Text(record.value)));
}

export function isSalvaged(records: Pick<SystemRecords, 'get'>): boolean {
  return records.get(SALVAGE_RECORD) !== undefined;
}
