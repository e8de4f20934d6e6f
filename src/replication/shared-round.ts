import { type Cancellation, type Deferred, deferred } from '../lib/index.ts';

/**
 * Lets many callers share one request whose result is valid only if the request started after they called. While one
 * round is running, the next one gathers callers, so a thousand reads cost two rounds.
 */
export class SharedRound<T> {
  readonly #query: () => Promise<T>;
  #running = false;
  #gathering: Deferred<T> | undefined;

  constructor(query: () => Promise<T>) {
    this.#query = query;
  }

  /** The result of a round that begins after this call. Rejects with `signal.reason` on abort. */
  join(signal: Cancellation): Promise<T> {
    if (signal.aborted) return Promise.reject(signal.reason as Error);
    this.#gathering ??= deferred<T>();
    const { promise } = this.#gathering;
    if (!this.#running) void this.#run();
    return raceAbort(promise, signal);
  }

  async #run(): Promise<void> {
    this.#running = true;
    while (this.#gathering !== undefined) {
      // Callers in the same turn of the event loop still join. Otherwise the first of them would get a round of its
      // own.
      await new Promise((resolve) => setImmediate(resolve));
      const round = this.#gathering;
      this.#gathering = undefined;
      // If all callers have given up, the failure must not be unhandled.
      round.promise.catch(() => undefined);
      try {
        round.resolve(await this.#query());
      } catch (error) {
        round.reject(error);
      }
    }
    this.#running = false;
  }
}

/** Settles like `promise`, or rejects with the signal's reason if that comes first. */
export function raceAbort<T>(promise: Promise<T>, signal: Cancellation): Promise<T> {
  // Avoids `Promise.race`, which takes three times as long, because every linearizable read waits here.
  return new Promise((resolve, reject) => {
    if (signal.aborted) {
      reject(signal.reason);
      return;
    }
    const abort = (): void => reject(signal.reason);
    signal.addEventListener('abort', abort, { once: true });
    promise.then(
      (value) => {
        signal.removeEventListener('abort', abort);
        resolve(value);
      },
      (error: unknown) => {
        signal.removeEventListener('abort', abort);
        reject(error);
      },
    );
  });
}
