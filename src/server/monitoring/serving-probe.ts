import type { ClusterParts } from '../cluster/needs.ts';
import type { NodeHealth } from './node-health.ts';

/** Timeout of the probe. Clients wait longer than this for a read, but would call it an outage. */
const PROBE_MS = 2_000;

/**
 * Checks whether clients are served in the way of a client: by a read that a quorum confirms. It runs when the metrics
 * are requested, so it costs nothing without monitoring.
 */
export function probeServing(
  { participation, metrics }: Pick<ClusterParts, 'participation' | 'metrics'>,
  health: NodeHealth,
): Disposable {
  const serving = metrics.gauge({
    name: 'strongroom_serving_ratio',
    help: 'Whether this node serves clients: 1 if it has just read its state, confirmed by a quorum, and can write its audit log',
  });
  const probe = async () => {
    try {
      await participation.freshen({ kind: 'linearizable' }, AbortSignal.timeout(PROBE_MS));
      serving.set(health.healthy() ? 1 : 0);
    } catch {
      // The log and `strongroom status` show the reason.
      serving.set(0);
    }
  };
  const stop = metrics.beforeCollect(probe);
  return {
    [Symbol.dispose]() {
      stop();
      serving.set(0);
    },
  };
}
