import { namespaceOfKey } from '../../barrier/index.ts';
import {
  type Cancellation,
  hex,
  KeyedMutex,
  type Requester,
  StrongroomError,
  throwIfAborted,
  unreachable,
} from '../../lib/index.ts';
import type { Transaction, TransactionResult } from '../../store/index.ts';
import type { StorageTransaction } from './storage.ts';
import type { StorageAccess } from './storage-access.ts';

/** The most attempts of a transaction. It is hardly reached, because after two they run one at a time. */
export const ATTEMPTS_MAX = 16;

export interface RunOptions<T> extends Requester {
  readonly signal: Cancellation;
  readonly requestId?: Uint8Array | undefined;
  /** The stored answer for retries with this request id. */
  readonly receipt?: ((result: T) => Uint8Array) | undefined;
  /** Absent for background jobs. */
  readonly checks?: TransactionChecks | undefined;
}

/** Called in this order in each attempt. Each throws to refuse the transaction. See `request/writes/commit-checks.ts`. */
export interface TransactionChecks {
  beforeWork(storage: StorageTransaction): void;
  /** Await the result if there is one. @param isEmpty nothing will be proposed. */
  afterWork(transaction: Transaction, isEmpty: boolean): Promise<void> | undefined;
  /** Counts the transaction against limits, immediately before it is proposed. */
  reserve(transaction: Transaction): Reservation | undefined;
}

export interface Reservation {
  /** Runs as soon as the commit has any outcome. */
  readonly release: (() => void) | undefined;
  /** Runs after a conflict, because nothing was stored. */
  readonly refund?: (() => void) | undefined;
}

export type RunOutcome<T> =
  | {
      readonly kind: 'done';
      readonly result: T;
      readonly revision: number;
      /** Set if there was nothing to write, so that no majority has seen the transaction. */
      readonly isUncommitted?: true;
    }
  /** An earlier transaction with this request id had already succeeded. */
  | {
      readonly kind: 'replayed';
      readonly revision: number;
      readonly receipt: Uint8Array | undefined;
    };

/** Runs work as one transaction of the store, and repeats it if data that it has read was changed in the meantime. */
export class TransactionRunner {
  readonly #storage: StorageAccess;
  readonly #commit: (tx: Transaction, signal: Cancellation) => Promise<TransactionResult>;
  readonly #mutex: KeyedMutex;

  constructor(
    storage: StorageAccess,
    commit: (tx: Transaction, signal: Cancellation) => Promise<TransactionResult>,
    mutex = new KeyedMutex(),
  ) {
    this.#storage = storage;
    this.#commit = commit;
    this.#mutex = mutex;
  }

  /** A runner for another storage that shares this one's locks. */
  on(storage: StorageAccess): TransactionRunner {
    return new TransactionRunner(storage, this.#commit, this.#mutex);
  }

  /**
   * Runs `work` in a transaction and commits it. If many change the same record, only one succeeds each time, so those
   * that fail twice run one at a time in each namespace.
   * @throws StrongroomError `store.conflict` after `ATTEMPTS_MAX`, what `work` throws, and what proposing throws.
   */
  async run<T>(
    work: (storage: StorageTransaction) => T | Promise<T>,
    options: RunOptions<T>,
  ): Promise<RunOutcome<T>> {
    let held: string | undefined;
    try {
      for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        const outcome = await this.#attempt(work, options);
        if (outcome.kind !== 'conflict') return outcome;
        const lock = lockOf(outcome.key);
        if (attempt === 0 || lock === held) continue;
        // Only one lock is held at a time, so there is no deadlock.
        if (held !== undefined) this.#mutex.release(held);
        held = lock;
        await this.#mutex.acquire(lock);
      }
    } finally {
      if (held !== undefined) this.#mutex.release(held);
    }
    throw new StrongroomError(
      'store.conflict',
      `Cannot commit: the data that the request reads was changed ${ATTEMPTS_MAX} times meanwhile, retry later`,
    );
  }

  /** Commits a transaction while another is open. It has a lock of its own, because the open one may hold this one's. */
  commitFirst(work: (storage: StorageTransaction) => void, signal: Cancellation): Promise<unknown> {
    return new TransactionRunner(this.#storage, this.#commit).run(work, { signal });
  }

  async #attempt<T>(
    work: (storage: StorageTransaction) => T | Promise<T>,
    options: RunOptions<T>,
  ): Promise<RunOutcome<T> | Extract<TransactionResult, { kind: 'conflict' }>> {
    const { checks } = options;
    throwIfAborted(options.signal);
    const storage = this.#storage.transaction(options);
    let result: T;
    let transaction: Transaction;
    const readAt = storage.revision;
    try {
      checks?.beforeWork(storage);
      const pending = work(storage);
      result = pending instanceof Promise ? await pending : pending;
      const checking = storage.check(this, options.signal);
      if (checking !== undefined) await checking;
      transaction = storage.toTransaction(options.requestId, options.receipt?.(result));
    } finally {
      // Closed before waiting for the commit, because an open view keeps old data in memory.
      storage[Symbol.dispose]();
    }
    const isEmpty = transaction.writes.length === 0 && transaction.requestId === undefined;
    const confirming = checks?.afterWork(transaction, isEmpty);
    if (confirming !== undefined) await confirming;
    if (isEmpty) return { kind: 'done', result, revision: readAt, isUncommitted: true };
    const reservation = checks?.reserve(transaction);
    let outcome: TransactionResult;
    try {
      outcome = await this.#commit(transaction, options.signal);
    } finally {
      reservation?.release?.();
    }
    switch (outcome.kind) {
      case 'committed':
        return outcome.replayed
          ? { kind: 'replayed', revision: outcome.revision, receipt: outcome.receipt }
          : { kind: 'done', result, revision: outcome.revision };
      case 'conflict':
        reservation?.refund?.();
        return outcome;
      default:
        return unreachable(outcome);
    }
  }
}

/** The conflicts of a namespace share one lock, because each conflict in a busy folder names another record. */
function lockOf(key: Uint8Array): string {
  const namespace = namespaceOfKey(key);
  return namespace === undefined ? '' : hex(namespace);
}
