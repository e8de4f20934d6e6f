import { invariant, readU64, writeU64 } from '../../lib/index.ts';
import { transactionLimits } from '../limits.ts';

/** The first byte of a physical key, which identifies the kind of record. */
export const keySpaces = {
  meta: 0x01,
  data: 0x02,
  expiry: 0x03,
  history: 0x04,
  tombstone: 0x05,
  journal: 0x06,
} as const;

export type KeySpace = (typeof keySpaces)[keyof typeof keySpaces];

export const metaKey = Buffer.from([keySpaces.meta]);
/** Earlier releases never read this key. */
export const sumsKey = Buffer.from([keySpaces.meta, 0x01]);

const dataKeyBuffer = Buffer.alloc(1 + transactionLimits.keyBytesMax, keySpaces.data);

export function dataKey(key: Uint8Array): Buffer {
  return prefixed(keySpaces.data, key);
}

/** The physical key of a data record as text. It runs for each key of a transaction, so it reuses a buffer. */
export function dataText(key: Uint8Array): string {
  dataKeyBuffer.set(key, 1);
  return dataKeyBuffer.toString('latin1', 0, 1 + key.length);
}

/** Copies the user key out of a physical key. */
export function userKey(physicalKey: Uint8Array): Uint8Array {
  return new Uint8Array(physicalKey.subarray(1));
}

export function expiryKey(deadlineMs: number, key: Uint8Array): Buffer {
  const out = Buffer.allocUnsafe(9 + key.length);
  out[0] = keySpaces.expiry;
  writeU64(out, deadlineMs, 1);
  out.set(key, 9);
  return out;
}

export function splitExpiryKey(physicalKey: Uint8Array): { deadlineMs: number; key: Uint8Array } {
  return { deadlineMs: numberIn(physicalKey), key: new Uint8Array(physicalKey.subarray(9)) };
}

export function historyKey(revision: number): Buffer {
  return numbered(keySpaces.history, revision);
}

/** The key of one delete-range in the transaction at `revision`; `ordinal` distinguishes several. */
export function tombstoneKey(revision: number, ordinal: number): Buffer {
  const out = Buffer.allocUnsafe(13);
  out[0] = keySpaces.tombstone;
  writeU64(out, revision, 1);
  out.writeUInt32BE(ordinal, 9);
  return out;
}

export function journalKey(slot: number): Buffer {
  return numbered(keySpaces.journal, slot);
}

/** Reads the number that follows the key space byte. */
export function numberIn(physicalKey: Uint8Array): number {
  invariant(physicalKey.length >= 9, 'The key holds no number', { length: physicalKey.length });
  return readU64(physicalKey, 1);
}

/** The range of all keys in one key space. */
export function wholeKeySpace(space: KeySpace): { start: Buffer; end: Buffer } {
  return { start: Buffer.from([space]), end: Buffer.from([space + 1]) };
}

function prefixed(space: KeySpace, key: Uint8Array): Buffer {
  const out = Buffer.allocUnsafe(1 + key.length);
  out[0] = space;
  out.set(key, 1);
  return out;
}

function numbered(space: KeySpace, value: number): Buffer {
  const out = Buffer.allocUnsafe(9);
  out[0] = space;
  writeU64(out, value, 1);
  return out;
}
