import type { Metrics } from '../../lib/telemetry/index.ts';

export interface RegionLag {
  readonly region: string;
  readonly entries: number;
  /** The greatest age that the replica's state can have. While that is unknown, for how long it has been. */
  readonly ms: number;
}

type Measure = () => readonly RegionLag[];

/** A replica measures itself and those that it feeds, and all of them share the series of their region. */
const measuresOf = new WeakMap<Metrics, Set<Measure>>();

/**
 * Exports the lag of the worst replica of each region. It is measured at each scrape, because no message arrives during
 * an outage.
 *
 * @returns a function that removes these replicas from the metrics.
 */
export function exportLag(metrics: Metrics, measure: Measure): () => void {
  const measures = measuresOf.get(metrics) ?? createGauges(metrics);
  if (metrics.beforeCollect !== undefined) measures.add(measure);
  return () => void measures.delete(measure);
}

function createGauges(metrics: Metrics): Set<Measure> {
  const entries = metrics.gauge({
    name: 'strongroom_replication_lag_entries',
    help: 'Committed entries that a replica has not yet applied',
    labels: ['region'],
  });
  const seconds = metrics.gauge({
    name: 'strongroom_replication_lag_seconds',
    help: "Maximum age of a replica's state",
    labels: ['region'],
  });
  const measures = new Set<Measure>();
  measuresOf.set(metrics, measures);
  metrics.beforeCollect?.(async () => {
    entries.clear();
    seconds.clear();
    const all = [...measures].flatMap((measure) => measure());
    for (const region of new Set(all.map((lag) => lag.region))) {
      const lags = all.filter((lag) => lag.region === region);
      entries.set(Math.max(0, ...lags.map((lag) => lag.entries)), { region });
      seconds.set(Math.max(...lags.map((lag) => lag.ms)) / 1000, { region });
    }
  });
  return measures;
}
