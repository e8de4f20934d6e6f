import type { BackupControls } from '../../vault/index.ts';
import {
  BACKUP_RECORD,
  type BackupOutcome,
  decodeBackupState,
  lastAttempt,
} from '../cluster/records/backup-record.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';
import type { NodeConfig } from '../config/index.ts';
import { lacksKeys } from './extra-backups.ts';

type Config = NonNullable<NodeConfig['backups']>;

const LATE = 2;

/** Returns the age at which a backup raises an alert. One may fail, and the next has time to run before that. */
export function provedAgeMaxMs(config: Config): number {
  return config.provedAgeMaxMs ?? LATE * config.everyMs;
}

/** Combines the replicated record with this node's configuration. */
export function backupStatus(
  records: Pick<SystemRecords, 'get'>,
  config: Config | undefined,
  nowMs: number,
): Awaited<ReturnType<BackupControls['status']>> {
  const state = decodeBackupState(records.get(BACKUP_RECORD)?.value);
  const { turn, proved } = state;
  const last = lastAttempt(state);
  return {
    isConfigured: config !== undefined,
    makingNode: turn?.node ?? 0,
    makingSinceMs: turn?.startedAtMs ?? 0,
    lacksKeys: proved !== undefined && lacksKeys(records, state),
    isOverdue:
      config !== undefined && Math.abs(nowMs - (proved?.takenAtMs ?? 0)) > provedAgeMaxMs(config),
    ...(last === undefined ? {} : { last: shown(last) }),
    ...(proved === undefined ? {} : { proved: shown(proved) }),
  };
}

/** Programs take a reason for a failure, so that of a verified backup has its own field. */
function shown(backup: BackupOutcome) {
  const { result, reason, unreadable = 0 } = backup;
  return {
    ...backup,
    unreadable,
    ...(result === 'proved' && { reason: '', notDecrypted: reason }),
  };
}
