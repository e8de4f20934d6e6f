import { memoryBudget, type Payload } from '../../../lib/index.ts';

/** Limit for the responses that wait for their audit records. One more response may exceed it. */
const BYTES_MAX = 64 * 1024 * 1024;
/** Estimated size of one item of a list. */
const ITEM_BYTES = 64;

/**
 * Limits the memory of responses that wait until their audit records are written. Thousands of small requests may
 * arrive at once, each for a large secret. Above the limit, requests wait in order of arrival before they read
 * anything.
 */
export class ResponseBudget {
  readonly #bytesMax: number;
  #heldBytes = 0;
  #waiting: (() => void)[] = [];
  #isWaking = false;

  constructor(bytesMax = memoryBudget.scaled(BYTES_MAX)) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Waits for capacity in the budget.
   * @returns undefined if the request may go on now. Otherwise await it, then call `hold` in the same event loop turn.
   */
  enter(): Promise<void> | undefined {
    if (this.#waiting.length === 0 && this.#heldBytes < this.#bytesMax) return undefined;
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Counts a response against the budget. @returns a function to call once, when the response was sent or dropped. */
  hold(response: Payload): () => void {
    const bytes = bytesOf(response);
    this.#heldBytes += bytes;
    return () => {
      this.#heldBytes -= bytes;
      if (this.#waiting.length > 0 && !this.#isWaking) void this.#wake();
    };
  }

  async #wake(): Promise<void> {
    this.#isWaking = true;
    while (this.#heldBytes < this.#bytesMax) {
      const next = this.#waiting.shift();
      if (next === undefined) break;
      next();
      // The next request runs first, and calls `hold`, so that its response is counted here.
      await Promise.resolve();
    }
    this.#isWaking = false;
  }
}

/** Estimates the size of a response from its large parts only, because this runs for every response. */
function bytesOf(response: Payload): number {
  let bytes = 0;
  for (const name in response) {
    const value = response[name];
    if (value instanceof Uint8Array || typeof value === 'string') bytes += value.length;
    else if (Array.isArray(value)) bytes += value.length * ITEM_BYTES;
  }
  return bytes;
}
