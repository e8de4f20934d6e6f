import type { Metrics } from '../../../lib/telemetry/index.ts';

export function integrityMetrics(metrics: Metrics) {
  return {
    outOfService: metrics.gauge({
      name: 'strongroom_integrity_out_of_service',
      help: '1 while this node neither serves nor votes, because its state is damaged or differs from the others; else 0',
    }),
    rebuilds: metrics.counter({
      name: 'strongroom_integrity_rebuilds_total',
      help: 'Times that this process rebuilt its state',
    }),
    comparedIndex: metrics.gauge({
      name: 'strongroom_integrity_compared_index',
      help: 'Last log index at which the leader compared the digest of this voter',
    }),
    unresolved: metrics.gauge({
      name: 'strongroom_integrity_unresolved',
      help: '1 on a leader that sees voters differ and cannot determine which is wrong; else 0',
    }),
    verifyOk: metrics.gauge({
      name: 'strongroom_integrity_verify_ok',
      help: 'Result of the last check of the whole state: 1 intact, 0 damaged; NaN before the first one',
    }),
    verifyTime: metrics.gauge({
      name: 'strongroom_integrity_verify_timestamp_seconds',
      help: 'When the last check of the whole state ended, in Unix time',
    }),
    verifyDuration: metrics.gauge({
      name: 'strongroom_integrity_verify_duration_seconds',
      help: 'Duration of the last check of the whole state',
    }),
  };
}

export type IntegrityMetrics = ReturnType<typeof integrityMetrics>;
