import type { Barrier } from '../../src/barrier/index.ts';
import { type Deferred, deferred, latin1Text, systemClock } from '../../src/lib/index.ts';
import {
  type AppliedListener,
  type Revision,
  ScanPace,
  type Store,
  type StoredValue,
  type Transaction,
  type TransactionResult,
  type View,
} from '../../src/store/index.ts';
import type { VaultBackend } from '../../src/vault/index.ts';

interface Proposal {
  readonly transaction: Transaction;
  readonly applied: Deferred<TransactionResult>;
}

/** The simplest possible backend of a vault, because its cost isn't measured here. */
export class MemoryBackend implements VaultBackend {
  readonly #barrier: Barrier;
  readonly #rows = new Map<string, StoredValue>();
  readonly #listeners = new Set<AppliedListener>();
  readonly store: Store;
  readonly namespaceKeys = { create: () => Promise.resolve(), destroy: () => Promise.resolve() };
  #proposed: Proposal[] = [];
  #revision = 0 as Revision;

  constructor(barrier: Barrier) {
    this.#barrier = barrier;
    const revision = () => this.#revision;
    this.store = {
      get revision() {
        return revision();
      },
      scans: new ScanPace(systemClock),
      view: () => this.#view(),
      receiptOf: () => undefined,
      onApplied: (listener: AppliedListener) => {
        this.#listeners.add(listener);
        return () => this.#listeners.delete(listener);
      },
      countedFolders: () => undefined,
    } as unknown as Store;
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

  /** All transactions of one turn are applied together, but each has its own result. */
  commit(transaction: Transaction): Promise<TransactionResult> {
    const applied = deferred<TransactionResult>();
    if (this.#proposed.length === 0) setImmediate(() => this.#apply());
    this.#proposed.push({ transaction, applied });
    return applied.promise;
  }

  #apply(): void {
    const proposed = this.#proposed;
    this.#proposed = [];
    const changed: Uint8Array[] = [];
    const results = proposed.map(({ transaction }) => this.#applyOne(transaction, changed));
    for (const listener of this.#listeners) listener(changed, this.#revision, []);
    for (const [at, { applied }] of proposed.entries()) {
      const result = results[at];
      if (result !== undefined) applied.resolve(result);
    }
  }

  #applyOne({ reads, writes }: Transaction, changed: Uint8Array[]): TransactionResult {
    for (const { key, revision } of reads) {
      const present = this.#rows.get(nameOf(key))?.revision ?? 0;
      if (present !== revision) return { kind: 'conflict', key };
    }
    const revision = (this.#revision + 1) as Revision;
    this.#revision = revision;
    for (const write of writes) {
      if (write.kind === 'delete') this.#rows.delete(nameOf(write.key));
      if (write.kind === 'put') {
        this.#rows.set(nameOf(write.key), { value: write.value.slice(), revision });
      }
      if ('key' in write) changed.push(write.key);
    }
    return { kind: 'committed', revision, replayed: false, receipt: undefined };
  }

  #view(): View {
    return {
      revision: this.#revision,
      get: (key) => this.#rows.get(nameOf(key)),
      range: () => Promise.resolve([]),
      isDiskSlow: false,
      preload: () => undefined,
      isKnownEmpty: () => false,
      [Symbol.dispose]: () => undefined,
    };
  }
}

function nameOf(key: Uint8Array): string {
  return latin1Text(key);
}
