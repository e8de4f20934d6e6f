import { type PieceList, ROW_BYTES, type Row, rowAt } from './piece-list.ts';

/**
 * Finds pieces of an earlier backup by digest. A large vault has millions, so the index is outside of the heap. It
 * takes about twelve bytes for each piece in addition to the list.
 */
export class KnownPieces {
  readonly #rows: Buffer;
  /** A hash table with open addressing. It holds row numbers from 1 on, and 0 in empty slots. */
  readonly #table: Uint32Array;

  readonly #numbers: ReadonlyMap<number, number>;

  /** @param numbers the packs whose pieces may be shared, each with its number in the new backup. */
  constructor({ rows }: Pick<PieceList, 'rows'>, numbers: ReadonlyMap<number, number>) {
    this.#numbers = numbers;
    const count = rows.length / ROW_BYTES;
    this.#rows = rows;
    this.#table = new Uint32Array(2 ** Math.ceil(Math.log2(2 * count + 2)));
    for (let number = 1; number <= count; number++) {
      const { digest, pack } = this.#row(number);
      if (!numbers.has(pack)) continue;
      let slot = this.#slotOf(digest);
      while (this.#table[slot] !== 0) slot = this.#after(slot);
      this.#table[slot] = number;
    }
  }

  find(digest: Buffer): Row | undefined {
    for (let slot = this.#slotOf(digest); ; slot = this.#after(slot)) {
      const number = this.#table[slot] ?? 0;
      if (number === 0) return undefined;
      const row = this.#row(number);
      if (!digest.equals(row.digest)) continue;
      return { ...row, pack: this.#numbers.get(row.pack) ?? row.pack };
    }
  }

  #row(number: number): Row {
    return rowAt(this.#rows, (number - 1) * ROW_BYTES);
  }

  #slotOf(digest: Uint8Array): number {
    const [a = 0, b = 0, c = 0, d = 0] = digest;
    return (((a << 24) | (b << 16) | (c << 8) | d) >>> 0) % this.#table.length;
  }

  #after(slot: number): number {
    return (slot + 1) % this.#table.length;
  }
}
