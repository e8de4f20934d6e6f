/** The bytes are not what a `ByteWriter` wrote. Callers wrap this error, because they know what the bytes should be. */
export class CodecError extends Error {
  override readonly name: string = 'CodecError';
}

/** The bytes have a format that a later release introduced. */
export class NewerFormatError extends CodecError {
  override readonly name = 'NewerFormatError';
}

const NOTHING = new Uint8Array();

/** Reads what `ByteWriter` wrote; strict, so that one value has one encoding. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get left(): number {
    return this.#bytes.length - this.#at;
  }

  u8(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) throw cutShort(1);
    this.#at++;
    return byte;
  }

  varint(): number {
    let value = 0;
    let scale = 1;
    for (let count = 0; count < 8; count++) {
      const byte = this.u8();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (byte === 0 && count > 0) throw new CodecError('A number has more bytes than it needs');
        if (!Number.isSafeInteger(value)) throw new CodecError('A number is too large');
        return value;
      }
      scale *= 0x80;
    }
    throw new CodecError('A number has no end');
  }

  count(max: number, what: string): number {
    const value = this.varint();
    if (value > max) throw new CodecError(`${value} ${what}, at most ${max} are allowed`);
    return value;
  }

  /** Reads `length` bytes as a view into the input, without a copy. */
  raw(length: number): Uint8Array {
    if (length === 0) return NOTHING;
    if (this.left < length) throw cutShort(length - this.left);
    // Returns a plain Uint8Array, because `slice` of a `Buffer` would not copy.
    const { buffer, byteOffset } = this.#bytes;
    const part = new Uint8Array(buffer, byteOffset + this.#at, length);
    this.#at += length;
    return part;
  }

  bytes(max: number, what: string): Uint8Array {
    return this.raw(this.count(max, `bytes of ${what}`));
  }

  skip(length: number): void {
    if (this.left < length) throw cutShort(length - this.left);
    this.#at += length;
  }

  end(): void {
    if (this.left !== 0) throw new CodecError(`${this.left} bytes too many`);
  }
}

function cutShort(missing: number): CodecError {
  return new CodecError(`Cut short: ${missing} bytes missing`);
}

/** Reads four bytes, big-endian. They must be there. */
export function readU32(source: Uint8Array, at: number): number {
  let value = 0;
  for (let next = at; next < at + 4; next++) value = value * 0x100 + (source[next] ?? 0);
  return value;
}

/** Reads eight bytes, big-endian. They must be there. @throws CodecError over 2^53. */
export function readU64(source: Uint8Array, at: number): number {
  const value = readU32(source, at) * 2 ** 32 + readU32(source, at + 4);
  if (!Number.isSafeInteger(value)) throw new CodecError('A number is too large');
  return value;
}
