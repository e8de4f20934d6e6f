import { type Clock, deferred, hasCode } from '../../lib/index.ts';
import type { StorageTransaction } from '../storage/storage.ts';
import type { Pace } from './duty-pacing.ts';
import { HANDOVER_CODES, type Transact } from './transact.ts';

/** If one job in a group waits forever for something outside the store, the next group starts after this time. */
const GROUP_MS = 30_000;

interface Waiting {
  readonly work: (storage: StorageTransaction) => unknown;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Combines jobs that start together into one transaction. A log entry with its replication and sync costs as much for
 * one expired record as for thirty, and requests wait for it.
 */
export class SharedTransactions {
  readonly #alone: Transact;
  readonly #clock: Clock;
  readonly #pace: Pace;
  #waiting: Waiting[] = [];
  #isRunning = false;

  /** @param alone runs a job in its own transaction. */
  constructor(alone: Transact, clock: Clock, pace: Pace) {
    this.#alone = alone;
    this.#clock = clock;
    this.#pace = pace;
  }

  /** Each job sees the writes of the previous ones. */
  readonly transact: Transact = (work) =>
    new Promise((resolve, reject) => {
      this.#waiting.push({ work, resolve: resolve as (result: unknown) => void, reject });
      if (!this.#isRunning) void this.#run();
    });

  /** While one transaction runs, the next group collects. */
  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      await this.#pace.turn();
      // Lets jobs that start after the previous group join this one.
      await new Promise((resolve) => setImmediate(resolve));
      const group = this.#waiting;
      this.#waiting = [];
      const { promise: isLate, resolve } = deferred<void>();
      const limit = this.#clock.after(GROUP_MS, resolve);
      await Promise.race([this.#settle(group), isLate]);
      limit.cancel();
    }
    this.#isRunning = false;
  }

  /** Runs a group of jobs and settles their promises. It never rejects. */
  async #settle(group: readonly Waiting[]): Promise<void> {
    try {
      const results = await this.#together(group);
      for (const [at, { resolve }] of group.entries()) resolve(results[at]);
    } catch (error) {
      // The transaction may have been committed, or another node will do it.
      if (hasCode(error, ...HANDOVER_CODES)) for (const { reject } of group) reject(error);
      // One job failed, or the transaction was too large. Each gets its own transaction, so that one failure doesn't
      // block the others.
      else for (const { work, resolve, reject } of group) this.#alone(work).then(resolve, reject);
    }
  }

  /** Runs the group as one job. */
  #together(group: readonly Waiting[]): Promise<readonly unknown[]> {
    return this.#alone(async (storage) => {
      const results: unknown[] = [];
      let tookMs = 0;
      for (const { work } of group) {
        await this.#pace.goOn();
        const begunAtMs = this.#clock.monotonicMs();
        results.push(await work(storage));
        tookMs += this.#clock.monotonicMs() - begunAtMs;
      }
      this.#pace.took(tookMs);
      return results;
    });
  }
}
