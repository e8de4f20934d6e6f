import { createHash, timingSafeEqual } from 'node:crypto';

/** The symbol `inspect.custom`, without importing `node:util`, which takes longer to load than all of this folder. */
const INSPECTED: unique symbol = Symbol.for('nodejs.util.inspect.custom');

// A byte order mark is a character like any other. If it were dropped, two different names would become equal.
const utf8 = {
  encoder: new TextEncoder(),
  decoder: new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }),
};

export function utf8Bytes(text: string): Uint8Array {
  return utf8.encoder.encode(text);
}

/** Decodes UTF-8. @throws TypeError when `bytes` is not valid UTF-8. */
export function utf8Text(bytes: Uint8Array): string {
  return utf8.decoder.decode(bytes);
}

export function concatBytes(...parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const out = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    out.set(part, at);
    at += part.length;
  }
  return out;
}

/** Compares unsigned bytes lexicographically. Returns a negative number, zero or a positive number. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  return Buffer.compare(a, b);
}

/** Compares in constant time. The lengths are not secret. */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && timingSafeEqual(a, b);
}

/** Hashes the concatenation of all parts, with text as UTF-8. */
export function sha256(...parts: readonly (string | Uint8Array)[]): Uint8Array {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return new Uint8Array(hash.digest());
}

/** A `Buffer` over the same memory. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function hex(bytes: Uint8Array): string {
  return asBuffer(bytes).toString('hex');
}

/** Converts bytes to a string with one character per byte, which is a cheaper map key than hex. */
export function latin1Text(bytes: Uint8Array): string {
  return asBuffer(bytes).toString('latin1');
}

/** Decodes hex digits. @throws RangeError when `text` is not an even number of hex digits. */
export function fromHex(text: string): Uint8Array {
  if (!/^(?:[0-9a-f]{2})*$/i.test(text)) throw new RangeError('Not a hex string');
  return new Uint8Array(Buffer.from(text, 'hex'));
}

/**
 * Joins parts so that no two lists of parts give the same bytes: each is preceded by its length
 * (4 bytes, big-endian). For everything that is hashed or authenticated.
 */
export function lengthPrefixed(...parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += 4 + part.length;
  const out = new Uint8Array(length);
  const view = new DataView(out.buffer);
  let at = 0;
  for (const part of parts) {
    view.setUint32(at, part.length);
    out.set(part, at + 4);
    at += 4 + part.length;
  }
  return out;
}

/** Secret bytes that print as `[secret]`, and are overwritten when the scope of their `using` ends. */
export class SecretBytes implements Disposable {
  #bytes: Uint8Array | undefined;

  private constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Takes ownership: the caller must not keep or reuse `bytes`. */
  static take(bytes: Uint8Array): SecretBytes {
    return new SecretBytes(bytes);
  }

  /** Copies `bytes`, so that the caller may overwrite the original. */
  static copy(bytes: Uint8Array): SecretBytes {
    return new SecretBytes(Uint8Array.from(bytes));
  }

  /** Returns the secret bytes, which are valid until disposal. @throws Error after disposal. */
  reveal(): Uint8Array {
    if (this.#bytes === undefined) throw new Error('Secret bytes were already overwritten');
    return this.#bytes;
  }

  equals(other: SecretBytes): boolean {
    return equalBytes(this.reveal(), other.reveal());
  }

  [Symbol.dispose](): void {
    this.#bytes?.fill(0);
    this.#bytes = undefined;
  }

  toString(): string {
    return '[secret]';
  }

  toJSON(): string {
    return '[secret]';
  }

  [INSPECTED](): string {
    return '[secret]';
  }
}
