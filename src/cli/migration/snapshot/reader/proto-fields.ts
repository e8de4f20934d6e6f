import { badSnapshot } from './bad-snapshot.ts';

const EMPTY = Buffer.alloc(0);

/** A protobuf message without its schema. Fields are read by number, and a missing one has its default value. */
export class ProtoFields {
  readonly #fields: (readonly [number: number, value: Buffer | number])[] = [];

  /** @throws StrongroomError `cli.invalid-file` */
  constructor(bytes: Buffer) {
    const cursor = { bytes, at: 0 };
    while (cursor.at < bytes.length) {
      const tag = readVarint(cursor);
      const [number, type] = [Math.floor(tag / 8), tag % 8];
      if (type === 0) {
        this.#fields.push([number, readVarint(cursor)]);
        continue;
      }
      const length = type === 2 ? readVarint(cursor) : { 1: 8, 5: 4 }[type];
      if (length === undefined || number === 0 || cursor.at + length > bytes.length)
        throw notProtobuf();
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
    if (typeof value !== 'number') throw notProtobuf();
    return value;
  }

  bytes(number: number): Buffer {
    return this.list(number).at(-1) ?? EMPTY;
  }

  text(number: number): string {
    return this.bytes(number).toString();
  }

  message(number: number): ProtoFields {
    return new ProtoFields(this.bytes(number));
  }

  /** A repeated field of texts, bytes or messages. */
  list(number: number): readonly Buffer[] {
    const found: Buffer[] = [];
    for (const [one, value] of this.#fields) {
      if (one !== number) continue;
      if (typeof value === 'number') throw notProtobuf();
      found.push(value);
    }
    return found;
  }

  messages(number: number): readonly ProtoFields[] {
    return this.list(number).map((bytes) => new ProtoFields(bytes));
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
export function readVarint(cursor: { readonly bytes: Buffer; at: number }): number {
  let value = 0;
  for (let factor = 1; factor <= 2 ** 63; factor *= 128) {
    const byte = cursor.bytes[cursor.at++];
    if (byte === undefined) break;
    value += (byte & 0x7f) * factor;
    if (byte < 0x80) return value;
  }
  throw notProtobuf();
}

function notProtobuf() {
  return badSnapshot('an entry is not the protobuf message that was expected');
}
