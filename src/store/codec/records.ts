import { crc32 } from 'node:zlib';
import { ByteReader, ByteWriter, CodecError, readU32, StrongroomError } from '../../lib/index.ts';
import type { Membership, NodeId } from '../../raft/index.ts';
import { keySpaces } from '../disk/key-spaces.ts';
import { transactionLimits } from '../limits.ts';
import { RECORD_SUMS } from '../record-sums.ts';
import type { Revision } from '../transaction.ts';

/** The record of a data key. */
export interface DataRecord {
  readonly revision: Revision;
  readonly expiresAtMs: number | undefined;
  readonly value: Uint8Array;
}

export interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/** Written with every batch: the position of the state. */
export interface MetaRecord {
  readonly index: number;
  readonly term: number;
  readonly membership: Membership;
  readonly digest: Uint8Array;
  /** How many batches were written to this directory. */
  readonly batch: number;
  /** The number of data records, including hidden ones. */
  readonly records: number;
  /** Range reads at or below this revision conflict. */
  readonly changeFloor: number;
  /** Stored in a record of their own. Undefined if an earlier release wrote the state, and no check has run since. */
  readonly sums?: StoredSums | undefined;
}

/** See `RecordSums` and `HistorySum`. */
export interface StoredSums {
  readonly records: Uint32Array;
  readonly history: number;
  /** See `Store.adoptsSums`. */
  readonly isAdopted?: boolean;
}

const FORMAT = 1;
const FORMATS = [FORMAT];
const MEMBERS_MAX = 10_000;
const CRC_BYTES = 4;
/** The checksum of a data record's key starts with this value, which covers the key space byte. */
const DATA_CHECKSUM = crc32(Buffer.from([keySpaces.data]));
/** A reused buffer for data records, which are the most frequent kind and are copied immediately. */
const dataWriter = new ByteWriter();

/**
 * Each record ends with a checksum over its key and its bytes. Unlike LevelDB's own, it stays with the record in memory
 * and in snapshots.
 */
export function sealRecord(physicalKey: Uint8Array, out: ByteWriter): Buffer {
  return sealUnder(crc32(physicalKey), out);
}

function sealUnder(keyChecksum: number, out: ByteWriter): Buffer {
  return out.u32(crc32(out.finish(), keyChecksum)).finish();
}

/** Verifies the checksum of a record and decodes it. @throws StrongroomError `store.corrupt` */
export function openRecord<T>(
  physicalKey: Uint8Array,
  bytes: Uint8Array,
  decode: (source: ByteReader) => T,
): T {
  const at = bytes.length - CRC_BYTES;
  const body = bytes.subarray(0, Math.max(0, at));
  if (at < 0 || readU32(bytes, at) !== crc32(body, crc32(physicalKey))) {
    throw corrupt(physicalKey, 'its checksum does not match');
  }
  try {
    return decode(new ByteReader(body));
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    throw corrupt(physicalKey, error.message, error);
  }
}

export function encodeData(physicalKey: Uint8Array, record: DataRecord): Buffer {
  return encodeDataUnder(crc32(physicalKey), record, new ByteWriter());
}

/** Encodes a data record for a user key. The next call overwrites the returned buffer. */
export function encodeDataOf(key: Uint8Array, record: DataRecord): Buffer {
  return encodeDataUnder(crc32(key, DATA_CHECKSUM), record, dataWriter.rewind());
}

function encodeDataUnder(keyChecksum: number, record: DataRecord, out: ByteWriter): Buffer {
  const { revision, expiresAtMs, value } = record;
  const deadline = expiresAtMs === undefined ? 0 : expiresAtMs + 1;
  return sealUnder(keyChecksum, out.u8(FORMAT).varint(revision).varint(deadline).raw(value));
}

export function decodeData(physicalKey: Uint8Array, bytes: Uint8Array): DataRecord {
  return openRecord(physicalKey, bytes, (source) => dataIn(source, 0));
}

/** Decodes a data record without its checksum, for bytes that this process wrote or has already checked. */
export function decodeCheckedData(bytes: Uint8Array): DataRecord {
  return dataIn(new ByteReader(bytes), CRC_BYTES);
}

/** Decodes a data record. @param behind the number of bytes after the value. */
function dataIn(source: ByteReader, behind: number): DataRecord {
  checkFormat(source);
  const revision = source.varint() as Revision;
  const deadline = source.varint();
  const expiresAtMs = deadline === 0 ? undefined : deadline - 1;
  return { revision, expiresAtMs, value: source.raw(source.left - behind) };
}

