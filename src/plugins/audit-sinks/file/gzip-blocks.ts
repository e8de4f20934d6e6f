/**
 * The format of the audit files that a node compresses: a series of gzip members (RFC 1952 2.2), which `zcat` reads as
 * one file. Each member is a block of whole lines. Its extra field (2.3.1.1) has its size and its first record, so a
 * reader finds a record without decompressing the blocks before it.
 */
import type { FileHandle } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { CHUNK_BYTES } from './whole-lines.ts';

/** The header without optional fields, as zlib writes it. */
const PLAIN_HEADER_BYTES = 10;
/** A header with an extra field of 16 bytes: the subfield "SR" with 12 bytes. */
const MARK = Buffer.from('1f8b08040000000000ff100053520c00', 'hex');
const SIZE_AT = MARK.length;
const FIRST_AT = SIZE_AT + 4;
const HEADER_BYTES = FIRST_AT + 8;

/** A part of a compressed file that can be decompressed alone. */
export interface Block {
  readonly from: number;
  readonly until: number;
  /** The sequence number of its first record. */
  readonly first: number;
}

export function isGzip(beginning: Buffer): boolean {
  return beginning[0] === MARK[0] && beginning[1] === MARK[1];
}

/** Compresses lines in the thread pool. */
export async function compressBlock(lines: Buffer, first: number): Promise<Buffer> {
  const body = (await promisify(gzip)(lines)).subarray(PLAIN_HEADER_BYTES);
  const block = Buffer.concat([MARK, Buffer.alloc(HEADER_BYTES - MARK.length), body]);
  block.writeUInt32LE(block.length, SIZE_AT);
  block.writeBigUInt64LE(BigInt(first), FIRST_AT);
  return block;
}

/**
 * The blocks of a gzip file. What another program has compressed is a single block. No checksum covers the headers, so
 * a size counts only if it leads to another header, and `first` is only a hint.
 */
export async function blocksOf(handle: FileHandle): Promise<readonly Block[]> {
  const { size } = await handle.stat();
  const blocks: Block[] = [];
  let header = await headerAt(handle, 0);
  for (let from = 0; from < size; ) {
    const first = header?.first ?? 0;
    let until = from + (header?.bytes ?? 1);
    header = await headerAt(handle, until);
    if (header === undefined && until !== size) {
      until = (await nextMark(handle, from + 1)) ?? size;
      header = await headerAt(handle, until);
    }
    blocks.push({ from, until, first });
    from = until;
  }
  return blocks;
}

async function headerAt(
  handle: FileHandle,
  at: number,
): Promise<{ readonly bytes: number; readonly first: number } | undefined> {
  const { buffer } = await handle.read(Buffer.alloc(HEADER_BYTES), 0, HEADER_BYTES, at);
  const bytes = buffer.readUInt32LE(SIZE_AT);
  if (!buffer.subarray(0, MARK.length).equals(MARK) || bytes <= HEADER_BYTES) return undefined;
  return { bytes, first: Number(buffer.readBigUInt64LE(FIRST_AT)) };
}

async function nextMark(handle: FileHandle, from: number): Promise<number | undefined> {
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
  for (let at = from; ; at += CHUNK_BYTES - MARK.length) {
    const { bytesRead } = await handle.read(buffer, 0, CHUNK_BYTES, at);
    const found = buffer.subarray(0, bytesRead).indexOf(MARK);
    if (found >= 0) return at + found;
    if (bytesRead < CHUNK_BYTES) return undefined;
  }
}
