import {
  type Cancellation,
  type Clock,
  type Deferred,
  deferred,
  systemClock,
  type Timer,
} from '../lib/index.ts';
import { RoundTrip } from '../raft/index.ts';

/** The most rounds that run at once. */
export const ROUNDS_MAX = 64;
/** A read passes up to three processes that share rounds, and waits at most this part of a round trip in each. */
const SPACING_SHARE = 1 / 40;
const SPACING_MS_MIN = 4;

/**
 * Lets many callers share one request whose result is valid only if the request started after they called. While one
 * round is running, the next one gathers callers, so a thousand reads cost two rounds.
 *
 * Over a long distance, waiting for the running round would double a read's time, so rounds overlap there. That is
 * safe whatever the clock or the leader does: a round takes no more callers once it starts, and they get only its own
 * result.
 */
export class SharedRound<T> {
  readonly #query: () => Promise<T>;
  readonly #clock: Clock;
  readonly #trip = new RoundTrip();
  #running = 0;
  #gathering: Deferred<T> | undefined;
  #isStarting = false;
  #startedAtMs = 0;
  #spacing: Timer | undefined;

  constructor(query: () => Promise<T>, clock: Clock = systemClock) {
    this.#query = query;
    this.#clock = clock;
  }

  /** The result of a round that begins after this call. Rejects with `signal.reason` on abort. */
  join(signal: Cancellation): Promise<T> {
    if (signal.aborted) return Promise.reject(signal.reason as Error);
    if (this.#gathering === undefined) {
      this.#gathering = deferred<T>();
      this.#schedule();
    }
    return raceAbort(this.#gathering.promise, signal);
  }

  #schedule(): void {
    const round = this.#gathering;
    if (round === undefined || this.#isStarting) return;
    if (this.#running >= (this.#trip.isDistant ? ROUNDS_MAX : 1)) return;
    const spacingMs = Math.max(SPACING_MS_MIN, this.#trip.ms * SPACING_SHARE);
    const waitMs =
      this.#running === 0 ? 0 : this.#startedAtMs + spacingMs - this.#clock.monotonicMs();
    if (waitMs <= 0) this.#start(round);
    else this.#spacing ??= this.#clock.after(Math.ceil(waitMs), () => this.#start(round));
  }

  #start(round: Deferred<T>): void {
    this.#spacing?.cancel();
    this.#spacing = undefined;
    this.#isStarting = true;
    // Callers in the same turn of the event loop still join. Otherwise the first of them would get a round of its own.
    setImmediate(() => void this.#run(round));
  }

  async #run(round: Deferred<T>): Promise<void> {
    const startedAtMs = this.#clock.monotonicMs();
    this.#startedAtMs = startedAtMs;
    this.#isStarting = false;
    this.#gathering = undefined;
    this.#running++;
    // If all callers have given up, the failure must not be unhandled.
    round.promise.catch(() => undefined);
    try {
      round.resolve(await this.#query());
      this.#trip.observe(this.#clock.monotonicMs() - startedAtMs);
    } catch (error) {
      round.reject(error);
    }
    this.#running--;
    this.#schedule();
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
