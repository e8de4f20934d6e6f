import type { Gauge, Metrics } from '../../lib/telemetry/index.ts';
import type { ClusterParts } from '../cluster/needs.ts';

/**
 * A gauge for values that only the leader determines. Other nodes report none, and neither does a new leader before its
 * first run. So a value is either right or absent.
 */
export function leaderGauge(
  { metrics, participation }: Pick<ClusterParts, 'metrics' | 'participation'>,
  options: Parameters<Metrics['gauge']>[0],
): Gauge {
  const gauge = metrics.gauge(options);
  gauge.clear();
  participation.onLeading((leads) => {
    if (!leads) gauge.clear();
  });
  return {
    // The node may have lost leadership during the run.
    set: (value, labels) => {
      if (participation.isLeader()) gauge.set(value, labels);
    },
    clear: () => gauge.clear(),
  };
}
