/** Label values are from small closed sets: operation names, node ids, regions. Never a path. */
export type Labels = Readonly<Record<string, string>>;

export interface Counter {
  /** @throws RangeError for a negative or invalid number, because a counter never decreases. */
  add(count?: number, labels?: Labels): void;
}

export interface Gauge {
  set(value: number, labels?: Labels): void;
  /** Removes the value until it is set again. */
  clear(): void;
}

export interface Histogram {
  observe(value: number, labels?: Labels): void;
}

export interface MetricOptions {
  /** Full name with unit, such as `strongroom_raft_fsync_seconds`. */
  readonly name: string;
  readonly help: string;
  readonly labels?: readonly string[];
}

/** Creates instruments. The same name always returns the same instrument. */
export interface Metrics {
  counter(options: MetricOptions): Counter;
  gauge(options: MetricOptions): Gauge;
  histogram(options: MetricOptions & { readonly buckets: readonly number[] }): Histogram;
  /** Runs `collector` before each scrape. Absent if nothing scrapes these metrics. */
  beforeCollect?(collector: () => Promise<void>): () => void;
}

const quietInstrument = { add() {}, set() {}, clear() {}, observe() {} };

export const quietMetrics: Metrics = {
  counter: () => quietInstrument,
  gauge: () => quietInstrument,
  histogram: () => quietInstrument,
};
