import { systemClock } from '../../lib/index.ts';
import { quietLogger, quietMetrics } from '../../lib/telemetry/index.ts';
import { type Entry, type LogIndex, membershipAfter } from '../../raft/index.ts';
import type { KeyRange } from '../codec/records.ts';
import { decodeTransaction, encodeTransaction } from '../codec/transaction-codec.ts';
import { keyText } from '../disk/layer.ts';
import { inRange } from '../history.ts';
import { openStore } from '../open-store.ts';
import type { Store } from '../store.ts';
import type { Read, Transaction, TransactionResult } from '../transaction.ts';

export interface Replayed {
  readonly transaction: Transaction;
  readonly isApplied: boolean;
  /** The reads of revisions that the store did not have, but the leader did. */
  readonly trusted: readonly Read[];
}

export function openQuietStore(directory: string): Promise<Store> {
  return openStore({ directory, clock: systemClock, log: quietLogger, metrics: quietMetrics });
}

/**
 * Applies entries to a store that lacks records. A transaction that has read such a record would conflict, although it
 * was confirmed. So its read is trusted, until an entry has written the key.
 */
export class Replay {
  readonly #store: Store;
  readonly #isUncertain: (key: Uint8Array) => boolean;
  /** The keys (see `keyText`) that entries have written since the last gap, with their deadlines. */
  readonly written = new Map<string, number | undefined>();
  #deleted: KeyRange[] = [];
  /** The last revision before the first gap. */
  #gapAfter: number | undefined;

  constructor(store: Store, isUncertain: (key: Uint8Array) => boolean) {
    this.#store = store;
    this.#isUncertain = isUncertain;
  }

  /** Whether the entries alone determine the record of this key. */
  knows(key: Uint8Array): boolean {
    return this.written.has(keyText(key)) || this.isInDeletedRange(key);
  }

  isInDeletedRange(key: Uint8Array): boolean {
    return this.#deleted.some((range) => inRange(key, range));
  }

  /** @returns undefined if the entry is no transaction. */
  async apply(entry: Entry): Promise<Replayed | undefined> {
    const store = this.#store;
    await store.whenWritable?.();
    if (entry.index > store.revision + 1) await this.#skipTo(entry);
    const membership = membershipAfter(store.applied().membership, [entry]);
    const transaction = transactionIn(entry);
    if (transaction === undefined) return void store.apply([entry], membership);
    const trusted = transaction.reads.filter((read) => this.#trusts(read));
    const reads = transaction.reads.filter((read) => !trusted.includes(read));
    const data = trusted.length === 0 ? entry.data : encodeTransaction({ ...transaction, reads });
    const result = store.apply([{ ...entry, data }], membership)[0] as TransactionResult;
    const isApplied = result.kind === 'committed' && !result.replayed;
    for (const write of isApplied ? transaction.writes : []) {
      if (write.kind === 'delete-range') this.#deleted.push(write);
      else if (write.kind === 'put') this.written.set(keyText(write.key), write.expiresAtMs);
      else if (write.kind === 'delete') this.written.set(keyText(write.key), undefined);
    }
    return { transaction, isApplied, trusted };
  }

  #trusts({ key, revision }: Read): boolean {
    const mayBeInGap =
      this.#gapAfter !== undefined && (revision === 0 || revision > this.#gapAfter);
    if (!(mayBeInGap || this.#isUncertain(key)) || this.knows(key)) return false;
    using view = this.#store.view();
    const stored = view.get(key)?.revision ?? 0;
    // A read of an earlier revision than the stored one was a conflict in any case.
    return revision > stored || (revision === 0 && stored > 0);
  }

  async #skipTo({ index, term }: Entry): Promise<void> {
    this.#gapAfter ??= this.#store.revision;
    this.written.clear();
    this.#deleted = [];
    const data = encodeTransaction({ reads: [], writes: [] });
    const before: Entry = { index: (index - 1) as LogIndex, term, kind: 'command', data };
    await this.#store.jumpTo(before, this.#store.applied().membership);
  }
}

export function transactionIn({ kind, data }: Entry): Transaction | undefined {
  try {
    return kind === 'command' ? decodeTransaction(data) : undefined;
  } catch {
    // Every store skips a malformed transaction.
    return undefined;
  }
}
