import { randomFillSync } from 'node:crypto';

/** The only source of randomness, so that a seed can replay a run. */
export interface Random {
  /** Returns `count` random bytes, which the caller owns. */
  bytes(count: number): Uint8Array;
  /** Fills `target` with the same fresh bytes that `bytes` would return for its length. */
  fill(target: Uint8Array): void;
  /** A uniform integer in `[0, bound)`, `bound` at most 2^32. */
  below(bound: number): number;
}

const LETTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789';

/** Letters and digits, all equally likely, for ids that people copy. */
export function randomLetters(random: Random, count: number): string {
  return Array.from({ length: count }, () => LETTERS[random.below(LETTERS.length)]).join('');
}

/** 128 random bits in the form of a UUID (RFC 9562 5.4), as clients expect ids to look. */
export function newUuid(random: Pick<Random, 'bytes'>): string {
  const bytes = Buffer.from(random.bytes(16));
  bytes[6] = ((bytes[6] ?? 0) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] ?? 0) & 0x3f) | 0x80;
  return bytes.toString('hex').replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}

const POOL_BYTES = 8192;

/**
 * The operating system's randomness, read in pools: one call into the kernel serves hundreds of nonces (a call for each
 * costs 60 to 90 microseconds, from the pool 0.1).
 */
export class SystemRandom implements Random {
  readonly #pool = Buffer.alloc(POOL_BYTES);
  #used = POOL_BYTES;

  bytes(count: number): Uint8Array {
    const out = new Uint8Array(count);
    this.fill(out);
    return out;
  }

  fill(target: Uint8Array): void {
    const count = target.length;
    if (count > POOL_BYTES) {
      randomFillSync(target);
      return;
    }
    if (this.#used + count > POOL_BYTES) {
      randomFillSync(this.#pool);
      this.#used = 0;
    }
    const from = this.#used;
    this.#used += count;
    // Copied one by one, because a view would cost more for so few bytes.
    for (let i = 0; i < count; i++) target[i] = this.#pool[from + i] ?? 0;
    // Used bytes are erased, so that they cannot be found in memory later.
    this.#pool.fill(0, from, this.#used);
  }

  below(bound: number): number {
    // Uses rejection sampling, because a plain remainder would favour small numbers.
    const limit = 2 ** 32 - (2 ** 32 % bound);
    for (;;) {
      const [a = 0, b = 0, c = 0, d = 0] = this.bytes(4);
      const value = ((a << 24) | (b << 16) | (c << 8) | d) >>> 0;
      if (value < limit) return value % bound;
    }
  }
}

/** A seeded generator (xoshiro128**, Blackman and Vigna 2018) for simulations and tests: never for keys or nonces. */
export class SeededRandom implements Random {
  readonly #state: [number, number, number, number];

  constructor(seed: number) {
    // splitmix32 spreads a small seed over the whole state.
    let x = seed >>> 0;
    const next = () => {
      x = (x + 0x9e3779b9) >>> 0;
      let z = x;
      z = Math.imul(z ^ (z >>> 16), 0x85ebca6b);
      z = Math.imul(z ^ (z >>> 13), 0xc2b2ae35);
      return (z ^ (z >>> 16)) >>> 0;
    };
    this.#state = [next(), next(), next(), next()];
  }

  uint32(): number {
    const s = this.#state;
    const scrambled = Math.imul(s[1], 5);
    const result = Math.imul((scrambled << 7) | (scrambled >>> 25), 9) >>> 0;
    const t = s[1] << 9;
    s[2] ^= s[0];
    s[3] ^= s[1];
    s[1] ^= s[2];
    s[0] ^= s[3];
    s[2] ^= t;
    s[3] = (s[3] << 11) | (s[3] >>> 21);
    return result;
  }

  /** A float in `[0, 1)`. */
  float(): number {
    return this.uint32() / 2 ** 32;
  }

  below(bound: number): number {
    return Math.floor(this.float() * bound);
  }

  bytes(count: number): Uint8Array {
    const out = new Uint8Array(count);
    this.fill(out);
    return out;
  }

  fill(target: Uint8Array): void {
    for (let i = 0; i < target.length; i++) target[i] = this.uint32() & 0xff;
  }
}
