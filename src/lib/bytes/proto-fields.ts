/**
 * Reads and writes protobuf without a schema, for the few messages of other programs, and for programs that must start
 * without our generated codecs.
 */
import { asBuffer } from './bytes.ts';

const VARINT = 0;
const LENGTH_DELIMITED = 2;
/** The sizes of the wire types that have a fixed one. */
const FIXED_BYTES: Readonly<Record<number, number>> = { 1: 8, 5: 4 };
const EMPTY = Buffer.alloc(0);

/** A message whose fields are read by number. A missing one has its default value. */
export class ProtoFields {
  readonly #fields: (readonly [number: number, value: Buffer | number])[] = [];
  readonly #malformed: () => Error;

  /** @param malformed creates the error for a message that is invalid, or has a field of an unexpected type. */
  constructor(message: Uint8Array, malformed: () => Error = notProtobuf) {
    this.#malformed = malformed;
    const bytes = asBuffer(message);
    const cursor = { bytes, at: 0 };
    while (cursor.at < bytes.length) {
      const tag = readVarint(cursor, malformed);
      const [number, type] = [Math.floor(tag / 8), tag % 8];
      if (type === VARINT) {
        this.#fields.push([number, readVarint(cursor, malformed)]);
        continue;
      }
      const length = type === LENGTH_DELIMITED ? readVarint(cursor, malformed) : FIXED_BYTES[type];
      if (length === undefined || number === 0 || cursor.at + length > bytes.length)
        throw malformed();
      this.#fields.push([number, bytes.subarray(cursor.at, cursor.at + length)]);
      cursor.at += length;
    }
  }

  has(number: number): boolean {
    return this.#last(number) !== undefined;
  }

  /** An integer that isn't negative, an enum, or 1 for true. */
  number(number: number): number {
    const value = this.#last(number) ?? 0;
    if (typeof value !== 'number') throw this.#malformed();
    return value;
  }

  bytes(number: number): Buffer {
    return this.list(number).at(-1) ?? EMPTY;
  }

  text(number: number): string {
    return this.bytes(number).toString();
  }

  message(number: number): ProtoFields {
    return new ProtoFields(this.bytes(number), this.#malformed);
  }

  /** A repeated field of texts, bytes or messages. */
  list(number: number): readonly Buffer[] {
    const found: Buffer[] = [];
    for (const [one, value] of this.#fields) {
      if (one !== number) continue;
      if (typeof value === 'number') throw this.#malformed();
      found.push(value);
    }
    return found;
  }

  messages(number: number): readonly ProtoFields[] {
    return this.list(number).map((bytes) => new ProtoFields(bytes, this.#malformed));
  }

  /** A `map<string, string>`. */
  map(number: number): Readonly<Record<string, string>> {
    return Object.fromEntries(this.messages(number).map((pair) => [pair.text(1), pair.text(2)]));
  }

  /** A `Timestamp` or `Duration` in milliseconds. Negative ones, such as Go's zero time, become 0. */
  ms(number: number): number {
    const time = this.message(number);
    const seconds = time.number(1);
    return seconds >= 2 ** 63 ? 0 : seconds * 1000 + Math.floor(time.number(2) / 1e6);
  }

  #last(number: number): Buffer | number | undefined {
    return this.#fields.findLast(([one]) => one === number)?.[1];
  }
}

/** Reads a varint and moves the cursor behind it. Values above 2^53 lose their last digits. */
export function readVarint(
  cursor: { readonly bytes: Buffer; at: number },
  malformed: () => Error,
): number {
  let value = 0;
  for (let factor = 1; factor <= 2 ** 63; factor *= 128) {
    const byte = cursor.bytes[cursor.at++];
    if (byte === undefined) break;
    value += (byte & 0x7f) * factor;
    if (byte < 0x80) return value;
  }
  throw malformed();
}

/** Encodes fields with their numbers. Empty texts and 0 are left out, because they are the defaults. */
export function encodeFields(
  fields: readonly (readonly [number: number, value: string | number | Uint8Array])[],
): Buffer {
  return Buffer.concat(
    fields.flatMap(([number, value]) => {
      if (value === '' || value === 0) return [];
      if (typeof value === 'number') return [varint(number * 8 + VARINT), varint(value)];
      const bytes = typeof value === 'string' ? Buffer.from(value) : value;
      return [varint(number * 8 + LENGTH_DELIMITED), varint(bytes.length), bytes];
    }),
  );
}

/** Encodes a varint. Only for whole numbers from 0 to 2^53, such as revisions. */
function varint(value: number): Buffer {
  const bytes: number[] = [];
  let left = value;
  for (; left >= 128; left = Math.floor(left / 128)) bytes.push((left % 128) + 128);
  return Buffer.from([...bytes, left]);
}

function notProtobuf(): Error {
  return new RangeError('the protobuf message is truncated or malformed');
}
