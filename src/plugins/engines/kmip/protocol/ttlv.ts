/** Tag, type, length and value: the binary encoding of KMIP (KMIP 1.4, 9.1). */
import { isUtf8 } from 'node:buffer';
import { asBuffer } from '../../../../lib/index.ts';
import { type TagName, tags } from './constants.ts';
import { limits } from './limits.ts';
import { refuse } from './refuse.ts';

export interface Values {
  structure: readonly Item[];
  integer: number;
  long: bigint;
  /** Two's complement, in a multiple of eight bytes. */
  big: Uint8Array;
  enumeration: number;
  boolean: boolean;
  text: string;
  bytes: Uint8Array;
  /** Seconds since 1970. */
  date: bigint;
  interval: number;
}

export type ItemType = keyof Values;
export type Item = {
  [Type in ItemType]: { readonly tag: number; readonly type: Type; readonly value: Values[Type] };
}[ItemType];

export const HEAD_BYTES = 8;
/** The types in the order of their codes, which begin at 1. */
const TYPES = [
  'structure',
  'integer',
  'long',
  'big',
  'enumeration',
  'boolean',
  'text',
  'bytes',
  'date',
  'interval',
] as const;
const FIXED_BYTES: Readonly<Partial<Record<ItemType, number>>> = {
  integer: 4,
  enumeration: 4,
  interval: 4,
  long: 8,
  boolean: 8,
  date: 8,
};

export function item<Type extends ItemType>(name: TagName, type: Type, value: Values[Type]): Item {
  return { tag: tags[name], type, value } as Item;
}

/** A structure of those fields that are present. */
export function structure(name: TagName, fields: readonly (Item | undefined | false)[]): Item {
  return item(
    name,
    'structure',
    fields.filter((field) => typeof field === 'object'),
  );
}

export function dateOf(ms: number): bigint {
  return BigInt(Math.floor(ms / 1000));
}

export function encodedBytes(encoded: Item): number {
  return HEAD_BYTES + padded(valueBytes(encoded));
}

export function encode(root: Item): Buffer {
  const bytes = Buffer.alloc(encodedBytes(root));
  write(root, bytes, 0);
  return bytes;
}

/** Decodes exactly one item, whose byte strings share the input's memory. @throws StrongroomError `kmip.refused` */
export function decode(bytes: Uint8Array): Item {
  const [root, second] = readItems(asBuffer(bytes), 0, bytes.length, 1);
  return root !== undefined && second === undefined ? root : malformed('it is not one item');
}

function padded(length: number): number {
  return Math.ceil(length / 8) * 8;
}

function valueBytes({ type, value }: Item): number {
  if (type === 'structure') return value.reduce((sum, field) => sum + encodedBytes(field), 0);
  if (type === 'text' || type === 'bytes' || type === 'big') return Buffer.byteLength(value);
  return FIXED_BYTES[type] ?? 0;
}

/** @returns the offset of the next item. */
function write({ tag, type, value }: Item, bytes: Buffer, offset: number): number {
  const start = offset + HEAD_BYTES;
  let end = start;
  if (type === 'structure') for (const field of value) end = write(field, bytes, end);
  else if (type === 'text') end += bytes.write(value, start);
  else if (type === 'bytes' || type === 'big') end += asBuffer(value).copy(bytes, start);
  else if (type === 'integer') end = bytes.writeInt32BE(value, start);
  else if (type === 'enumeration' || type === 'interval') end = bytes.writeUInt32BE(value, start);
  else end = bytes.writeBigInt64BE(BigInt(value), start);
  bytes.writeUIntBE(tag, offset, 3);
  bytes[offset + 3] = TYPES.indexOf(type) + 1;
  bytes.writeUInt32BE(end - start, offset + 4);
  return padded(end);
}

function readItems(bytes: Buffer, from: number, end: number, depth: number): Item[] {
  const items: Item[] = [];
  for (let offset = from; offset < end; ) {
    if (depth > limits.depthMax) malformed(`it is nested deeper than ${limits.depthMax}`);
    const start = offset + HEAD_BYTES;
    if (start > end) malformed('an item is cut off');
    const tag = bytes.readUIntBE(offset, 3);
    const type = TYPES[bytes.readUInt8(offset + 3) - 1] ?? malformed('an item has an unknown type');
    const length = bytes.readUInt32BE(offset + 4);
    offset = start + padded(length);
    if (offset > end) malformed('an item is cut off');
    if (length !== (FIXED_BYTES[type] ?? (type === 'big' ? padded(length) : length)))
      malformed("an item's length does not fit its type");
    const value =
      type === 'structure'
        ? readItems(bytes, start, start + length, depth + 1)
        : readValue(type, bytes.subarray(start, start + length));
    items.push({ tag, type, value } as Item);
  }
  return items;
}

function readValue(type: Exclude<ItemType, 'structure'>, bytes: Buffer): Item['value'] {
  if (type === 'bytes' || type === 'big') return bytes;
  if (type === 'text') return isUtf8(bytes) ? bytes.toString() : malformed('a text is not UTF-8');
  if (type === 'integer') return bytes.readInt32BE();
  if (type === 'enumeration' || type === 'interval') return bytes.readUInt32BE();
  const value = bytes.readBigInt64BE();
  if (type !== 'boolean') return value;
  return value === 0n || value === 1n ? value === 1n : malformed('a boolean is neither 0 nor 1');
}

function malformed(why: string): never {
  return refuse('InvalidMessage', `Cannot read the message: ${why}`);
}