export function encodeRange(physicalKey: Uint8Array, range: KeyRange): Buffer {
  return sealRecord(physicalKey, new ByteWriter().u8(FORMAT).bytes(range.start).bytes(range.end));
}

export function decodeRange(physicalKey: Uint8Array, bytes: Uint8Array): KeyRange {
  return openRecord(physicalKey, bytes, (source) => {
    checkFormat(source);
    const range = decodeKeyRange(source);
    source.end();
    return range;
  });
}

export function encodeMeta(physicalKey: Uint8Array, meta: MetaRecord): Buffer {
  const out = new ByteWriter().u8(FORMAT).varint(meta.index).varint(meta.term);
  writeMembership(out, meta.membership);
  out.bytes(meta.digest).varint(meta.batch).varint(meta.records).varint(meta.changeFloor);
  return sealRecord(physicalKey, out);
}

export function decodeMeta(physicalKey: Uint8Array, bytes: Uint8Array): MetaRecord {
  return openRecord(physicalKey, bytes, (source) => {
    checkFormat(source);
    const meta = {
      index: source.varint(),
      term: source.varint(),
      membership: readMembership(source),
      digest: Uint8Array.from(source.bytes(32, 'digest')),
      batch: source.varint(),
      records: source.varint(),
      changeFloor: source.varint(),
    };
    source.end();
    return meta;
  });
}

export function encodeSums(physicalKey: Uint8Array, batch: number, sums: StoredSums): Buffer {
  const out = new ByteWriter().u8(FORMAT).varint(batch).u32(sums.history);
  for (const sum of sums.records) out.u32(sum);
  out.u8(sums.isAdopted === true ? 1 : 0);
  return sealRecord(physicalKey, out);
}

export function decodeSums(
  physicalKey: Uint8Array,
  bytes: Uint8Array,
): StoredSums & { readonly batch: number } {
  return openRecord(physicalKey, bytes, (source) => {
    checkFormat(source);
    const batch = source.varint();
    const history = readU32(source.raw(4), 0);
    const records = Uint32Array.from({ length: RECORD_SUMS }, () => readU32(source.raw(4), 0));
    const isAdopted = source.u8() === 1;
    source.end();
    return { batch, history, records, isAdopted };
  });
}

export function writeMembership(out: ByteWriter, membership: Membership): void {
  for (const nodes of [membership.voters, membership.learners, membership.removed]) {
    out.varint(nodes.length);
    for (const node of nodes) out.varint(node);
  }
}

export function readMembership(source: ByteReader): Membership {
  const nodes = (): NodeId[] => {
    const ids: NodeId[] = [];
    for (let left = source.count(MEMBERS_MAX, 'members'); left > 0; left--) {
      ids.push(source.varint() as NodeId);
    }
    return ids;
  };
  return { voters: nodes(), learners: nodes(), removed: nodes() };
}

/** The error for a damaged record. It names only the kind and length of the key, because keys may be confidential. */
export function corrupt(
  physicalKey: Uint8Array,
  because: string,
  cause?: unknown,
): StrongroomError {
  return new StrongroomError(
    'store.corrupt',
    `Cannot read a record of kind ${physicalKey[0] ?? 0} (key of ${physicalKey.length} bytes) from the state: ${because}`,
    cause === undefined ? {} : { cause },
  );
}

/** The error for damage that is not that of one known record. */
export function stateDamaged(because: string, cause?: unknown): StrongroomError {
  return new StrongroomError(
    'store.corrupt',
    `The state of this node is damaged: ${because}`,
    cause === undefined ? {} : { cause },
  );
}

export function decodeKeyRange(source: ByteReader): KeyRange {
  return {
    start: source.bytes(transactionLimits.keyBytesMax, 'range start'),
    end: source.bytes(transactionLimits.keyBytesMax, 'range end'),
  };
}

/** Reads the format of a record. @throws CodecError if it is not in `known` */
export function readFormat(source: ByteReader, known: readonly number[]): number {
  const format = source.u8();
  if (!known.includes(format)) throw new CodecError(`Its format ${format} is not known here`);
  return format;
}

function checkFormat(source: ByteReader): void {
  readFormat(source, FORMATS);
}
