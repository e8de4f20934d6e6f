/** Reads a table without LevelDB, which refuses a damaged block as a whole. LevelDB's `doc/table_format.md` has the layout. */
import { ByteReader, CodecError, decodeSnappyBlock, hasCode } from '../../lib/index.ts';
import { type KeyRange, openRecord } from '../codec/records.ts';
import { keySpaces } from '../disk/key-spaces.ts';
import { transactionLimits } from '../limits.ts';
import { matchesChecksum, type OnDamage } from './level-checksum.ts';

const FOOTER_BYTES = 48;
/** The type of compression, and the checksum. */
const TRAILER_BYTES = 5;
/** A node never compresses, but another tool that has opened the database may have. */
const SNAPPY = 1;
const BLOCK_BYTES_MAX = 4 * transactionLimits.encodedBytesMax;
/** LevelDB appends the type (0 for a deletion) and seven bytes of sequence number to each key. */
export const TAG_BYTES = 8;
const KEY_BYTES_MAX = transactionLimits.keyBytesMax + 32;
const SPACES: readonly number[] = Object.values(keySpaces);
const NO_KEY: Buffer = Buffer.alloc(0);

/** One write of a physical key. */
export interface Version {
  readonly key: Buffer;
  readonly sequence: number;
  /** Undefined for a deletion. */
  readonly bytes: Buffer | undefined;
}

export interface TableContent {
  readonly versions: Version[];
  /** Where versions may be lost. Both ends are included. */
  readonly holes: KeyRange[];
}

interface BlockEntry {
  readonly taggedKey: Buffer;
  readonly value: Buffer;
  readonly sharesPrefix: boolean;
  readonly end: number;
}

/** @param range includes all keys of the table. */
export function readTable(file: Buffer, range: KeyRange, onDamage: OnDamage): TableContent {
  const content: TableContent = { versions: [], holes: [] };
  const index = readIndex(file, onDamage);
  if (index === undefined) {
    onDamage(Math.max(0, file.length - FOOTER_BYTES));
    carve(file, range, content);
  }
  let { start } = range;
  for (const { taggedKey, value } of index ?? []) {
    const { bytes, isIntact } = readBlock(file, new ByteReader(value), onDamage);
    const bound = taggedKey.subarray(0, -TAG_BYTES);
    const end = bound.compare(range.end) < 0 ? bound : range.end;
    if (isIntact) for (const entry of entriesIn(bytes)) content.versions.push(versionOf(entry));
    else carve(bytes, { start, end }, content);
    start = keyAfter(end);
  }
  return content;
}

/** Whether a version is a record with the right checksum. */
export function isSealed({ key, bytes }: Version): boolean {
  try {
    return bytes !== undefined && openRecord(key, bytes, () => true);
  } catch (error) {
    if (hasCode(error, 'store.corrupt')) return false;
    throw error;
  }
}

function readIndex(file: Buffer, onDamage: OnDamage): readonly BlockEntry[] | undefined {
  try {
    const footer = new ByteReader(file.subarray(-FOOTER_BYTES));
    // The first block only names the filters.
    readBlock(file, footer, onDamage);
    const { bytes, isIntact } = readBlock(file, footer, onDamage);
    return isIntact ? entriesIn(bytes) : undefined;
  } catch (error) {
    if (error instanceof CodecError) return undefined;
    throw error;
  }
}

function readBlock(
  file: Buffer,
  handle: ByteReader,
  onDamage: OnDamage,
): { bytes: Buffer; isIntact: boolean } {
  const offset = handle.varint();
  const end = offset + handle.varint();
  const isIntact =
    end + TRAILER_BYTES <= file.length &&
    matchesChecksum(file.subarray(offset, end + 1), file.readUInt32LE(end + 1), () =>
      onDamage(offset),
    );
  const bytes = file.subarray(offset, end);
  const isCompressed = isIntact && file[end] === SNAPPY;
  return { bytes: isCompressed ? decodeSnappyBlock(bytes, BLOCK_BYTES_MAX) : bytes, isIntact };
}

function entriesIn(block: Buffer): readonly BlockEntry[] {
  const restartBytes = 4 * (block.readUInt32LE(block.length - 4) + 1);
  const bytes = block.subarray(0, -restartBytes);
  const entries: BlockEntry[] = [];
  for (
    let entry = entryAt(bytes, 0, NO_KEY);
    entry;
    entry = entryAt(bytes, entry.end, entry.taggedKey)
  )
    entries.push(entry);
  return entries;
}

/** Searches damaged bytes for entries. Whatever lies between two records with the right checksum is a hole. */
function carve(bytes: Buffer, range: KeyRange, { versions, holes }: TableContent): void {
  let previousKey = NO_KEY;
  let expectedAt = 0;
  let sealedEnd = 0;
  let { start } = range;
  for (let at = 0; at < bytes.length; at++) {
    const entry = entryAt(bytes, at, previousKey);
    if (entry === undefined || !isPlausible(entry)) continue;
    const version = versionOf(entry);
    const isIntact = isSealed(version);
    if (!isIntact && at !== expectedAt && entry.sharesPrefix) continue;
    versions.push(version);
    previousKey = entry.taggedKey;
    expectedAt = entry.end;
    // The length of a damaged entry may be wrong, so the search continues inside it.
    if (!isIntact) continue;
    if (at !== sealedEnd) holes.push({ start, end: version.key });
    start = keyAfter(version.key);
    sealedEnd = entry.end;
    at = entry.end - 1;
  }
  holes.push({ start, end: range.end });
}

/** It never throws, because a search calls it for every byte. */
function entryAt(bytes: Buffer, offset: number, previousKey: Buffer): BlockEntry | undefined {
  let at = offset;
  const length = (): number => {
    for (let value = 0, shift = 0; shift < 28; shift += 7) {
      const byte = bytes[at++] ?? 0x80;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    return Number.POSITIVE_INFINITY;
  };
  const shared = length();
  const own = length();
  const valueBytes = length();
  const end = at + own + valueBytes;
  if (shared > previousKey.length || own === 0 || end > bytes.length) return undefined;
  if (shared + own <= TAG_BYTES || shared + own > KEY_BYTES_MAX) return undefined;
  const taggedKey = Buffer.concat([previousKey.subarray(0, shared), bytes.subarray(at, at + own)]);
  return { taggedKey, value: bytes.subarray(at + own, end), sharesPrefix: shared > 0, end };
}

function isPlausible(entry: BlockEntry): boolean {
  const { taggedKey, value } = entry;
  const type = taggedKey.at(-TAG_BYTES);
  const hasType = type === 1 || (type === 0 && value.length === 0);
  return (
    hasType &&
    taggedKey.at(-1) === 0 &&
    SPACES.includes(taggedKey[0] ?? 0) &&
    versionOf(entry).sequence > 0
  );
}

function versionOf({ taggedKey, value }: BlockEntry): Version {
  const tagAt = taggedKey.length - TAG_BYTES;
  const bytes = taggedKey[tagAt] === 0 ? undefined : value;
  return { key: taggedKey.subarray(0, tagAt), sequence: taggedKey.readUIntLE(tagAt + 1, 6), bytes };
}

function keyAfter(key: Uint8Array): Buffer {
  return Buffer.concat([key, Buffer.of(0)]);
}
