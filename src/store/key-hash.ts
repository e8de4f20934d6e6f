import { randomFillSync } from 'node:crypto';
import { transactionLimits } from './limits.ts';

/** A buffer for reading a key four bytes at a time, because the key may begin at any address. */
const words = new Int32Array(transactionLimits.keyBytesMax / 4 + 4);
const bytes = Buffer.from(words.buffer);

/**
 * A 128-bit hash that represents a key, which has up to 200 bytes. Caches compare 105 of the bits. The chance that
 * two of a billion keys collide is 1 in 10^14, and then only on one node, whose digest would show the difference.
 *
 * The mixing is that of MurmurHash3 (x86, 128 bits), but its factors are random, too. With the well-known factors,
 * there are keys that collide for every seed.
 *
 * It holds one key at a time: the four words are those of the last one.
 */
export class KeyHash {
  readonly #seed = randomFillSync(new Int32Array(4));
  /** Random factors. They are odd, so that multiplication loses no information. */
  readonly #factors = randomFillSync(new Int32Array(4)).map((factor) => factor | 1);
  #key: Uint8Array | undefined;
  #text: string | undefined;
  a = 0;
  b = 0;
  c = 0;
  d = 0;

  take(key: Uint8Array): void {
    // The same key is often hashed several times in a row. Keys never change, so comparing references is enough.
    if (key === this.#key) return;
    this.#key = key;
    this.#text = undefined;
    const end = endOf(key.length);
    bytes.set(key);
    this.#mix(key.length, end);
  }

  /** Hashes a key in text form (see `keyText`). */
  takeText(text: string): void {
    if (text === this.#text) return;
    this.#text = text;
    this.#key = undefined;
    const end = endOf(text.length);
    bytes.write(text, 'latin1');
    this.#mix(text.length, end);
  }

  #mix(length: number, end: number): void {
    const seed = this.#seed;
    const factors = this.#factors;
    const f1 = factors[0] ?? 1;
    const f2 = factors[1] ?? 1;
    const f3 = factors[2] ?? 1;
    const f4 = factors[3] ?? 1;
    let a = (seed[0] ?? 0) ^ length;
    let b = (seed[1] ?? 0) ^ length;
    let c = (seed[2] ?? 0) ^ length;
    let d = (seed[3] ?? 0) ^ length;
    for (let at = 0; at < end << 2; at += 4) {
      a = rotateLeft(a ^ scatter(words[at] ?? 0, f1, 15, f2), 19) + b;
      a = (Math.imul(a, 5) + 0x561ccd1b) | 0;
      b = rotateLeft(b ^ scatter(words[at + 1] ?? 0, f2, 16, f3), 17) + c;
      b = (Math.imul(b, 5) + 0x0bcaa747) | 0;
      c = rotateLeft(c ^ scatter(words[at + 2] ?? 0, f3, 17, f4), 15) + d;
      c = (Math.imul(c, 5) + 0x96cd1c35) | 0;
      d = rotateLeft(d ^ scatter(words[at + 3] ?? 0, f4, 18, f1), 13) + a;
      d = (Math.imul(d, 5) + 0x32ac3b17) | 0;
    }
    // From here on no information is lost, because each step is reversible.
    a = finish((a + b + c + d) | 0);
    b = finish((b + a) | 0);
    c = finish((c + b) | 0);
    d = finish((d + c) | 0);
    this.a = (a + d) | 0;
    this.b = (b + this.a) | 0;
    this.c = (c + this.b) | 0;
    this.d = (d + this.c) | 0;
  }
}

/** The number of four-word blocks that a key takes. The last one is padded with zeros. */
function endOf(length: number): number {
  const end = (length + 15) >> 4;
  words.fill(0, (end << 2) - 4, end << 2);
  return end;
}

function scatter(value: number, first: number, bits: number, second: number): number {
  return Math.imul(rotateLeft(Math.imul(value, first), bits), second);
}

function rotateLeft(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits));
}

function finish(value: number): number {
  let mixed = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
