import type { Barrier } from '../../src/barrier/index.ts';
import { type Deferred, deferred } from '../../src/lib/index.ts';
import type { LogIndex, NodeId, Term } from '../../src/raft/index.ts';
import {
  encodeTransaction,
  type Store,
  type Transaction,
  type TransactionResult,
} from '../../src/store/index.ts';
import type { VaultBackend } from '../../src/vault/index.ts';

interface Proposal {
  readonly transaction: Transaction;
  readonly applied: Deferred<TransactionResult>;
}

/** The state of a new store. */
const alone = { term: 1 as Term, membership: { voters: [1 as NodeId], learners: [], removed: [] } };

/** A vault's backend on a real store, like a cluster of one node without a log. */
export class StoreBackend implements VaultBackend {
  readonly store: Store;
  readonly #barrier: Barrier;
  readonly namespaceKeys = { create: () => Promise.resolve(), destroy: () => Promise.resolve() };
  #proposed: Proposal[] = [];

  constructor(store: Store, barrier: Barrier) {
    this.store = store;
    this.#barrier = barrier;
  }

  barrier(): Barrier {
    return this.#barrier;
  }

  readonly stateAge = () => ({ ageMs: 0, inOutage: false });

  isLeader(): boolean {
    return true;
  }

  freshen(): Promise<void> {
    return Promise.resolve();
  }

  forward(): Promise<never> {
    return Promise.reject(new Error('There is no other node'));
  }

  /** All transactions of one turn are applied together, as with Raft. */
  commit(transaction: Transaction): Promise<TransactionResult> {
    const applied = deferred<TransactionResult>();
    if (this.#proposed.length === 0) setImmediate(() => void this.#apply());
    this.#proposed.push({ transaction, applied });
    return applied.promise;
  }

  async #apply(): Promise<void> {
    await this.store.whenWritable();
    const proposed = this.#proposed;
    this.#proposed = [];
    const first = this.store.revision + 1;
    const { term, membership } = first === 1 ? alone : this.store.applied();
    const entries = proposed.map(({ transaction }, at) => ({
      index: (first + at) as LogIndex,
      term,
      kind: 'command' as const,
      data: encodeTransaction(transaction),
    }));
    const results = this.store.apply(entries, membership);
    for (const [at, { applied }] of proposed.entries())
      applied.resolve(results[at] as TransactionResult);
  }
}
