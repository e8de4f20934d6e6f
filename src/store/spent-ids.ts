import { KeyHash } from './key-hash.ts';
import type { HashWords } from './key-table.ts';

/** The ids in one table. It has twice as many slots, so half of them stay free. */
const TABLE_IDS = 2 ** 18;
const SLOTS = 2 * TABLE_IDS;
/** The most tables: enough for 1.8 million ids, in 32 MB. */
const TABLES_MAX = 8;

interface Table {
  /** Two words of each id's hash; both are 0 in a free slot. */
  readonly words: Int32Array;
  taken: number;
}

/**
 * The ids of requests that are so old that their results are forgotten. Without them, a client that repeats such a
 * request without saying so would overwrite a newer value with an old one.
 *
 * It stores 64 bits of a randomly seeded hash, so a new id is mistaken for a spent one once in 10^13 requests.
 */
export class SpentIds {
  readonly hash = new KeyHash();
  /** The tables of spent ids, oldest first. */
  readonly #tables: Table[] = [];

  add({ a, b }: Pick<HashWords, 'a' | 'b'>): void {
    let table = this.#tables.at(-1);
    if (table === undefined || table.taken >= TABLE_IDS) {
      if (this.#tables.length >= TABLES_MAX) this.#tables.shift();
      table = { words: new Int32Array(2 * SLOTS), taken: 0 };
      this.#tables.push(table);
    }
    const at = slotOf(table.words, a, b);
    table.words[at] = a;
    table.words[at + 1] = b;
    table.taken++;
  }

  has({ a, b }: Pick<HashWords, 'a' | 'b'>): boolean {
    return this.#tables.some(({ words }) => {
      const at = slotOf(words, a, b);
      return words[at] !== 0 || words[at + 1] !== 0;
    });
  }
}

/** The slot of the id, or the free one where it would go. */
function slotOf(words: Int32Array, a: number, b: number): number {
  for (let slot = a & (SLOTS - 1); ; slot = (slot + 1) & (SLOTS - 1)) {
    const at = 2 * slot;
    const [first, second] = [words[at], words[at + 1]];
    if ((first === a && second === b) || (first === 0 && second === 0)) return at;
  }
}
