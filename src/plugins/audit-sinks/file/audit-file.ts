import { type FileHandle, open } from 'node:fs/promises';
import { pipeline } from 'node:stream';
import { constants, createGunzip, gunzipSync } from 'node:zlib';
import { CHAIN_BYTES_MAX, chainStartOf } from '../verify/chained-line.ts';
import { type Block, blocksOf, isGzip } from './gzip-blocks.ts';
import { offsetAfter, sequenceAt } from './record-offset.ts';
import { compressedPath } from './rotated-files.ts';
import { CHUNK_BYTES, wholeLines } from './whole-lines.ts';

const NEWLINE = 0x0a;
/** Enough for a gzip header with a file name, its code tables and the beginning of a line. */
const BEGINNING_BYTES = 2048;
const STREAM_BYTES = 256 * 1024;

/** Consecutive chunks of whole lines, oldest first. A chunk is valid until the next one is requested. */
export type Lines = AsyncIterable<Buffer> | Iterable<Buffer>;

/** An audit file that is open for reading. It stays readable if it is renamed, compressed or deleted. */
export interface AuditFile extends AsyncDisposable {
  /** The sequence number of its first record; infinity if it is empty, and undefined if it has other content. */
  readonly start: number | undefined;
  readonly inode: bigint;
  readonly isCompressed: boolean;
  /** All its content. Only this method throws if a compressed file is damaged; the others skip the damaged block. */
  bytes(): AsyncIterable<Buffer>;
  /** The lines after a record. It yields undefined at the end of a file that may still grow. */
  linesAfter(after: number): AsyncGenerator<Buffer | undefined, void>;
  /** The lines before a record, or all if that is 0, in parts. The newest part comes first. */
  partsBefore(before: number): AsyncIterable<Lines>;
}

/**
 * Opens an audit file for any reader. Its content decides whether it is compressed, not its name.
 * @returns undefined if it does not exist, and the node has not just compressed it either.
 */
