import { availableParallelism } from 'node:os';
import {
  CryptoThreads,
  deferred,
  FairQueue,
  type Requester,
  StrongroomError,
} from '../../lib/index.ts';

/** The threads and waiting requests of one tenant. One more thread stays free for the other tenants. */
const THREADS_MAX = 4;
const WAITING_MAX = 1_000;
/** The most RSA keys that are created in advance for each size. */
const STOCK_MAX = 3;
const STOCK_NICENESS = 10;

/**
 * Creates RSA keys in separate threads, because that takes from a tenth of a second to several seconds. Once a size was
 * requested, some keys of it are created in advance, while `keepsStock` is set. Only these have a low priority: on a
 * busy machine, a requested key would otherwise take longer than its request may.
 */
export class RsaKeys {
  readonly #requested: CryptoThreads;
  readonly #ahead = new CryptoThreads(1, STOCK_NICENESS);
  readonly #queue: FairQueue;
  readonly #stock: Map<number, Uint8Array[]>;
  #waitingCount = 0;
  #keepsStock = false;

  /** @param stock the keys that were created in advance, for each size that was requested. */
  constructor(
    threadsMax = Math.min(THREADS_MAX, Math.max(1, availableParallelism() - 1)),
    stock = new Map<number, Uint8Array[]>(),
  ) {
    this.#requested = new CryptoThreads(threadsMax + 1, 0);
    this.#queue = new FairQueue({
      runningMax: threadsMax + 1,
      tenantRunningMax: threadsMax,
      waitingMax: [WAITING_MAX],
      full: tooMany,
    });
    this.#stock = stock;
  }

  /**
   * Returns an RSA key from the stock, or waits for a new one.
   * @returns the private key as PKCS#8, in DER.
   * @throws StrongroomError `request.overloaded`, and the reason of the signal once it is cancelled.
   */
  async take(bits: number, requester: Requester = {}): Promise<Uint8Array> {
    requester.signal?.throwIfAborted();
    const stock = this.#stock.get(bits) ?? [];
    this.#stock.set(bits, stock);
    try {
      return stock.shift() ?? (await this.#wait(bits, requester));
    } finally {
      this.#work();
    }
  }

  /** A caller that cancels gets its error at once, although a thread cannot be interrupted. */
  async #wait(bits: number, requester: Requester): Promise<Uint8Array> {
    const { signal } = requester;
    const { promise, resolve, reject } = deferred<Uint8Array>();
    const leave = () => reject(signal?.reason);
    const create = async () => {
      const pkcs8 = this.#stock.get(bits)?.shift() ?? (await this.#requested.create(bits));
      if (signal?.aborted === true) this.#store(bits, pkcs8);
      else resolve(pkcs8);
    };
    signal?.addEventListener('abort', leave, { once: true });
    this.#waitingCount++;
    this.#queue.run(requester, create).catch(reject);
    try {
      return await promise;
    } finally {
      this.#waitingCount--;
      signal?.removeEventListener('abort', leave);
    }
  }

  keepStock(): void {
    this.#keepsStock = true;
    this.#work();
  }

  /** Overwrites the keys that were created in advance, and creates no more until `keepStock`. */
  wipeStock(): void {
    this.#keepsStock = false;
    for (const keys of this.#stock.values()) for (const key of keys.splice(0)) key.fill(0);
  }

  #work(): void {
    // Only pending requests keep the process alive, not the stock.
    this.#requested.keepProcess(this.#waitingCount > 0);
    if (this.#keepsStock && this.#waitingCount === 0 && !this.#ahead.areBusy) {
      const short = [...this.#stock].find(([, keys]) => keys.length < STOCK_MAX);
      if (short !== undefined) void this.#createAhead(short[0]);
    }
  }

  async #createAhead(bits: number): Promise<void> {
    const creating = this.#ahead.create(bits);
    this.#ahead.keepProcess(false);
    const created = await creating.catch(() => undefined);
    // After a failure nothing is started, because a thread that cannot start would be restarted forever. The next
    // request tries again.
    if (created === undefined) return;
    this.#store(bits, created);
    this.#work();
  }

  #store(bits: number, pkcs8: Uint8Array): void {
    if (this.#keepsStock) this.#stock.get(bits)?.push(pkcs8);
    else pkcs8.fill(0);
  }
}

function tooMany(): StrongroomError {
  return new StrongroomError(
    'request.overloaded',
    'Cannot create an RSA key: too many other requests are waiting for one, retry later',
  );
}
