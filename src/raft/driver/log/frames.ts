import { crc32 } from 'node:zlib';
import { correctFlippedBit, crcPolynomials, isWithinOneBit } from '../../../lib/index.ts';
import { FrameBuffer } from './frame-buffer.ts';
import { type LogRecord, recordBytes, writeRecord } from './records.ts';

/*
 * A frame is the data of one write to a segment. Its header contains its position, so that a misplaced block, or a
 * leftover of an older file, is not taken for a part of the log:
 *
 *   magic, segment, offset, bodyBytes, chainBefore, chain, reserved, headerChecksum   (4 bytes each)
 *
 * `chain` is the checksum of the body, continued from `chainBefore`, which is the checksum of the previous frame. So a
 * frame that is lost, duplicated or swapped breaks the chain (CRC-32, zlib's).
 */
export const FRAME_HEADER_BYTES = 32;
const MAGIC = 0x53524c31;
const CHECKED_BYTES = FRAME_HEADER_BYTES - 4;
/** The unit that a disk writes or loses. A lost sector of a file that had grown reads as zeros. */
const SECTOR_BYTES = 512;

export interface FramePosition {
  readonly segment: number;
  readonly offset: number;
}

export interface ScannedFrame extends FramePosition {
  readonly bytes: number;
  readonly chainBefore: number;
  readonly body: Buffer;
}

/**
 * How a segment's scan ended. `torn`: the write in progress at a crash, which was never acknowledged, because no later
 * write was started. `damaged`: synced data is lost.
 */
export type ScanEnd =
  | { readonly kind: 'clean' }
  | { readonly kind: 'torn'; readonly offset: number }
  | { readonly kind: 'damaged'; readonly offset: number; readonly reason: string };

/**
 * Combines `records` into one frame.
 *
 * @param buffer provides the frame's memory, so that it can be reused
 * @returns the frame and the chain after it
 */
export function encodeFrame(
  records: readonly LogRecord[],
  position: FramePosition,
  chainBefore: number,
  buffer: FrameBuffer = new FrameBuffer(),
): { readonly frame: Buffer; readonly chain: number } {
  let bodyBytes = 0;
  for (const record of records) bodyBytes += recordBytes(record);
  const frame = buffer.take(FRAME_HEADER_BYTES + bodyBytes);
  let at = FRAME_HEADER_BYTES;
  for (const record of records) at = writeRecord(record, frame, at);
  const chain = crc32(frame.subarray(FRAME_HEADER_BYTES), chainBefore);
  frame.writeUInt32BE(MAGIC, 0);
  frame.writeUInt32BE(position.segment, 4);
  frame.writeUInt32BE(position.offset, 8);
  frame.writeUInt32BE(bodyBytes, 12);
  frame.writeUInt32BE(chainBefore, 16);
  frame.writeUInt32BE(chain, 20);
  frame.writeUInt32BE(0, 24);
  frame.writeUInt32BE(crc32(frame.subarray(0, CHECKED_BYTES)), CHECKED_BYTES);
  return { frame, chain };
}

/**
 * Yields a segment's frames in order, as long as their checksums are right.
 *
 * @param chain the chain after the previous segment; `undefined` if that one was removed.
 * @returns the chain at the end, and how it ended
 */
export function* scanSegment(
  bytes: Buffer,
  segment: number,
  chain: number | undefined,
): Generator<ScannedFrame, { readonly chain: number | undefined; readonly end: ScanEnd }> {
  let offset = 0;
  let before = chain;
  while (offset < bytes.length) {
    const header = readHeader(bytes, { segment, offset });
    if (header === undefined) {
      return { chain: before, end: judgeBadHeader(bytes, segment, offset) };
    }
    const bytesAll = FRAME_HEADER_BYTES + header.bodyBytes;
    if (before !== undefined && header.chainBefore !== before) {
      return { chain: before, end: damaged(offset, 'it does not follow the frame before it') };
    }
    const body = bytes.subarray(offset + FRAME_HEADER_BYTES, offset + bytesAll);
    if (body.length < header.bodyBytes) {
      return { chain: before, end: { kind: 'torn', offset } };
    }
    if (crc32(body, header.chainBefore) !== header.chain) {
      return { chain: before, end: judgeBadBody(bytes, offset, offset + bytesAll) };
    }
    yield { segment, offset, bytes: bytesAll, chainBefore: header.chainBefore, body };
    before = header.chain;
    offset += bytesAll;
  }
  return { chain: before, end: { kind: 'clean' } };
}

