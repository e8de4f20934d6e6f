import type { Location } from '../../barrier/index.ts';
import { StrongroomError } from '../../lib/index.ts';
import type { Write } from '../../store/index.ts';
import { type Keyed, KeyMap } from './key-map.ts';

/** Limit on the writes of one transaction. The store has its own limit, also on bytes. */
const WRITES_MAX = 16_384;

/** An encrypted record that will be written. */
export interface PendingPut extends Keyed {
  readonly location: Location;
}

/** A buffered write. Its value is already encrypted, so no plaintext stays in memory. */
interface Pending extends Keyed {
  readonly write: Extract<Write, { kind: 'put' | 'delete' }>;
  /** The record's location; absent for deletions and for records that aren't encrypted. */
  readonly location: Location | undefined;
}

/** The writes of a transaction, and how they change its own reads. */
export class PendingWrites {
  readonly #byKey = new KeyMap<Pending>();
  readonly #ranges: { readonly start: Uint8Array; readonly end: Uint8Array }[] = [];

  get size(): number {
    return this.#byKey.size + this.#ranges.length;
  }

  add(write: Pending['write'], location?: Location): void {
    this.#byKey.set({ key: write.key, write, location });
    this.#checkSize();
  }

  addRange(start: Uint8Array, end: Uint8Array): void {
    this.#byKey.filter((key) => !isWithin(key, start, end));
    this.#ranges.push({ start, end });
    this.#checkSize();
  }

  /** The value that the key will have; undefined if the transaction hasn't changed it. */
  find(key: Uint8Array): { readonly value: Uint8Array | undefined } | undefined {
    const pending = this.#byKey.get(key);
    if (pending !== undefined) {
      return { value: pending.write.kind === 'put' ? pending.write.value : undefined };
    }
    for (const { start, end } of this.#ranges) {
      if (isWithin(key, start, end)) return { value: undefined };
    }
    return undefined;
  }

  isDeleted(key: Uint8Array): boolean {
    const pending = this.find(key);
    return pending !== undefined && pending.value === undefined;
  }

  /** Encrypted records that will be written within a range of store keys. */
  putsWithin(start: Uint8Array, end: Uint8Array): readonly PendingPut[] {
    const puts: PendingPut[] = [];
    for (const { key, location } of this.#byKey.values()) {
      if (location !== undefined && isWithin(key, start, end)) puts.push({ key, location });
    }
    return puts;
  }

  /** The writes in order. Deleted ranges come first, because any remaining write in them was made later. */
  toWrites(): readonly Write[] {
    const writes = this.#byKey.values().map(({ write }) => write);
    if (this.#ranges.length === 0) return writes;
    const ranges = this.#ranges.map(
      ({ start, end }): Write => ({ kind: 'delete-range', start, end }),
    );
    return [...ranges, ...writes];
  }

  #checkSize(): void {
    if (this.size <= WRITES_MAX) return;
    throw new StrongroomError(
      'store.transaction-too-large',
      `Cannot write more than ${WRITES_MAX} records in one transaction, split it`,
    );
  }
}

function isWithin(key: Uint8Array, start: Uint8Array, end: Uint8Array): boolean {
  return Buffer.compare(start, key) <= 0 && Buffer.compare(key, end) < 0;
}
