import {
  type Cancellation,
  CancelSource,
  type Clock,
  NumberMap,
  StrongroomError,
  type Timer,
} from '../../lib/index.ts';
import type { ResponseNotes } from '../../vault/index.ts';
import { mergeNotes } from './response-notes.ts';

/** The lifetime of one call. Its signal fires when the client disconnects or the time is over. */
export class CallScope implements Disposable, ResponseNotes {
  readonly #cancel = new CancelSource();
  readonly #timer: Timer | undefined;
  #disposed = false;
  // The scope itself takes the notes of the first operation, so that a plain request allocates nothing for them.
  stateAgeMs: number | undefined;
  outage: boolean | undefined;
  warning: string | undefined;
  #hasOperation = false;
  #laterNotes: ResponseNotes[] | undefined;
  #onEnd: ((reason: StrongroomError) => void) | undefined;

  /** @param timeoutMs the call's time limit. Without one, the call lasts until the client disconnects. */
  constructor(clock: Pick<Clock, 'after'>, timeoutMs: number | undefined) {
    if (timeoutMs === undefined) return;
    this.#timer = clock.after(Math.max(0, timeoutMs), () =>
      this.end(
        new StrongroomError(
          'request.deadline-exceeded',
          `The request timed out after ${Math.round(timeoutMs)} ms; a write may or may not have been applied, so retry it with the same request id`,
        ),
      ),
    );
  }

  get signal(): Cancellation {
    return this.#cancel;
  }

  /** What the call's operations have noted for the response; undefined if nothing. */
  get notes(): ResponseNotes | undefined {
    const first = mergeNotes(undefined, this);
    return this.#laterNotes?.reduce<ResponseNotes | undefined>(mergeNotes, first) ?? first;
  }

  /** Adds the notes of one operation, which the vault may fill in later. */
  addNotes(known?: ResponseNotes): ResponseNotes {
    if (known === undefined && !this.#hasOperation) {
      this.#hasOperation = true;
      return this;
    }
    const notes = known ?? {};
    this.#laterNotes ??= [];
    this.#laterNotes.push(notes);
    return notes;
  }

  end(reason: StrongroomError): void {
    this.#cancel.abort(reason);
    this.#onEnd?.(reason);
  }

  /**
   * Settles like `work`, or rejects as soon as the call ends. Only for one `work` at a time. (Listening to the signal
   * instead would cost more than the rest of a pipelined call.)
   *
   * @param onDone runs when the work has finished, even if the call has ended before.
   */
  until<T>(work: Promise<T>, onDone?: () => void): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#cancel.aborted) reject(this.#cancel.reason);
      this.#onEnd = reject;
      work.then(
        (result) => {
          onDone?.();
          resolve(result);
        },
        (error: unknown) => {
          onDone?.();
          reject(error);
        },
      );
    });
  }

  cancel(): void {
    // gRPC reports "cancelled" for every finished call. Ignoring it here saves the cost of creating an error.
    if (this.#disposed || this.#cancel.aborted) return;
    this.end(new StrongroomError('request.cancelled', 'Cancelled by the caller'));
  }

  [Symbol.dispose](): void {
    this.#disposed = true;
    this.#timer?.cancel();
  }
}

/** How much later than its time limit a call may end. */
const SLACK_MS = 250;

interface Deadline {
  readonly atMs: number;
  readonly end: () => void;
}

/**
 * Time limits for many calls, nearly all of which end long before. They share one timer, because a timer for each
 * call would cost as much as authenticating it.
 */
export class CallDeadlines implements Pick<Clock, 'after'> {
  readonly #clock: Clock;
  readonly #open = new NumberMap<Deadline>();
  #latest = 0;
  #isLooking = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  after(delayMs: number, end: () => void): Timer {
    const number = ++this.#latest;
    this.#open.set(number, { atMs: this.#clock.monotonicMs() + delayMs, end });
    if (!this.#isLooking) this.#lookLater();
    return { cancel: () => this.#open.delete(number) };
  }

  #lookLater(): void {
    this.#isLooking = true;
    this.#clock.after(SLACK_MS, () => {
      const nowMs = this.#clock.monotonicMs();
      for (const [number, { atMs, end }] of this.#open.entries()) {
        // Ending one call may have cancelled others.
        if (atMs > nowMs || !this.#open.has(number)) continue;
        this.#open.delete(number);
        end();
      }
      this.#isLooking = false;
      if (this.#open.size > 0) this.#lookLater();
    });
  }
}
