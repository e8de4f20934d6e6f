import { StrongroomError } from '../../lib/index.ts';
import type { Revision } from '../../store/index.ts';
import {
  BACKUP_RECORD,
  decodeBackupState,
  encodeBackupState,
} from '../cluster/records/backup-record.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';

const WRITE_MS = 15_000;
const TRIES_MAX = 5;

/**
 * Requests a backup. It starts as soon as no other one is running.
 * @returns the id that its turn will have.
 * @throws StrongroomError `store.conflict`
 */
export async function requestBackup(
  records: Pick<SystemRecords, 'get' | 'write'>,
): Promise<number> {
  for (let tries = 1; tries <= TRIES_MAX; tries++) {
    const record = records.get(BACKUP_RECORD);
    const state = decodeBackupState(record?.value);
    const updated = encodeBackupState({ ...state, askedAfterTurn: state.turns });
    const isWritten = await records.write(
      new Map([[BACKUP_RECORD, updated]]),
      new Map([[BACKUP_RECORD, record?.revision ?? (0 as Revision)]]),
      AbortSignal.timeout(WRITE_MS),
    );
    if (isWritten) return state.turns + 1;
  }
  throw new StrongroomError(
    'store.conflict',
    'Cannot request a backup: its record was changed at the same time',
  );
}
