import type { Clock, Timer } from '../../../lib/index.ts';
import type { Gauge, Logger, Metrics } from '../../../lib/telemetry/index.ts';

/** How often a failed sink retries by itself, because a node without requests would not notice its recovery. */
const PROBE_MS = 250;

export interface SinkHealthOptions {
  readonly name: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Tries to write a record with the number of rejected records; it is expected to fail. */
  readonly probe: (refused: number) => void;
}

/** Tracks whether a sink accepts records, and retries a failed sink until it does. */
export class SinkHealth {
  readonly #options: SinkHealthOptions;
  readonly #gauge: Gauge;
  readonly #listeners = new Set<() => void>();
  #isHealthy = true;
  /** The records rejected since the last successful write. */
  #refused = 0;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: SinkHealthOptions) {
    this.#options = options;
    this.#gauge = options.metrics.gauge({
      name: 'strongroom_audit_sink_healthy',
      help: '1 while the sink accepts records; 0 after a failed or hanging write, until one succeeds',
      labels: ['sink'],
    });
    this.#publish();
  }

  get isWorking(): boolean {
    return this.#isHealthy && !this.#isStopped;
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Reports that a write failed or timed out. It is logged once, not for every write. */
  failed(records: number, failure: { readonly code: string; readonly cause?: unknown }): void {
    this.#refused += records;
    if (this.#isStopped || !this.#isHealthy) return;
    this.#isHealthy = false;
    const { name: sink, log } = this.#options;
    log.error(
      { sink, code: failure.code, cause: failure.cause },
      'Audit records could not be written',
    );
    this.#publish();
    this.#probeLater();
  }

  /** Reports that a write succeeded. */
  wrote(): void {
    if (this.#isHealthy) return;
    const { name: sink, log } = this.#options;
    log.info({ sink, refused: this.#refused }, 'Audit records can be written again');
    this.#isHealthy = true;
    this.#refused = 0;
    this.#timer?.cancel();
    this.#publish();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#listeners.clear();
  }

  #probeLater(): void {
    this.#timer = this.#options.clock.after(PROBE_MS, () => {
      if (this.#isHealthy || this.#isStopped) return;
      this.#options.probe(this.#refused);
      this.#probeLater();
    });
  }

  #publish(): void {
    this.#gauge.set(this.#isHealthy ? 1 : 0, { sink: this.#options.name });
    for (const listener of this.#listeners) listener();
  }
}
