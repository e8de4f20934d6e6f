import { constants } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { StrongroomError, SYNCED_WRITES, syncFolder } from '../../../lib/index.ts';
import { type ChainHead, LINE_BYTES_MAX, readChainedLine, sha256 } from '../verify/chained-line.ts';
import { intactRuns } from './intact-runs.ts';

const NEWLINE = 0x0a;
/** How much of a file's end is read: enough for the last whole line and the longest torn one after it. */
const TAIL_BYTES = 2 * LINE_BYTES_MAX + 2;
const CHAIN_FIELD = /\{"sequence":\d+,"previous":"|,"hash":"[0-9a-f]{64}"\}\n/;

/** Opens a file, like `open` of `node:fs/promises`. */
export type OpenFile = (path: string, flags: number, mode: number) => Promise<FileHandle>;

export interface ChainFileOptions {
  readonly path: string;
  /** Whether the file's records must survive a power cut. */
  readonly isSynced: boolean;
  readonly mode?: number | undefined;
  /** Opens the file. The default is `open` of `node:fs/promises`. */
  readonly openFile?: OpenFile | undefined;
}

/** The end of a file whose last write was interrupted. */
export interface TornEnd {
  readonly bytes: number;
  readonly sha256: string;
}

/** An open audit file, and the size of its whole lines. */
export interface ChainFile {
  readonly handle: FileHandle;
  /** Bytes up to the end of the last whole line. */
  wholeBytes: number;
  /** Identifies the file, even after a rename. */
  readonly inode: bigint;
  /** The last intact record; `undefined` if the file has none. */
  readonly last: ChainHead | undefined;
  /** The size of the whole lines after that record. */
  readonly damagedBytes: number;
  readonly torn: TornEnd | undefined;
}

/**
 * Opens or creates an audit file and finds the end of its chain. Bytes after the last newline are cut off
 * and reported: their record was never acknowledged. Damaged lines stay as evidence.
 *
 * @throws StrongroomError `audit.chain-broken` if it has other content, which must not be changed.
 */
export async function openChainFile({
  path,
  isSynced,
  mode = 0o600,
  openFile = open,
}: ChainFileOptions): Promise<ChainFile> {
  const { O_APPEND, O_CREAT, O_NOFOLLOW, O_RDWR } = constants;
  const flags = O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW | (isSynced ? SYNCED_WRITES : 0);
  const handle = await openFile(path, flags, 0o600);
  try {
    const stat = await handle.stat({ bigint: true });
    if (!stat.isFile()) throw new Error('It is not a regular file');
    await handle.chmod(mode);
    const size = Number(stat.size);
    const tail = await readTail(handle, size);
    const end = tail.lastIndexOf(NEWLINE) + 1;
    const isTooLong = tail.length - end > LINE_BYTES_MAX;
    const torn = tail.subarray(isTooLong ? tail.length : end);
    let wholeBytes = size - torn.length;
    const { last, until } = await lastIntact(handle, wholeBytes);
    if (last === undefined && wholeBytes > 0 && !CHAIN_FIELD.test(tail.toString('latin1')))
      throw broken(path);
    if (isTooLong) wholeBytes += (await handle.write('\n')).bytesWritten;
    if (torn.length > 0) await handle.truncate(wholeBytes);
    if (isSynced) {
      // A synced write does not cover the file's name, or earlier records, which may have been written without syncing.
      await handle.sync();
      await syncFolder(dirname(path));
    }
    return {
      handle,
      wholeBytes,
      inode: stat.ino,
      last,
      damagedBytes: wholeBytes - until,
      torn: torn.length === 0 ? undefined : { bytes: torn.length, sha256: sha256(torn) },
    };
  } catch (error) {
    await handle.close();
    throw error;
  }
}

async function readTail(handle: FileHandle, size: number): Promise<Buffer> {
  const tail = Buffer.alloc(Math.min(size, TAIL_BYTES));
  let filled = 0;
  while (filled < tail.length) {
    const at = size - tail.length + filled;
    const { bytesRead } = await handle.read(tail, filled, tail.length - filled, at);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return tail.subarray(0, filled);
}

/** The last intact record of a file, and where it ends. */
async function lastIntact(
  handle: FileHandle,
  size: number,
): Promise<{ readonly last: ChainHead | undefined; readonly until: number }> {
  for (let end = size; end > 0; end -= LINE_BYTES_MAX) {
    const lines = await readTail(handle, end);
    const run = intactRuns(lines).at(-1);
    if (run === undefined) continue;
    const from = lines.lastIndexOf(NEWLINE, run.until - 2) + 1;
    const last = readChainedLine(lines.subarray(from, run.until - 1));
    return { last, until: end - lines.length + run.until };
  }
  return { last: undefined, until: 0 };
}

function broken(path: string): StrongroomError {
  return new StrongroomError(
    'audit.chain-broken',
    `Cannot continue the audit file ${path}: it has no audit records, keep it as evidence and move it away`,
  );
}
