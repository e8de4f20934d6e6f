import { KeyedMutex, StrongroomError } from '../../../lib/index.ts';
import type { Seal } from '../../../seal/index.ts';
import type { BackupControls } from '../../../vault/index.ts';
import { backupStatus } from '../../backups/backup-status.ts';
import { requestBackup } from '../../backups/request-backup.ts';
import type { Needs } from '../../cluster/needs.ts';
import { BACKUP_RECORD, decodeBackupState } from '../../cluster/records/backup-record.ts';

/** Implements the API's operations on backups. */
export function backupControls(
  { records, config, clock }: Needs<'records'>,
  seal: Pick<Seal, 'trySnapshot'>,
): BackupControls {
  const trials = new KeyedMutex();
  return {
    async status(request) {
      const { backups } = config;
      const status = backupStatus(records, backups, clock.wallMs());
      const name = status.proved?.name;
      if (!request.trySeal || backups === undefined || name === undefined) return status;
      const { trySeal } = await import('../../backups/try-seal.ts');
      return { ...status, sealTrial: await trials.run('', () => trySeal(seal, backups, name)) };
    },
    async make() {
      const { last } = decodeBackupState(records.get(BACKUP_RECORD)?.value);
      if (config.backups === undefined && last === undefined)
        throw new StrongroomError(
          'cluster.change-refused',
          'Backups are not configured: set backups.to in the configuration of each voter',
        );
      const askedAtMs = clock.wallMs();
      return { askedAtMs, attempt: await requestBackup(records) };
    },
  };
}