/** The size of the frame with this header; `undefined` if the header is invalid. */
export function frameBytes(header: Buffer, position: FramePosition): number | undefined {
  const read = readHeader(header, position, 0);
  return read && FRAME_HEADER_BYTES + read.bodyBytes;
}

/** Reads one frame that is known to be there. @returns `undefined` if its checksums are wrong */
export function readFrame(bytes: Buffer, position: FramePosition): Buffer | undefined {
  const header = readHeader(bytes, position, 0);
  if (header === undefined) return undefined;
  const body = bytes.subarray(FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + header.bodyBytes);
  if (body.length < header.bodyBytes) return undefined;
  return crc32(body, header.chainBefore) === header.chain ? body : undefined;
}

/** Like `readFrame`, but first corrects one flipped bit in the header and one in the body, in place. */
export function correctFrame(bytes: Buffer, position: FramePosition): Buffer | undefined {
  const checked = bytes.subarray(0, CHECKED_BYTES);
  const stored = bytes.readUInt32BE(CHECKED_BYTES);
  if (isWithinOneBit(stored, crc32(checked))) bytes.writeUInt32BE(crc32(checked), CHECKED_BYTES);
  else correctFlippedBit(checked, stored ^ crc32(checked), crcPolynomials.zlib);
  const header = readHeader(bytes, position, 0);
  if (header === undefined) return undefined;
  const body = bytes.subarray(FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + header.bodyBytes);
  correctFlippedBit(body, header.chain ^ crc32(body, header.chainBefore), crcPolynomials.zlib);
  return readFrame(bytes, position);
}

/** The offset of the first valid header after this position in a segment. */
export function nextFrameOffset(
  bytes: Buffer,
  { segment, offset }: FramePosition,
): number | undefined {
  for (let at = offset + 1; at + FRAME_HEADER_BYTES <= bytes.length; at++) {
    if (bytes[at] === MAGIC >>> 24 && readHeader(bytes, { segment, offset: at }) !== undefined)
      return at;
  }
  return undefined;
}

export function readHeader(
  bytes: Buffer,
  position: FramePosition,
  at = position.offset,
):
  | { readonly bodyBytes: number; readonly chainBefore: number; readonly chain: number }
  | undefined {
  if (at + FRAME_HEADER_BYTES > bytes.length) return undefined;
  if (bytes.readUInt32BE(at) !== MAGIC) return undefined;
  const checksum = crc32(bytes.subarray(at, at + CHECKED_BYTES));
  if (bytes.readUInt32BE(at + CHECKED_BYTES) !== checksum) return undefined;
  if (bytes.readUInt32BE(at + 4) !== position.segment) return undefined;
  if (bytes.readUInt32BE(at + 8) !== position.offset) return undefined;
  return {
    bodyBytes: bytes.readUInt32BE(at + 12),
    chainBefore: bytes.readUInt32BE(at + 16),
    chain: bytes.readUInt32BE(at + 20),
  };
}

/**
 * Decides whether a bad frame header is a torn write or damage. A write starts only after the previous one was synced,
 * so it is damage if a later write's header follows.
 */
function judgeBadHeader(bytes: Buffer, segment: number, offset: number): ScanEnd {
  if (nextFrameOffset(bytes, { segment, offset }) !== undefined) {
    return damaged(offset, 'a later write follows it');
  }
  const end = Math.min(offset + FRAME_HEADER_BYTES, bytes.length);
  const cut = end - offset < FRAME_HEADER_BYTES;
  if (cut || hasLostSector(bytes, offset, end)) return { kind: 'torn', offset };
  return damaged(offset, 'its header was altered');
}

function judgeBadBody(bytes: Buffer, offset: number, end: number): ScanEnd {
  if (end < bytes.length) return damaged(offset, 'a later write follows it');
  if (hasLostSector(bytes, offset, end)) return { kind: 'torn', offset };
  return damaged(offset, 'its content was altered');
}

/** Whether one sector's part of `[from, end)` is all zeros, as a lost sector is. */
function hasLostSector(bytes: Buffer, from: number, end: number): boolean {
  let at = from;
  while (at < end) {
    const sectorEnd = Math.min((Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES, bytes.length);
    if (bytes.subarray(at, sectorEnd).every((byte) => byte === 0)) return true;
    at = sectorEnd;
  }
  return false;
}

function damaged(offset: number, reason: string): ScanEnd {
  return { kind: 'damaged', offset, reason };
}
