import type { KeyHash } from './key-hash.ts';

const BITS_A_KEY = 10;
/** A key sets one bit in each word of one block, which a processor fetches at once. */
const BLOCK_WORDS = 8;
const BLOCK_BITS = BLOCK_WORDS * 32;
/** Odd multipliers from Apache Parquet's Bloom filter. Each selects another bit from the same hash. */
const SALTS = Uint32Array.of(
  0x47b6137b,
  0x44974d91,
  0x8824ad5b,
  0xa2b7289d,
  0x705495c7,
  0x2df1424b,
  0x9efc4947,
  0x5c6bfb31,
);

/**
 * A Bloom filter of keys, in blocks (Putze, Sanders and Singler 2007). A key that it does not contain was never added.
 * For others, about one in a hundred answers is wrong when it contains as many keys as it was created for.
 */
export class KeyFilter {
  readonly #words: Uint32Array;
  readonly #blockMask: number;
  readonly #hash: KeyHash;

  constructor(keys: number, bytesMax: number, hash: KeyHash) {
    this.#hash = hash;
    let blocks = 1;
    while (blocks * BLOCK_BITS < keys * BITS_A_KEY && blocks * BLOCK_BITS * 2 <= bytesMax * 8) {
      blocks *= 2;
    }
    this.#words = new Uint32Array(blocks * BLOCK_WORDS);
    this.#blockMask = blocks - 1;
  }

  add(key: Uint8Array): void {
    const block = this.#blockOf(key);
    for (let at = 0; at < BLOCK_WORDS; at++) {
      const word = this.#words[block + at] ?? 0;
      this.#words[block + at] = word | this.#bit(at);
    }
  }

  mayHold(key: Uint8Array): boolean {
    const block = this.#blockOf(key);
    for (let at = 0; at < BLOCK_WORDS; at++) {
      if (((this.#words[block + at] ?? 0) & this.#bit(at)) === 0) return false;
    }
    return true;
  }

  /** The first word of the key's block. */
  #blockOf(key: Uint8Array): number {
    this.#hash.take(key);
    return (this.#hash.b & this.#blockMask) * BLOCK_WORDS;
  }

  #bit(at: number): number {
    return 1 << (Math.imul(this.#hash.c, SALTS[at] ?? 1) >>> 27);
  }
}
