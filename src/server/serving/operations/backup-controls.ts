import { KeyedMutex, StrongroomError } from '../../../lib/index.ts';
import type { Seal } from '../../../seal/index.ts';
import type { BackupControls } from '../../../vault/index.ts';
import { backupStatus } from '../../backups/backup-status.ts';
import { requestBackup } from '../../backups/request-backup.ts';
import { OpenedBackups } from '../../backups/secret-restore/opened-backups.ts';
import { secretsRestorer } from '../../backups/secret-restore/restore-secrets.ts';
import type { ForeignSeals } from '../../backups/snapshots/foreign-seal.ts';
import type { Needs } from '../../cluster/needs.ts';
import { BACKUP_RECORD, decodeBackupState } from '../../cluster/records/backup-record.ts';
import type { KeyringKeeper } from '../../keys/keyring-keeper.ts';
import type { Closers } from '../../machine/process/closers.ts';

/** Implements the API's operations on backups. Opened backups are closed when the node is sealed. */
export function openBackups(
  { identity, records, config, clock }: Needs<'records'>,
  deps: {
    readonly keyring: KeyringKeeper;
    readonly foreignSeals: ForeignSeals;
    readonly seal: Pick<Seal, 'trySnapshot'>;
  },
  closers: Closers,
): BackupControls {
  const { keyring, foreignSeals: seals, seal } = deps;
  const { clusterId } = identity;
  const opened = new OpenedBackups({ clusterId, seals, clock });
  closers.own('opened backups', opened);
  keyring.onBarrier((barrier) => {
    if (barrier === undefined) opened[Symbol.dispose]();
  });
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
    restoreSecrets: secretsRestorer({ barrier: () => keyring.barrier(), opened }),
  };
}
