import { type Clock, sleep } from '../lib/index.ts';
import type { PhysicalEntry, PhysicalRange, PhysicalView } from './disk/physical-view.ts';

/** A page takes about a millisecond. It is not read ahead, because that time would count as a pause. */
const PAGE = { pageSize: 256, pageBytes: 256 * 1024 };
/** The first scan is delayed by a millisecond for this many records, so that a node first serves requests. */
const RECORDS_PER_MS = 100;
const FIRST_REST_MS_MAX = 3_000;

export interface KeyScanOptions {
  readonly clock: Clock;
  /** Opens a view of the newest state. */
  readonly view: () => PhysicalView;
  /** Unfinished range deletes remove records from a view of the newest revision, so a scan begins without any. */
  readonly rangeDeletes?: () => {
    readonly isSettled: boolean;
    settled(signal: AbortSignal): Promise<void>;
  };
  /** How many data records there are. */
  readonly records: () => number;
  /** The pause after a page. */
  readonly restMs: (pageMs: number) => number;
  readonly onFailed: (error: unknown) => void;
}

/** Reads a view of the state in the background, page by page and with pauses, until it is stopped. */
export class KeyScan {
  readonly #options: KeyScanOptions;
  readonly #stop = new AbortController();
  #worker: Promise<void> | undefined;
  #isFirst = true;

  constructor(options: KeyScanOptions) {
    this.#options = options;
  }

  /** Begins a scan, unless one is running. @param read called between two entries, with a view that was just opened. */
  start(read: (view: PhysicalView) => Promise<void>): void {
    this.#worker ??= this.#run(read).finally(() => {
      this.#worker = undefined;
    });
  }

  /** The pages of a range. @throws if the scan is stopped, so that an incomplete result is never used */
  async *pages(
    view: PhysicalView,
    range: Pick<PhysicalRange, 'start' | 'end' | 'keysOnly'>,
  ): AsyncGenerator<readonly PhysicalEntry[]> {
    const { clock, restMs } = this.#options;
    const { signal } = this.#stop;
    let startMs = clock.monotonicMs();
    for await (const page of view.pages({ ...range, ...PAGE })) {
      yield page;
      await sleep(clock, restMs(clock.monotonicMs() - startMs), signal);
      signal.throwIfAborted();
      startMs = clock.monotonicMs();
    }
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#worker;
  }

  async #run(read: (view: PhysicalView) => Promise<void>): Promise<void> {
    const { clock, view: open, records, onFailed } = this.#options;
    const { signal } = this.#stop;
    // Waits until the current `apply` is complete.
    await new Promise((resolve) => setImmediate(resolve));
    const firstRestMs = this.#isFirst ? Math.floor(records() / RECORDS_PER_MS) : 0;
    this.#isFirst = false;
    if (firstRestMs > 0) await sleep(clock, Math.min(firstRestMs, FIRST_REST_MS_MAX), signal);
    const deletes = this.#options.rangeDeletes?.();
    while (deletes?.isSettled === false && !signal.aborted) await deletes.settled(signal);
    if (signal.aborted) return;
    try {
      using view = open();
      await read(view);
    } catch (error) {
      if (error !== signal.reason) onFailed(error);
    }
  }
}
