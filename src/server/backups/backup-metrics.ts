import type { Metrics } from '../../telemetry/index.ts';
import type { NodeConfig } from '../config/index.ts';
import type { BackupState } from './backup-record.ts';
import { provedAgeMaxMs } from './backup-status.ts';

/** Metrics about the cluster's backups, on every node that may make them. */
export function backupMetrics(metrics: Metrics) {
  const proved = metrics.gauge({
    name: 'strongroom_backup_proved_timestamp_seconds',
    help: 'When the last backup was taken that was restored to prove it; 0: none was',
  });
  const ageMax = metrics.gauge({
    name: 'strongroom_backup_proved_age_max_seconds',
    help: 'How old the last proved backup may be, as this node is configured',
  });
  const ok = metrics.gauge({
    name: 'strongroom_backup_ok',
    help: 'How the last backup of the cluster went: 1 proved, 0 not; NaN before the first one',
  });
  const bytes = metrics.gauge({
    name: 'strongroom_backup_bytes',
    help: 'Size of the last proved backup',
  });
  return {
    duration: metrics.gauge({
      name: 'strongroom_backup_duration_seconds',
      help: 'How long the last backup of this node took, with its proof',
    }),
    sent: metrics.gauge({
      name: 'strongroom_backup_sent_bytes',
      help: 'How much the last backup of this node sent: less than its size where it shares pieces',
    }),
    update(state: BackupState, config: NonNullable<NodeConfig['backups']>): void {
      proved.set((state.proved?.takenAtMs ?? 0) / 1000);
      ageMax.set(provedAgeMaxMs(config) / 1000);
      ok.set(state.last === undefined ? Number.NaN : Number(state.last.result === 'proved'));
      bytes.set(state.proved?.bytes ?? 0);
    },
  };
}
