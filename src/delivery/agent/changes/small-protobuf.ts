/** A field of a message: numbers as they are, texts and messages as bytes. */
export interface Field {
  readonly number: number;
  readonly value: number | Buffer;
}

const VARINT = 0;
const BYTES = 2;
/** Sizes of the fixed-size wire types, which later versions of a message may use. */
const SIZES: Readonly<Record<number, number>> = { 1: 8, 5: 4 };

/** Encodes texts, bytes and numbers with the numbers of their fields. */
export function encodeFields(
  fields: readonly (readonly [number, string | number | Buffer])[],
): Buffer {
  return Buffer.concat(
    fields.flatMap(([number, value]) => {
      if (value === '' || value === 0) return [];
      if (typeof value === 'number') return [varint(number * 8 + VARINT), varint(value)];
      const bytes = Buffer.from(value);
      return [varint(number * 8 + BYTES), varint(bytes.length), bytes];
    }),
  );
}

/** @throws RangeError if the message is incomplete. */
export function decodeFields(bytes: Buffer): readonly Field[] {
  const fields: Field[] = [];
  let at = 0;
  const next = (): number => {
    let value = 0;
    for (let factor = 1; ; factor *= 128) {
      const byte = bytes.readUInt8(at++);
      value += (byte % 128) * factor;
      if (byte < 128) return value;
    }
  };
  while (at < bytes.length) {
    const tag = next();
    const [number, type] = [Math.floor(tag / 8), tag % 8];
    if (type === VARINT) {
      fields.push({ number, value: next() });
      continue;
    }
    const length = type === BYTES ? next() : (SIZES[type] ?? Number.POSITIVE_INFINITY);
    if (at + length > bytes.length) throw new RangeError('the message is truncated');
    if (type === BYTES) fields.push({ number, value: bytes.subarray(at, at + length) });
    at += length;
  }
  return fields;
}

/** Encodes a varint. Only for numbers below 2^53, such as revisions. */
function varint(value: number): Buffer {
  const bytes: number[] = [];
  let left = value;
  for (; left >= 128; left = Math.floor(left / 128)) bytes.push((left % 128) + 128);
  return Buffer.from([...bytes, left]);
}
