import { AsyncLocalStorage } from 'node:async_hooks';
import type { Clock } from '../time/clock.ts';
import { FairQueue } from './fair-queue.ts';

/** How many checks run at once, in all and for one server. */
const RUNNING_MAX = 512;
const RUNNING_OF_ONE_MAX = 128;
/** How many more may wait for one server, as in a rush of starting programs. */
const WAITING_OF_ONE_MAX = 512;
const WAIT_MS_MAX = 5_000;
/** Limits running and waiting checks together, because each counts among the node's calls in flight. */
const ADMITTED_MAX = 2_048;

/** Limits the checks that query other servers, so that one server that hangs does not block the others. */
export class SharedLimit {
  readonly #queue: FairQueue;
  readonly #clock: Clock;
  readonly #full: () => Error;
  #admitted = 0;

  constructor(clock: Clock, full: () => Error) {
    this.#clock = clock;
    this.#full = full;
    this.#queue = new FairQueue({
      runningMax: RUNNING_MAX,
      tenantRunningMax: RUNNING_OF_ONE_MAX,
      waitingMax: [WAITING_OF_ONE_MAX],
      full,
    });
  }

  /**
   * @param stop ends the wait for a turn. It is aborted if that takes too long.
   * @throws the error of `full`, or the reason of `stop`.
   */
  async run<T>(server: string, check: () => Promise<T>, stop = new AbortController()): Promise<T> {
    if (this.#admitted >= ADMITTED_MAX) throw this.#full();
    this.#admitted++;
    const late = this.#clock.after(WAIT_MS_MAX, () => stop.abort(this.#full()));
    // A check that has waited would otherwise run in the trace of the one before it.
    const start = AsyncLocalStorage.bind(() => {
      late.cancel();
      return check();
    });
    try {
      return await this.#queue.run({ tenant: server, signal: stop.signal }, start);
    } finally {
      late.cancel();
      this.#admitted--;
    }
  }
}
