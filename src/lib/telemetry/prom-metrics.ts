import { collectDefaultMetrics, type Metric, Registry } from 'prom-client';
import { inTurns, invariant } from '../index.ts';
import { type ExportedMetric, VALUES_PER_TURN } from './exported-metric.ts';
import { bucketOf, localBuckets, localNumber } from './local-metric.ts';
import { reportLoopDelay } from './loop-delay.ts';
import type { Counter, Gauge, Histogram, MetricOptions, Metrics } from './metrics.ts';
import { withOthers } from './sum-metrics.ts';

/** The lines `# HELP` and `# TYPE`, with which the text of a metric begins. */
const METRIC_HEAD = /^.*\n.*/;

/** `Metrics` that Prometheus can scrape. */
export interface PromMetrics extends Metrics {
  readonly contentType: string;
  /** The metrics in Prometheus's text format. */
  text(): Promise<string>;
  /** The same for some metrics of this process alone. It runs no collector, and leaves out unknown names. */
  textOf(names: readonly string[]): Promise<string>;
  /** All metrics as data, for another process that adds them to its own. */
  json(): Promise<readonly object[]>;
  /**
   * Adds the counters and histograms of other processes to the exposition text.
   * @param collect returns the `json` of each.
   * @returns a function that unregisters it.
   */
  addFrom(collect: () => Promise<readonly (readonly object[])[]>): () => void;
  /** Runs `collector` before each scrape, to measure values. Returns a function that unregisters it. */
  beforeCollect(collector: () => Promise<void>): () => void;
}

/** A sampling interval so long that Node's own monitor of the event loop is practically off (see `reportLoopDelay`). */
const LOOP_SAMPLED_MS = 3_600_000;

/** Metrics by prom-client, together with Node's own: event-loop delay, garbage collection, memory and CPU. */
export function promMetrics(registry: Registry = new Registry()): PromMetrics {
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: LOOP_SAMPLED_MS });
  reportLoopDelay(registry);
  const collectors = new Set<() => Promise<void>>();
  const sources = new Set<() => Promise<readonly (readonly object[])[]>>();
  const created = new Map<string, { readonly shape: string; readonly instrument: unknown }>();
  const once = <Instrument>(
    kind: string,
    options: MetricOptions,
    make: () => Instrument,
  ): Instrument => {
    const shape = `${kind}(${labelNames(options).join(',')})`;
    const known = created.get(options.name);
    if (known !== undefined) {
      invariant(
        known.shape === shape,
        `Metric ${options.name} was made as ${known.shape}, not ${shape}`,
      );
      return known.instrument as Instrument;
    }
    const instrument = make();
    created.set(options.name, { shape, instrument });
    return instrument;
  };
  return {
    contentType: registry.contentType,
    async text() {
      await Promise.all([...collectors].map((collector) => collector()));
      const others = (await Promise.all([...sources].map((collect) => collect()))).flat();
      return await expositionText(await withOthers(await registry.getMetricsAsJSON(), others));
    },
    async textOf(names) {
      const known = names.filter((name) => registry.getSingleMetric(name) !== undefined);
      const texts = await Promise.all(known.map((name) => registry.getSingleMetricAsString(name)));
      return `${texts.join('\n\n')}\n`;
    },
    json: () => registry.getMetricsAsJSON(),
    addFrom(collect) {
      sources.add(collect);
      return () => sources.delete(collect);
    },
    beforeCollect(collector) {
      collectors.add(collector);
      return () => collectors.delete(collector);
    },
    counter: (options) =>
      once('counter', options, (): Counter => {
        const metric = localNumber('counter', options).registerIn(registry);
        return {
          add(count = 1, labels) {
            if (!(count >= 0)) throw new RangeError(`${options.name} cannot grow by ${count}`);
            const series = metric.of(labels);
            if (series !== undefined) series.value += count;
          },
        };
      }),
    gauge: (options) =>
      once('gauge', options, (): Gauge => {
        const metric = localNumber('gauge', options).registerIn(registry);
        return {
          set(value, labels) {
            const series = metric.of(labels);
            if (series !== undefined) series.value = value;
          },
          clear: () => metric.clear(),
        };
      }),
    histogram: (options) =>
      once('histogram', options, (): Histogram => {
        const metric = localBuckets(options).registerIn(registry);
        return {
          observe(value, labels) {
            const series = metric.of(labels);
            if (series === undefined) return;
            const at = bucketOf(options.buckets, value);
            series.counts[at] = (series.counts[at] ?? 0) + 1;
            series.sum += value;
          },
        };
      }),
  };
}

function labelNames(options: MetricOptions): string[] {
  return [...(options.labels ?? [])];
}

/** Formats metrics for Prometheus. A histogram by operation can have ten thousand values, so it takes several turns. */
async function expositionText(metrics: readonly ExportedMetric[]): Promise<string> {
  const texts: string[] = [];
  for (const metric of metrics) {
    let text = '';
    for await (const values of inTurns(metric.values, VALUES_PER_TURN)) {
      const part = await formatMetric({ ...metric, values });
      text += text === '' ? part : part.replace(METRIC_HEAD, '');
    }
    texts.push(text || (await formatMetric(metric)));
  }
  return `${texts.join('\n\n')}\n`;
}

function formatMetric(metric: ExportedMetric): Promise<string> {
  const registry = new Registry();
  // The registry uses only the name and `get` of a metric.
  registry.registerMetric({ name: metric.name, get: () => metric } as unknown as Metric);
  return registry.getSingleMetricAsString(metric.name);
}
