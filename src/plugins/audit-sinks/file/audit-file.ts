import { type FileHandle, open } from 'node:fs/promises';
import { pipeline } from 'node:stream';
import { constants, createGunzip, gunzipSync } from 'node:zlib';
import { chainStartOf } from '../verify/chained-line.ts';
import { type Block, blocksOf, isGzip } from './gzip-blocks.ts';
import { bytesIn, intactRuns, recordsMaxIn } from './intact-runs.ts';
import { compressedPath } from './rotated-files.ts';
import { CHUNK_BYTES, wholeLines } from './whole-lines.ts';

const NEWLINE = 0x0a;
/** A sample that is larger than a block of the disk, so that one stale block does not decide a position. */
const SAMPLE_BYTES = 16 * 1024;
/** About as much, compressed. */
const GZIP_SAMPLE_BYTES = 4096;
/** A file without an intact record in this many chunks has other content. */
const START_CHUNKS_MAX = 8;
const STREAM_BYTES = 256 * 1024;

/** Consecutive chunks of whole lines, oldest first. A chunk is valid until the next one is requested. */
export type Lines = AsyncIterable<Buffer> | Iterable<Buffer>;

/**
 * An audit file that is open for reading. It stays readable if it is renamed, compressed or deleted. Its lines may be
 * damaged, and may include some on the other side of the requested record, so readers pass them to `intactRuns`.
 */
export interface AuditFile extends AsyncDisposable {
  /** The sequence number of its first intact record; infinity if it is empty, and undefined if it has other content. */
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
    if (!stats.isFile()) return { ...common, ...plain(handle, null), start: undefined };
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(SAMPLE_BYTES), 0, SAMPLE_BYTES, 0);
    const beginning = buffer.subarray(0, bytesRead);
    // The name decides if the first bytes are damaged.
    const isCompressed =
      isGzip(beginning) ||
      (path.endsWith('.gz') && bytesRead > 0 && chainStartOf(beginning) === undefined);
    const content = isCompressed ? compressed(handle) : plain(handle, 0);
    return { ...common, ...content, start: await startOf(content, beginning) };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

type Content = Omit<AuditFile, 'start' | 'inode' | typeof Symbol.asyncDispose>;

function plain(handle: FileHandle, from: 0 | null): Content {
  return {
    isCompressed: false,
    bytes: () => bytesOf(handle, from),
    async *linesAfter(after) {
      const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
      let offset = after === 0 ? 0 : (await rangeAround(handle, after)).from;
      for (;;) {
        const { bytesRead } = await handle.read(buffer, 0, CHUNK_BYTES, offset);
        // A full chunk without a newline is longer than any line.
        const garbage = bytesRead === CHUNK_BYTES ? bytesRead : 0;
        const end = buffer.subarray(0, bytesRead).lastIndexOf(NEWLINE) + 1 || garbage;
        offset += end;
        if (bytesRead === 0 && (await handle.stat()).size < offset)
          offset = (await rangeAround(handle, after)).from;
        else yield end === 0 ? undefined : buffer.subarray(0, end);
      }
    },
    async *partsBefore(before) {
      const buffer = Buffer.allocUnsafe(CHUNK_BYTES + 1);
      let end =
        before === 0 ? (await handle.stat()).size : (await rangeAround(handle, before - 1)).until;
      while (end > 0) {
        const offset = Math.max(0, end - buffer.length);
        const { bytesRead } = await handle.read(buffer, 0, end - offset, offset);
        const chunk = buffer.subarray(0, bytesRead);
        // The chunk may begin within a line, which then belongs to the previous chunk, unless it fills this one.
        const first = offset === 0 ? 0 : chunk.subarray(0, -1).indexOf(NEWLINE) + 1;
        yield [chunk.subarray(first)];
        end = offset + first;
      }
    },
  };
}

/** A few whole lines that include the end of a record. The lines are in order, so a binary search finds them. */
async function rangeAround(
  handle: FileHandle,
  sequence: number,
): Promise<Pick<Block, 'from' | 'until'>> {
  const buffer = Buffer.allocUnsafe(2 * CHUNK_BYTES);
  const longestRun = async (at: number, length: number) => {
    const { bytesRead } = await handle.read(buffer, 0, length, at);
    return intactRuns(buffer.subarray(0, bytesRead))
      .toSorted((a, b) => bytesIn(a) - bytesIn(b))
      .at(-1);
  };
  let from = 0;
  let { size: until } = await handle.stat();
  for (let high = until; high - from > SAMPLE_BYTES; ) {
    const middle = Math.floor((from + high) / 2);
    const run =
      (await longestRun(middle, SAMPLE_BYTES)) ?? (await longestRun(middle, buffer.length));
    if (run !== undefined && run.last <= sequence) from = middle + run.until;
    else {
      high = middle;
      if (run !== undefined) until = Math.min(until, middle + run.until);
    }
  }
  return { from, until };
}

/** Both directions begin one block early, in case the number in a header is damaged. */
function compressed(handle: FileHandle): Content {
  return {
    isCompressed: true,
    bytes: () => decompressed(bytesOf(handle, 0)),
    async *linesAfter(after) {
      const blocks = await blocksOf(handle);
      const earlier = blocks.filter(({ first }) => first <= after + 1).length;
      for (const block of blocks.slice(Math.max(0, earlier - 2)))
        yield* wholeLines(contentOf(handle, block));
    },
    async *partsBefore(before) {
      const blocks = await blocksOf(handle);
      const earlier = blocks.filter(({ first }) => before === 0 || first < before).length;
      for (const block of blocks.slice(0, earlier + 1).reverse())
        yield wholeLines(contentOf(handle, block));
    },
  };
}

/** A block, as far as it can be decompressed. Readers notice the gap, and `audit verify` names the file. */
async function* contentOf(handle: FileHandle, { from, until }: Block): AsyncGenerator<Buffer> {
  try {
    yield* decompressed(bytesOf(handle, from, until));
  } catch (error) {
    if (!isDamage(error)) throw error;
  }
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

async function startOf(content: Content, beginning: Buffer): Promise<number | undefined> {
  // An empty file has just been created, so it is the newest.
  if (beginning.length === 0) return Number.POSITIVE_INFINITY;
  const sample = content.isCompressed ? decompressedSample(beginning) : beginning;
  const [run] = intactRuns(sample);
  if (run?.until === sample.lastIndexOf(NEWLINE) + 1) return run.first;
  let chunks = 0;
  for await (const lines of content.linesAfter(0)) {
    if (lines === undefined || ++chunks > START_CHUNKS_MAX) break;
    const [first, second] = intactRuns(lines);
    if (first === undefined) continue;
    if (second === undefined || first.until > SAMPLE_BYTES) return first.first;
    // The first block is stale if more records are missing after it than the damaged line can have held.
    const lostMax = recordsMaxIn(second.from - first.until);
    return lostMax > 0 && second.first - first.last - 1 > lostMax ? second.first : first.first;
  }
  return chainStartOf(sample);
}

function decompressedSample(beginning: Buffer): Buffer {
  try {
    const start = beginning.subarray(0, GZIP_SAMPLE_BYTES);
    return gunzipSync(start, { finishFlush: constants.Z_SYNC_FLUSH }).subarray(0, SAMPLE_BYTES);
  } catch (error) {
    if (isDamage(error)) return Buffer.alloc(0);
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
