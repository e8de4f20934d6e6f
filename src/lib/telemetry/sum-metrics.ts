import { inTurns } from '../index.ts';
import { type ExportedMetric, type ExportedValue, VALUES_PER_TURN } from './exported-metric.ts';

/** The types of metrics that are summed over a node's processes. Gauges are usually the same in all. */
const SUMMED = new Set(['counter', 'histogram']);
/** Gauges that are summed as well, because each process has its own part. */
const PARTS = new Set([
  'process_resident_memory_bytes',
  'strongroom_api_open_streams',
  'strongroom_vault_requests_in_flight',
  'strongroom_api_in_flight_calls',
]);

/** Adds the metrics of other processes to those of this one. */
export async function withOthers(
  own: readonly object[],
  others: readonly (readonly object[])[],
): Promise<readonly ExportedMetric[]> {
  const byName = others.map(
    (one) => new Map((one as readonly ExportedMetric[]).map((at) => [at.name, at])),
  );
  const metrics: ExportedMetric[] = [];
  for (const metric of own as readonly ExportedMetric[]) {
    const isSummed = SUMMED.has(metric.type) || PARTS.has(metric.name);
    const added = isSummed ? byName.flatMap((one) => one.get(metric.name)?.values ?? []) : [];
    if (added.length === 0) {
      metrics.push(metric);
      continue;
    }
    const sums: Sums = new Map();
    for await (const values of inTurns([...metric.values, ...added], VALUES_PER_TURN))
      addTo(sums, values);
    metrics.push({ ...metric, values: [...sums.values()] });
  }
  return metrics;
}

/** The counters and histograms of two processes that have ended, added up. */
export function grownTogether(one: readonly object[], other: readonly object[]): readonly object[] {
  const metrics = new Map<string, ExportedMetric>();
  for (const metric of [...one, ...other] as readonly ExportedMetric[]) {
    if (!SUMMED.has(metric.type)) continue;
    const sums: Sums = new Map();
    addTo(sums, [...(metrics.get(metric.name)?.values ?? []), ...metric.values]);
    metrics.set(metric.name, { ...metric, values: [...sums.values()] });
  }
  return [...metrics.values()];
}

/** The values of one metric, by their name and labels. */
type Sums = Map<string, ExportedValue>;

function addTo(sums: Sums, values: readonly ExportedValue[]): void {
  for (const value of values) {
    const labels = Object.entries(value.labels).sort(([a], [b]) => (a < b ? -1 : 1));
    const key = JSON.stringify([value.metricName, labels]);
    sums.set(key, { ...value, value: value.value + (sums.get(key)?.value ?? 0) });
  }
}
