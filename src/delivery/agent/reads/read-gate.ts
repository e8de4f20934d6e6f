import {
  type Backoff,
  type Clock,
  hasCode,
  KeyedMutex,
  type Random,
  RequestPace,
  Semaphore,
  StrongroomError,
  sleep,
  spreadBackoffMs,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';

export interface ReadGateOptions {
  readonly perSecondMax: number;
  readonly atOnceMax: number;
  /** After this many failures in a row, a request is no longer retried; by default, it always is. */
  readonly failuresMax?: number | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

const PAUSE: Backoff = { minMs: 500, maxMs: 30_000 };
/** How long unused capacity of the rate limit is saved up for a burst. */
const SAVED_MS = 250;

/**
 * Limits all reads, so the server is not flooded when an agent starts with a thousand templates, or when the server
 * returns after an hour. While it is unavailable, one request at a time checks whether it is back.
 */
export class ReadGate {
  readonly #options: ReadGateOptions;
  readonly #probing = new KeyedMutex();
  readonly #pace: RequestPace;
  readonly #semaphore: Semaphore;
  readonly #leases: Semaphore;
  #failures = 0;

  constructor(options: ReadGateOptions) {
    this.#options = options;
    this.#semaphore = new Semaphore(options.atOnceMax);
    this.#leases = new Semaphore(options.atOnceMax);
    this.#pace = new RequestPace({ ...options, savedMs: SAVED_MS }, options.clock);
  }

  /** Retries `fetchResponse` until the server answers. @throws StrongroomError if the server rejects the request. */
  run<T>(fetchResponse: () => Promise<T>, signal: AbortSignal): Promise<T> {
    return this.#semaphore.use(signal, async () => {
      await this.#pace.turn(signal);
      for (;;) {
        signal.throwIfAborted();
        const done = await this.#attempt(fetchResponse, signal);
        if (done !== undefined) return done.answer;
      }
    });
  }

  /**
   * Sends a request about a lease once. Its lifetime decides about retries, and a cut-off node that refuses it may still
   * serve the other reads.
   */
  once<T>(fetchResponse: () => Promise<T>, signal: AbortSignal): Promise<T> {
    return this.#leases.use(signal, async () => {
      await this.#pace.turn(signal);
      return await fetchResponse();
    });
  }

  async #attempt<T>(
    fetchResponse: () => Promise<T>,
    signal: AbortSignal,
  ): Promise<{ readonly answer: T } | undefined> {
    if (this.#failures === 0) return await this.#tryOnce(fetchResponse);
    return await this.#probing.run('', async () => {
      if (this.#failures === 0) return undefined;
      const { clock, random } = this.#options;
      await sleep(clock, spreadBackoffMs(PAUSE, this.#failures, random), signal);
      signal.throwIfAborted();
      return await this.#tryOnce(fetchResponse);
    });
  }

  async #tryOnce<T>(fetchResponse: () => Promise<T>): Promise<{ readonly answer: T } | undefined> {
    const { failuresMax = Number.POSITIVE_INFINITY, log } = this.#options;
    const before = this.#failures;
    try {
      const answer = await fetchResponse();
      if (this.#failures > 0) log.info({}, 'The server is available again');
      this.#failures = 0;
      return { answer };
    } catch (error) {
      if (!isUnavailable(error)) {
        this.#failures = 0;
        throw error;
      }
      if (this.#failures === 0)
        log.warn({ error: error.message }, 'The server is unavailable: files stay as they are');
      // Parallel failures count once, so that the pause after a short outage stays short.
      this.#failures = Math.max(this.#failures, before + 1);
      if (this.#failures > failuresMax) throw error;
      return undefined;
    }
  }
}

/** Whether no server can be reached, or none that can answer. */
function isUnavailable(error: unknown): error is StrongroomError {
  if (!(error instanceof StrongroomError)) return false;
  const status = Number(error.details['status'] ?? 0);
  return hasCode(error, 'client.unreachable') || status === 502 || status === 503 || status === 429;
}
