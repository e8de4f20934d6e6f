import type { Metric, Registry } from 'prom-client';
import type { ExportedValue } from './exported-metric.ts';
import type { Labels, MetricOptions } from './metrics.ts';

/** The limit of label sets per metric. More would be a bug, which must not fill the memory. */
const SERIES_MAX = 2000;

type ExportSeries<Series> = (
  series: Series,
  labels: Labels,
  name: string,
) => readonly ExportedValue[];

/**
 * One metric whose numbers are stored here and passed to prom-client when it is scraped. A request counts and observes
 * half a dozen times, and prom-client's own instruments would hash their labels each time.
 */
export class LocalMetric<Series> {
  readonly name: string;
  readonly help: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  readonly aggregator = 'sum';
  readonly #labelNames: readonly string[];
  readonly #series = new Map<string, { readonly labels: Labels; readonly series: Series }>();
  readonly #make: () => Series;
  readonly #exportSeries: ExportSeries<Series>;
  /** The series that was found last, and its labels. Busy callers pass the same object each time. */
  #latest: Series | undefined;
  #latestLabels: Labels | undefined;

  constructor(
    type: 'counter' | 'gauge' | 'histogram',
    { name, help, labels = [] }: MetricOptions,
    deps: {
      readonly make: () => Series;
      readonly exportSeries: ExportSeries<Series>;
    },
  ) {
    this.name = name;
    this.help = help;
    this.type = type;
    this.#labelNames = labels;
    this.#make = deps.make;
    this.#exportSeries = deps.exportSeries;
    // A metric without labels is visible from the start, at zero.
    if (labels.length === 0) this.of(undefined);
  }

  registerIn(registry: Registry): this {
    // The registry uses only the name and `get` of a metric.
    registry.registerMetric(this as unknown as Metric);
    return this;
  }

  /** The series of a label set; undefined if there are too many. */
  of(labels: Labels | undefined): Series | undefined {
    if (this.#latest !== undefined && labels === this.#latestLabels) return this.#latest;
    const key = this.#keyOf(labels);
    const known = this.#series.get(key);
    if (known !== undefined) {
      this.#latestLabels = labels;
      this.#latest = known.series;
      return known.series;
    }
    if (this.#series.size >= SERIES_MAX) return undefined;
    const named = Object.fromEntries(this.#labelNames.map((name) => [name, labels?.[name] ?? '']));
    const series = this.#make();
    this.#series.set(key, { labels: named, series });
    return series;
  }

  clear(): void {
    this.#series.clear();
    this.#latest = undefined;
  }

  /** Called by prom-client's registry. */
  get(): Promise<unknown> {
    const { name, help, type, aggregator } = this;
    const values = [...this.#series.values()].flatMap(({ labels, series }) =>
      this.#exportSeries(series, labels, name),
    );
    return Promise.resolve({ name, help, type, aggregator, values });
  }

  #keyOf(labels: Labels | undefined): string {
    const [first, ...more] = this.#labelNames;
    if (first === undefined) return '';
    let key = labels?.[first] ?? '';
    for (const name of more) key += `\u0000${labels?.[name] ?? ''}`;
    return key;
  }
}

/** The number of a counter or gauge. */
export interface LocalNumber {
  value: number;
}

export function localNumber(
  type: 'counter' | 'gauge',
  options: MetricOptions,
): LocalMetric<LocalNumber> {
  return new LocalMetric<LocalNumber>(type, options, {
    make: () => ({ value: 0 }),
    exportSeries: ({ value }, labels) => [{ labels, value }],
  });
}

/** The observations of one label set; `counts` has one entry per bucket, and one for values above all buckets. */
export interface LocalBuckets {
  sum: number;
  readonly counts: Float64Array;
}

export function localBuckets(
  options: MetricOptions & { readonly buckets: readonly number[] },
): LocalMetric<LocalBuckets> {
  const { buckets } = options;
  return new LocalMetric<LocalBuckets>('histogram', options, {
    make: () => ({ sum: 0, counts: new Float64Array(buckets.length + 1) }),
    exportSeries({ sum, counts }, labels, name) {
      let count = 0;
      const values: ExportedValue[] = [...buckets, '+Inf'].map((le, at) => {
        count += counts[at] ?? 0;
        return { metricName: `${name}_bucket`, labels: { le, ...labels }, value: count };
      });
      return [
        ...values,
        { metricName: `${name}_sum`, labels, value: sum },
        { metricName: `${name}_count`, labels, value: count },
      ];
    },
  });
}

/** The index of the first bucket that includes `value`. There are few buckets, so a linear search is fastest. */
export function bucketOf(buckets: readonly number[], value: number): number {
  let at = 0;
  while (at < buckets.length && value > (buckets[at] ?? 0)) at++;
  return at;
}
