import { invariant } from '../errors/invariant.ts';

const FIRST_BYTES = 256;
/** Extra capacity, so that numbers and a checksum after a large content need no larger buffer. */
const SPARE_BYTES = 16;
/** A larger buffer is not reused, because large contents are rare. */
const REUSED_BYTES_MAX = 64 * 1024;
const VARINT_BYTES_MAX = 8;

/** Appends numbers and byte strings to one growing buffer. The counterpart of `ByteReader`. */
export class ByteWriter {
  #buffer: Buffer;
  #length = 0;

  constructor(expectedBytes = FIRST_BYTES) {
    this.#buffer = Buffer.allocUnsafe(expectedBytes);
  }

  get length(): number {
    return this.#length;
  }

  u8(value: number): this {
    this.#reserve(1);
    this.#buffer[this.#length++] = value;
    return this;
  }

  u32(value: number): this {
    this.#reserve(4);
    this.#buffer.writeUInt32BE(value, this.#length);
    this.#length += 4;
    return this;
  }

  /** Writes eight bytes, big-endian, so that the encodings sort like the numbers. */
  u64(value: number): this {
    this.#reserve(8);
    writeU64(this.#buffer, value, this.#length);
    this.#length += 8;
    return this;
  }

  /** Writes one to eight bytes, seven bits each, least significant first; always the shortest form. */
  varint(value: number): this {
    invariant(Number.isSafeInteger(value) && value >= 0, 'A varint must be a safe whole number', {
      value,
    });
    this.#reserve(VARINT_BYTES_MAX);
    let rest = value;
    while (rest >= 0x80) {
      this.#buffer[this.#length++] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#buffer[this.#length++] = rest;
    return this;
  }

  raw(bytes: Uint8Array): this {
    this.#reserve(bytes.length);
    this.#buffer.set(bytes, this.#length);
    this.#length += bytes.length;
    return this;
  }

  /** Writes the length, then the bytes. */
  bytes(bytes: Uint8Array): this {
    return this.varint(bytes.length).raw(bytes);
  }

  /** Starts again in the same buffer and overwrites what was written before. */
  rewind(): this {
    if (this.#buffer.length > REUSED_BYTES_MAX) this.#buffer = Buffer.allocUnsafe(FIRST_BYTES);
    this.#length = 0;
    return this;
  }

  /** The bytes written so far, valid until the writer is used again. */
  finish(): Buffer {
    const isFull = this.#length === this.#buffer.length;
    return isFull ? this.#buffer : this.#buffer.subarray(0, this.#length);
  }

  #reserve(count: number): void {
    if (this.#length + count <= this.#buffer.length) return;
    const needed = this.#length + count + SPARE_BYTES;
    const grown = Buffer.allocUnsafe(Math.max(this.#buffer.length * 2, needed));
    this.#buffer.copy(grown, 0, 0, this.#length);
    this.#buffer = grown;
  }
}

/** Writes a safe whole number as eight bytes, big-endian. */
export function writeU64(target: Buffer, value: number, at: number): void {
  invariant(Number.isSafeInteger(value) && value >= 0, 'A u64 must be a safe whole number', {
    value,
  });
  target.writeUInt32BE(Math.floor(value / 2 ** 32), at);
  target.writeUInt32BE(value % 2 ** 32, at + 4);
}
