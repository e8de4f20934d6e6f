import { ByteReader, ByteWriter, CodecError } from '../../lib/index.ts';
import { transactionLimits as limits } from '../limits.ts';
import { decodeKeyRange, type KeyRange, openRecord, readFormat, sealRecord } from './records.ts';

/** The stored part of a committed transaction, which retries and range reads need. */
export interface HistoryRecord {
  readonly requestId: Uint8Array;
  readonly receipt: Uint8Array | undefined;
  readonly keys: readonly Uint8Array[];
  readonly ranges: readonly KeyRange[];
}

/** The record of the transaction at `revision`, encoded by `encodeHistory`. */
export interface HistoryEntry {
  readonly revision: number;
  readonly encoded: Uint8Array;
}

/** A block contains at most this many revisions: those with the same quotient. */
export const BLOCK_REVISIONS = 32;

const NOTHING = new Uint8Array();
const FORMAT = 2;
/** The old history format, in which each transaction had its own record. */
const LEGACY_FORMAT = 1;
const FORMATS = [LEGACY_FORMAT, FORMAT];
/** The maximum size of the revision difference and the record length. */
const ENTRY_BYTES = 5 + 4;
/** The size of the key count and the range count, which remain in a record without keys and ranges. */
const NO_CHANGE_BYTES = 2;
const RECORD_BYTES_MAX = 2 * limits.encodedBytesMax;

/** Encodes the record of one transaction for a block, from the start of `out`. */
export function encodeHistory(record: HistoryRecord, out = new ByteWriter()): Uint8Array {
  out.rewind().bytes(record.requestId);
  out.u8(record.receipt === undefined ? 0 : 1).bytes(record.receipt ?? NOTHING);
  out.varint(record.keys.length);
  for (const key of record.keys) out.bytes(key);
  out.varint(record.ranges.length);
  for (const range of record.ranges) out.bytes(range.start).bytes(range.end);
  return out.finish();
}

/** Strips the keys and ranges from an encoded record, because a retry needs only the rest. */
export function withoutChange(encoded: Uint8Array): Uint8Array {
  const source = new ByteReader(encoded);
  source.bytes(limits.requestIdBytesMax, 'request id');
  source.u8();
  source.bytes(limits.receiptBytesMax, 'receipt');
  const stored = encoded.length - source.left;
  return new ByteWriter(stored + 2).raw(encoded.subarray(0, stored)).varint(0).varint(0).finish();
}

/**
 * Empties the receipt of an entry; returns the same entry if there is nothing to remove. An empty receipt makes every
 * release refuse the retry, while a missing one would be answered with an empty response.
 */
export function withExpiredReceipt(entry: HistoryEntry): HistoryEntry {
  const record = decodeHistory(entry.encoded);
  if (record.receipt === undefined || record.receipt.length === 0) return entry;
  const out = new ByteWriter(entry.encoded.length);
  return { revision: entry.revision, encoded: encodeHistory({ ...record, receipt: NOTHING }, out) };
}

export function decodeHistory(encoded: Uint8Array): HistoryRecord {
  const source = new ByteReader(encoded);
  const requestId = source.bytes(limits.requestIdBytesMax, 'request id');
  const hasReceipt = source.u8() === 1;
  const receipt = source.bytes(limits.receiptBytesMax, 'receipt');
  const keys: Uint8Array[] = [];
  for (let left = source.count(limits.writesMax, 'keys'); left > 0; left--) {
    keys.push(source.bytes(limits.keyBytesMax, 'key'));
  }
  const ranges: KeyRange[] = [];
  for (let left = source.count(limits.writesMax, 'ranges'); left > 0; left--) {
    ranges.push(decodeKeyRange(source));
  }
  source.end();
  return { requestId, receipt: hasReceipt ? receipt : undefined, keys, ranges };
}

/** Encodes a block of history with its checksum. `physicalKey` is the key of its first entry. */
export function sealHistoryBlock(
  physicalKey: Uint8Array,
  entries: readonly HistoryEntry[],
): Uint8Array {
  const bytes = entries.reduce((sum, { encoded }) => sum + ENTRY_BYTES + encoded.length, 32);
  const out = new ByteWriter(bytes).u8(FORMAT).varint(entries.length);
  let previous = entries[0]?.revision ?? 0;
  for (const { revision, encoded } of entries) {
    out.varint(revision - previous).bytes(encoded);
    previous = revision;
  }
  return sealRecord(physicalKey, out);
}

/**
 * Decodes a block. The results are views into `bytes`, and every record in it is checked.
 *
 * @param first the revision in its key
 * @throws StrongroomError `store.corrupt`
 */
export function openHistoryBlock(
  physicalKey: Uint8Array,
  first: number,
  bytes: Uint8Array,
): readonly (HistoryEntry & { readonly record: HistoryRecord })[] {
  return openRecord(physicalKey, bytes, (source) => {
    const format = readFormat(source, FORMATS);
    if (format === LEGACY_FORMAT) return [entryOf(first, source.raw(source.left))];
    const entries = [];
    let revision = first;
    for (let left = source.count(BLOCK_REVISIONS, 'records'); left > 0; left--) {
      revision += source.varint();
      entries.push(entryOf(revision, source.bytes(RECORD_BYTES_MAX, 'record')));
    }
    source.end();
    return entries;
  });
}

/**
 * Passes on the request ids in a block, as views into `bytes`, and decodes little else of it.
 *
 * @returns whether any of its records has keys or ranges
 * @throws StrongroomError `store.corrupt`
 */
export function requestIdsIn(
  physicalKey: Uint8Array,
  first: number,
  bytes: Uint8Array,
  onId: (revision: number, requestId: Uint8Array) => void,
): boolean {
  return openRecord(physicalKey, bytes, (source) => {
    let hasChange = false;
    let revision = first;
    const isLegacy = readFormat(source, FORMATS) === LEGACY_FORMAT;
    for (let left = isLegacy ? 1 : source.count(BLOCK_REVISIONS, 'records'); left > 0; left--) {
      if (!isLegacy) revision += source.varint();
      const length = isLegacy ? source.left : source.count(RECORD_BYTES_MAX, 'bytes of record');
      const after = source.left - length;
      const requestId = source.bytes(limits.requestIdBytesMax, 'request id');
      source.u8();
      source.skip(source.count(limits.receiptBytesMax, 'bytes of receipt'));
      const changeBytes = source.left - after;
      if (changeBytes < NO_CHANGE_BYTES) throw new CodecError('A record is longer than it says');
      source.skip(changeBytes);
      hasChange ||= changeBytes > NO_CHANGE_BYTES;
      onId(revision, requestId);
    }
    source.end();
    return hasChange;
  });
}

function entryOf(revision: number, encoded: Uint8Array) {
  return { revision, encoded, record: decodeHistory(encoded) };
}
