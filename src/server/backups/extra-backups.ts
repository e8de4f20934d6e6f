/**
 * An extra backup is taken between the scheduled ones, when the last proved backup lacks a key, the present seal, or
 * most changes. The last adds one proved backup each time that the number of changes doubles.
 *
 * That is decided by comparing revisions of replicated records, so a restart, a lost disk or a new leader forgets
 * nothing, and a key that is created during a backup causes another. The clock only spaces them out, and one that was
 * set back ends the pause. None begins during a restore, whose end counts as a new key.
 */
import { backoffMs, lacksMostChanges } from '../../lib/index.ts';
import { keyRecordsOfSeal } from '../../seal/index.ts';
import { NEW_KEY_RECORD } from '../../vault/index.ts';
import { RECOVERIES_RECORD } from '../cluster/lost-majority/recoveries.ts';
import {
  BACKUP_RECORD,
  type BackupState,
  decodeBackupState,
  lastAttempt,
} from '../cluster/records/backup-record.ts';
import {
  RESTORED_RECORD,
  RESTORING_RECORD,
  type SystemRecords,
} from '../cluster/records/system-records.ts';

type Records = Pick<SystemRecords, 'get'>;

/** Two minutes leave three of the promised five for a fail-over, the copy and its proof. */
const PAUSE = { minMs: 120_000, maxMs: 3_600_000 };

export function isExtraDue(
  records: Records & Pick<SystemRecords, 'revision'>,
  state: BackupState,
  nowMs: number,
): boolean {
  const last = lastAttempt(state);
  if (last === undefined || records.get(RESTORING_RECORD) !== undefined) return false;
  const sinceMs = nowMs - Math.min(last.takenAtMs || last.endedAtMs, last.endedAtMs);
  // The pause grows only with copies that were stored in vain, because trying an unreachable store costs nothing.
  const pauseMs = backoffMs(PAUSE, Math.max(1, state.extra?.unproved ?? 0));
  if (sinceMs >= 0 && sinceMs < pauseMs) return false;
  const isOutgrown =
    state.proved !== undefined && lacksMostChanges(state.proved.revision, records.revision);
  return isOutgrown || lacksKeys(records, state);
}

/** Whether a key was stored, or the seal has changed, after the last proved backup. */
export function lacksKeys(records: Records, state: BackupState): boolean {
  // After a restore or a recovery, that backup belongs to another history.
  const history = [RESTORED_RECORD, RECOVERIES_RECORD];
  return isAnyNewer(records, state, [NEW_KEY_RECORD, ...history, ...sealRecordsIn(records)]);
}

/** Whether the last proved backup has the present seal. */
export function sealInBackup(records: Records): 'no-backup' | 'present' | 'previous' {
  const state = decodeBackupState(records.get(BACKUP_RECORD)?.value);
  // A copy that has no proof, or is still being written, may be good, too.
  const hasCopy = state.proved ?? state.turn ?? (state.last?.name || state.extra?.unproved);
  if (!hasCopy) return 'no-backup';
  return isAnyNewer(records, state, sealRecordsIn(records)) ? 'previous' : 'present';
}

function sealRecordsIn(records: Records): readonly string[] {
  return keyRecordsOfSeal({ read: (name) => records.get(name)?.value });
}

function isAnyNewer(records: Records, { proved }: BackupState, names: readonly string[]): boolean {
  return names.some((name) => (records.get(name)?.revision ?? 0) > (proved?.revision ?? 0));
}
