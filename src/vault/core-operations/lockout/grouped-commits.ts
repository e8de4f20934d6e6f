import { CancelSource, invariant } from '../../../lib/index.ts';
import { runTask, taskGeneration } from '../../../lib/jobs/index.ts';
import type { StorageTransaction } from '../../storage/storage.ts';
import type { TransactionRunner } from '../../storage/transaction-runner.ts';

const GROUP_MAX = 256;

interface Waiting {
  readonly generation: number;
  readonly work: (storage: StorageTransaction) => unknown;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Runs one transaction at a time. Work that arrives meanwhile shares the next one, so the log grows by one entry at a
 * time. The work must be small and must not throw, because an error fails the whole group.
 */
export class GroupedCommits {
  readonly #runner: TransactionRunner;
  #waiting: Waiting[] = [];
  #isRunning = false;

  constructor(runner: TransactionRunner) {
    this.#runner = runner;
  }

  /** Commits work in the next transaction, even if the client is gone. @throws StrongroomError */
  run<T>(work: (storage: StorageTransaction) => T): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      this.#waiting.push({
        generation: taskGeneration(),
        work,
        resolve: resolve as (result: unknown) => void,
        reject,
      });
      if (!this.#isRunning) void this.#goOn();
    });
  }

  async #goOn(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      const group = this.#waiting.splice(0, GROUP_MAX);
      try {
        const commit = () =>
          this.#runner.run((storage) => group.map(({ work }) => work(storage)), {
            signal: new CancelSource(),
          });
        const outcome = await runTask(commit, Math.min(...group.map((one) => one.generation)));
        invariant(outcome.kind === 'done', 'Only requests with an id are replayed');
        for (const [at, { resolve }] of group.entries()) resolve(outcome.result[at]);
      } catch (error) {
        for (const { reject } of group) reject(error);
      }
    }
    this.#isRunning = false;
  }
}
