import type { Cancellation } from './cancellation.ts';
import { FairQueue } from './fair-queue.ts';

/** How many checks run at once, in all and for one server. */
const RUNNING_MAX = 512;
const RUNNING_OF_ONE_MAX = 128;
/** How many more may wait for one server, as in a rush of starting programs. */
const WAITING_OF_ONE_MAX = 512;
/** Half of a node's calls in flight by default, so that hanging servers leave room for all other requests. */
const ADMITTED_MAX = 2_048;

/** Limits the checks that query other servers, so that one server that hangs does not block the others. */
export class SharedLimit {
  readonly #queue: FairQueue;
  readonly #full: () => Error;
  #admitted = 0;

  constructor(full: () => Error) {
    this.#full = full;
    this.#queue = new FairQueue({
      runningMax: RUNNING_MAX,
      tenantRunningMax: RUNNING_OF_ONE_MAX,
      waitingMax: [WAITING_OF_ONE_MAX],
      full,
    });
  }

  /** @throws the error of `full`, or the reason of the signal if it fires while the check waits. */
  async run<T>(server: string, check: () => Promise<T>, signal?: Cancellation): Promise<T> {
    if (this.#admitted >= ADMITTED_MAX) throw this.#full();
    this.#admitted++;
    try {
      return await this.#queue.run({ tenant: server, signal }, check);
    } finally {
      this.#admitted--;
    }
  }
}
