import type { Cancellation } from './cancellation.ts';

/** The limit of callers that wait, and the error for those beyond it. */
interface Queue {
  readonly waitingMax: number;
  full(): Error;
}

/** A semaphore. Callers beyond the limit wait in order, until they are cancelled. */
export class Semaphore {
  readonly #late: (() => Error) | undefined;
  readonly #queue: Queue | undefined;
  #free: number;
  /** Waiting callers. Each takes over the slot of a caller that finishes. */
  readonly #waiting = new Set<() => void>();

  /** @param late creates the error for a caller that is cancelled while it waits; default: the reason of its signal. */
  constructor(count: number, late?: () => Error, queue?: Queue) {
    this.#free = count;
    this.#late = late;
    this.#queue = queue;
  }

  async use<T>(signal: Cancellation | undefined, work: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--;
    else await this.#wait(signal);
    try {
      return await work();
    } finally {
      const [next] = this.#waiting;
      if (next === undefined) this.#free++;
      else next();
    }
  }

  #wait(signal: Cancellation | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const leave = () => {
        this.#waiting.delete(begin);
        reject(this.#late?.() ?? signal?.reason);
      };
      const begin = () => {
        this.#waiting.delete(begin);
        signal?.removeEventListener('abort', leave);
        resolve();
      };
      if (signal?.aborted === true) return leave();
      if (this.#waiting.size === this.#queue?.waitingMax) return reject(this.#queue.full());
      this.#waiting.add(begin);
      signal?.addEventListener('abort', leave, { once: true });
    });
  }
}
