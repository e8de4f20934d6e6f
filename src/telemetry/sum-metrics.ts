import { type Metric, Registry } from 'prom-client';

interface ExportedMetric {
  readonly name: string;
  readonly help: string;
  readonly type: string;
  readonly aggregator?: string;
  readonly values: readonly Value[];
}

interface Value {
  readonly metricName?: string;
  readonly labels: Readonly<Record<string, string | number>>;
  readonly value: number;
}

/** The types of metrics that are summed over a node's processes. Gauges are usually the same in all. */
const SUMMED = new Set(['counter', 'histogram']);
/** Gauges that are summed as well, because each process has its own part. */
const PARTS = new Set([
  'process_resident_memory_bytes',
  'strongroom_api_open_streams',
  'strongroom_vault_requests_in_flight',
  'strongroom_vault_requests_in_flight_count',
  'strongroom_api_in_flight_calls',
]);

/** Adds the metrics of other processes to those of this one, in a new registry. */
export async function withOthers(
  own: Registry,
  others: readonly (readonly object[])[],
): Promise<Registry> {
  const sum = new Registry();
  const byName = others.map(
    (one) => new Map((one as readonly ExportedMetric[]).map((at) => [at.name, at])),
  );
  for (const metric of (await own.getMetricsAsJSON()) as unknown as readonly ExportedMetric[]) {
    const isSummed = SUMMED.has(metric.type) || PARTS.has(metric.name);
    const added = isSummed ? byName.flatMap((one) => one.get(metric.name)?.values ?? []) : [];
    const values = added.length === 0 ? metric.values : summed([...metric.values, ...added]);
    const get = () => Promise.resolve({ ...metric, values });
    sum.registerMetric({ ...metric, get } as unknown as Metric);
  }
  return sum;
}

/** The counters and histograms of two processes that have ended, added up. */
export function grownTogether(one: readonly object[], other: readonly object[]): readonly object[] {
  const sums = new Map<string, ExportedMetric>();
  for (const metric of [...one, ...other] as readonly ExportedMetric[]) {
    if (!SUMMED.has(metric.type)) continue;
    const values = [...(sums.get(metric.name)?.values ?? []), ...metric.values];
    sums.set(metric.name, { ...metric, values: summed(values) });
  }
  return [...sums.values()];
}

function summed(values: readonly Value[]): readonly Value[] {
  const sums = new Map<string, Value>();
  for (const one of values) {
    const labels = Object.entries(one.labels).sort(([a], [b]) => (a < b ? -1 : 1));
    const key = JSON.stringify([one.metricName, labels]);
    sums.set(key, { ...one, value: one.value + (sums.get(key)?.value ?? 0) });
  }
  return [...sums.values()];
}
