import {
  type Clock,
  type Random,
  StrongroomError,
  SystemRandom,
  sleep,
  spreadBackoffMs,
  waitingClock,
} from '../../lib/index.ts';

const PAUSE = { minMs: 500, maxMs: 30_000 };

export interface ValueWatchOptions {
  /** Reads the current values, by name. */
  readonly read: () => Promise<Readonly<Record<string, string>>>;
  readonly known: Readonly<Record<string, string>>;
  /** Called with all values and the names of those that have changed. */
  readonly onChange: (values: Readonly<Record<string, string>>, names: readonly string[]) => void;
  /** Called if the values can't be read and a retry would not help. The next change is still read. */
  readonly onTrouble: (because: StrongroomError) => void;
  readonly clock?: Clock;
  readonly random?: Random;
}

/** Reads the values again whenever they may have changed, and reports only real changes. */
export class ValueWatch implements Disposable {
  readonly #options: ValueWatchOptions;
  readonly #over = new AbortController();
  #known: Readonly<Record<string, string>>;
  #isReading = false;
  #isRequested = false;

  constructor(options: ValueWatchOptions) {
    this.#options = options;
    this.#known = options.known;
  }

  /** Reads the values again. Calls during a read cause one more read. */
  refresh(): void {
    this.#isRequested = true;
    if (!this.#isReading) void this.#read();
  }

  [Symbol.dispose](): void {
    this.#over.abort();
  }

  async #read(): Promise<void> {
    const { clock = waitingClock, random = new SystemRandom() } = this.#options;
    const { signal } = this.#over;
    this.#isReading = true;
    for (let failures = 0; this.#isRequested && !signal.aborted; ) {
      this.#isRequested = false;
      try {
        const found = await this.#options.read();
        failures = 0;
        if (!signal.aborted) this.#compare(found);
      } catch (error) {
        if (signal.aborted) break;
        if (!(error instanceof StrongroomError)) throw error;
        if (error.traits.retry === 'never') this.#options.onTrouble(error);
        else {
          this.#isRequested = true;
          await sleep(clock, spreadBackoffMs(PAUSE, ++failures, random), signal);
        }
      }
    }
    this.#isReading = false;
  }

  #compare(found: Readonly<Record<string, string>>): void {
    const all = new Set([...Object.keys(this.#known), ...Object.keys(found)]);
    const names = [...all].filter((name) => this.#known[name] !== found[name]);
    this.#known = found;
    if (names.length > 0) this.#options.onChange(found, names);
  }
}
