/**
 * The format of the audit files that a node compresses: a series of gzip members (RFC 1952 2.2), which `zcat` reads as
 * one file. Each member is a block of whole lines. Its extra field (2.3.1.1) has its size and its first record, so a
 * reader finds a record without decompressing the blocks before it.
 */
import type { FileHandle } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';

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

/** The blocks of a gzip file whose first record is `start`. What another program has compressed is a single block. */
export async function blocksOf(handle: FileHandle, start: number): Promise<readonly Block[]> {
  const { size } = await handle.stat();
  const blocks: Block[] = [];
  const header = Buffer.alloc(HEADER_BYTES);
  for (let from = 0; from < size; ) {
    await handle.read(header.fill(0), 0, HEADER_BYTES, from);
    const bytes = header.readUInt32LE(SIZE_AT);
    if (!header.subarray(0, MARK.length).equals(MARK) || bytes <= HEADER_BYTES)
      return [...blocks.slice(0, -1), { from: 0, first: start, ...blocks.at(-1), until: size }];
    blocks.push({ from, until: from + bytes, first: Number(header.readBigUInt64LE(FIRST_AT)) });
    from += bytes;
  }
  return blocks;
}
