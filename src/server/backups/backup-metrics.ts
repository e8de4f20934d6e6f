import type { Metrics } from '../../lib/telemetry/index.ts';
import { type BackupState, lastAttempt } from '../cluster/records/backup-record.ts';
import type { NodeConfig } from '../config/index.ts';
import { provedAgeMaxMs } from './backup-status.ts';

/** Metrics about the cluster's backups, on every node that may make them. */
export function backupMetrics(metrics: Metrics) {
  const proved = metrics.gauge({
    name: 'strongroom_backup_proved_timestamp_seconds',
    help: 'When the last backup that passed its test restore was taken; 0: never',
  });
  const ageMax = metrics.gauge({
    name: 'strongroom_backup_proved_age_max_seconds',
    help: 'Maximum age of the last verified backup, as configured on this node',
  });
  const ok = metrics.gauge({
    name: 'strongroom_backup_ok',
    help: "Result of the cluster's last backup: 1 verified, 0 not verified; NaN before the first one",
  });
  const bytes = metrics.gauge({
    name: 'strongroom_backup_bytes',
    help: 'Size of the last verified backup',
  });
  const unreadable = metrics.gauge({
    name: 'strongroom_backup_unreadable_records',
    help: 'Records in the last verified backup that could not be decrypted, even with an HSM',
  });
  return {
    duration: metrics.gauge({
      name: 'strongroom_backup_duration_seconds',
      help: "Duration of this node's last backup, including its test restore",
    }),
    sent: metrics.gauge({
      name: 'strongroom_backup_sent_bytes',
      help: "Bytes that this node's last backup uploaded; less than its size if it shares pieces with earlier ones",
    }),
    update(state: BackupState, config: NonNullable<NodeConfig['backups']>): void {
      proved.set((state.proved?.takenAtMs ?? 0) / 1000);
      ageMax.set(provedAgeMaxMs(config) / 1000);
      const last = lastAttempt(state);
      ok.set(last === undefined ? Number.NaN : Number(last.result === 'proved'));
      unreadable.set(state.proved?.unreadable ?? 0);
      bytes.set(state.proved?.bytes ?? 0);
    },
  };
}
