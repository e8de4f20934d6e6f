import { hash } from 'node:crypto';

/** The block size of SHA-256. */
const BLOCK_BYTES = 64;
const DIGEST_BYTES = 32;
const [INNER_PAD, OUTER_PAD] = [0x36, 0x5c];
/** The most bytes of UTF-8 that one UTF-16 unit takes. */
const UTF8_BYTES_MAX = 3;
/** Size of the buffer that all messages share. Larger ones are rare. */
const SHARED_BUFFER_BYTES = 16 * 1024;
/** Most messages are not longer than this. For them, the view of the hashed bytes is reused, too. */
const SHORT_BYTES = 256;

/**
 * HMAC-SHA256 (RFC 2104) under one key, for many short messages. It hashes a reused buffer twice, because a new HMAC
 * object for each message takes half as long again.
 */
export class KeyedDigest implements Disposable {
  /** The key XOR the inner pad, followed by the message. */
  #inner = Buffer.alloc(BLOCK_BYTES + SHARED_BUFFER_BYTES);
  /** Views of the key and a short message, by the length of the message. */
  readonly #views: Uint8Array[] = [];
  /** The key XOR the outer pad, followed by the inner digest. */
  readonly #outer = Buffer.alloc(BLOCK_BYTES + DIGEST_BYTES);

  /** @param key is copied. It has one block at most, and usually 32 bytes. */
  constructor(key: Uint8Array) {
    if (key.length > BLOCK_BYTES) throw new RangeError('The key is longer than a block');
    for (let at = 0; at < BLOCK_BYTES; at++) {
      this.#inner[at] = (key[at] ?? 0) ^ INNER_PAD;
      this.#outer[at] = (key[at] ?? 0) ^ OUTER_PAD;
    }
  }

  /** Hashes the bytes, or a text's UTF-8. @returns 64 hex digits */
  hex(message: string | Uint8Array): string {
    const length = this.#write(message);
    // A string with one character for each byte, because a buffer would be allocated outside the heap.
    const digest = hash('sha256', this.#keyAnd(length), 'binary');
    this.#outer.write(digest, BLOCK_BYTES, 'latin1');
    this.#forget(BLOCK_BYTES + length);
    return hash('sha256', this.#outer, 'hex');
  }

  #keyAnd(length: number): Uint8Array {
    if (length > SHORT_BYTES) return this.#inner.subarray(0, BLOCK_BYTES + length);
    this.#views[length] ??= this.#inner.subarray(0, BLOCK_BYTES + length);
    return this.#views[length];
  }

  #write(message: string | Uint8Array): number {
    const bytesMax = typeof message === 'string' ? message.length * UTF8_BYTES_MAX : message.length;
    if (BLOCK_BYTES + bytesMax > this.#inner.length) this.#reserve(BLOCK_BYTES + bytesMax);
    if (typeof message === 'string') return this.#inner.write(message, BLOCK_BYTES, 'utf8');
    this.#inner.set(message, BLOCK_BYTES);
    return message.length;
  }

  #reserve(bytes: number): void {
    const larger = Buffer.alloc(bytes);
    this.#inner.copy(larger, 0, 0, BLOCK_BYTES);
    this.#inner.fill(0);
    this.#inner = larger;
    this.#views.length = 0;
  }

  /** Erases the message, because messages are secrets. */
  #forget(end: number): void {
    this.#inner.fill(0, BLOCK_BYTES, end);
    if (this.#inner.length > BLOCK_BYTES + SHARED_BUFFER_BYTES)
      this.#reserve(BLOCK_BYTES + SHARED_BUFFER_BYTES);
  }

  [Symbol.dispose](): void {
    this.#inner.fill(0);
    this.#outer.fill(0);
  }
}