export async function openAuditFile(path: string): Promise<AuditFile | undefined> {
  const handle = (await openIfExists(path)) ?? (await openIfExists(compressedPath(path)));
  if (handle === undefined) return undefined;
  try {
    const stats = await handle.stat({ bigint: true });
    const common = { inode: stats.ino, [Symbol.asyncDispose]: () => handle.close() };
    // A pipe can be read only once, and only from its beginning.
    if (!stats.isFile()) return { ...common, ...plain(handle, undefined, null) };
    const { buffer, bytesRead } = await handle.read(
      Buffer.alloc(BEGINNING_BYTES),
      0,
      BEGINNING_BYTES,
      0,
    );
    const beginning = buffer.subarray(0, bytesRead);
    if (isGzip(beginning)) return { ...common, ...compressed(handle, compressedStart(beginning)) };
    return { ...common, ...plain(handle, startOf(beginning), 0) };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

type Content = Omit<AuditFile, 'inode' | typeof Symbol.asyncDispose>;

function plain(handle: FileHandle, start: number | undefined, from: 0 | null): Content {
  return {
    start,
    isCompressed: false,
    bytes: () => bytesOf(handle, from),
    async *linesAfter(after) {
      const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
      const { size } = await handle.stat();
      let offset = after < (start ?? 0) ? 0 : await offsetAfter(handle, size, after);
      for (;;) {
        const { bytesRead } = await handle.read(buffer, 0, CHUNK_BYTES, offset);
        const end = buffer.subarray(0, bytesRead).lastIndexOf(NEWLINE) + 1;
        offset += end;
        yield end === 0 ? undefined : buffer.subarray(0, end);
      }
    },
    async *partsBefore(before) {
      const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
      const { size } = await handle.stat();
      let end = before === 0 ? size : await offsetAfter(handle, size, before - 1);
      while (end > 0) {
        const offset = Math.max(0, end - CHUNK_BYTES);
        const { bytesRead } = await handle.read(buffer, 0, end - offset, offset);
        // The chunk may begin within a line, which then belongs to the previous chunk.
        const first = offset === 0 ? 0 : buffer.indexOf(NEWLINE) + 1;
        if (bytesRead === 0 || (first === 0 && offset > 0)) return;
        yield [buffer.subarray(first, bytesRead)];
        end = offset + first;
      }
    },
  };
}

function compressed(handle: FileHandle, start: number | undefined): Content {
  return {
    start,
    isCompressed: true,
    bytes: () => decompressed(bytesOf(handle, 0)),
    async *linesAfter(after) {
      const blocks = await blocksOf(handle, start ?? 0);
      const at = blocks.findLastIndex(({ first }) => first <= after + 1);
      for (const block of blocks.slice(Math.max(0, at))) {
        for await (const lines of linesOf(handle, block)) {
          const newer = lines.subarray(lineAfter(lines, after));
          if (newer.length > 0) yield newer;
        }
      }
    },
    async *partsBefore(before) {
      const last = before === 0 ? Number.POSITIVE_INFINITY : before - 1;
      for (const block of (await blocksOf(handle, start ?? 0)).toReversed())
        if (block.first <= last) yield upTo(linesOf(handle, block), last);
    },
  };
}

/** The lines of a block, as far as it can be decompressed. Readers notice the gap, and `audit verify` names the file. */
async function* linesOf(handle: FileHandle, { from, until }: Block): AsyncGenerator<Buffer> {
  async function* intact(): AsyncGenerator<Buffer> {
    try {
      yield* decompressed(bytesOf(handle, from, until));
    } catch (error) {
      if (!isDamage(error)) throw error;
    }
  }
  for await (const lines of wholeLines(intact())) if (lines.at(-1) === NEWLINE) yield lines;
}

async function* upTo(chunks: Lines, last: number): AsyncGenerator<Buffer> {
  for await (const lines of chunks) {
    const end = lineAfter(lines, last);
    if (end > 0) yield lines.subarray(0, end);
    if (end < lines.length) return;
  }
}

/** The start of the first of these whole lines with a greater sequence number, or their end. */
function lineAfter(lines: Buffer, after: number): number {
  const last = sequenceAt(lines, lines.lastIndexOf(NEWLINE, -2) + 1);
  if (last !== undefined && last <= after) return lines.length;
  let at = 0;
  while (at < lines.length && (sequenceAt(lines, at) ?? 0) <= after)
    at = lines.indexOf(NEWLINE, at) + 1;
  return at;
}

/** Reads from an offset, or from the current position if that is null. */
async function* bytesOf(
  handle: FileHandle,
  from: number | null,
  until = Number.POSITIVE_INFINITY,
): AsyncGenerator<Buffer> {
  for (let at = from ?? 0; at < until; ) {
    const buffer = Buffer.allocUnsafe(Math.min(STREAM_BYTES, until - at));
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, from === null ? null : at);
    if (bytesRead === 0) return;
    at += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

function decompressed(bytes: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
  return pipeline(bytes, createGunzip({ chunkSize: STREAM_BYTES }), () => {
    // The reader of the last stream gets each error.
  });
}

function startOf(beginning: Buffer): number | undefined {
  // An empty file has just been created, so it is the newest.
  if (beginning.length === 0) return Number.POSITIVE_INFINITY;
  return chainStartOf(beginning.subarray(0, CHAIN_BYTES_MAX));
}

function compressedStart(beginning: Buffer): number | undefined {
  try {
    return startOf(gunzipSync(beginning, { finishFlush: constants.Z_SYNC_FLUSH }));
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw error;
  }
}

/** Whether zlib has refused the content of a file. */
export function isDamage(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'Z_DATA_ERROR' || code === 'Z_BUF_ERROR';
}

function openIfExists(path: string): Promise<FileHandle | undefined> {
  return open(path, 'r').catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error;
    return undefined;
  });
}
