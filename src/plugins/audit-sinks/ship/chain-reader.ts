import type { FileHandle } from 'node:fs/promises';
import { type ChainFile, chainFiles, inodeOf, openListed } from '../file/chain-files.ts';
import { offsetAfter, sequenceAt } from '../file/record-offset.ts';
import { LINE_BYTES_MAX } from '../verify/chained-line.ts';

const NEWLINE = 0x0a;
/** The size of one read. It fits the longest line including its newline. */
const READ_BYTES = LINE_BYTES_MAX + 1;

/** Consecutive whole lines. */
export interface ReadLines {
  /** The lines, each with its newline. The buffer is valid until the next read. */
  readonly bytes: Buffer;
  /** The sequence numbers of the first and the last line. */
  readonly first: number;
  readonly last: number;
}

interface OpenFile {
  readonly handle: FileHandle;
  readonly start: number;
  readonly inode: bigint;
  offset: number;
}

/** Reads the records of a chain after a certain one, including those in files that log rotation moved aside. */
export class ChainReader {
  readonly #path: string;
  readonly #buffer = Buffer.allocUnsafe(READ_BYTES);
  #after: number;
  #file: OpenFile | undefined;

  constructor(path: string, after: number) {
    this.#path = path;
    this.#after = after;
  }

  /** The next lines; undefined if there are none at the moment. */
  async next(): Promise<ReadLines | undefined> {
    this.#file ??= await this.#openAfter(this.#after);
    if (this.#file === undefined) return undefined;
    const lines = await this.#read(this.#file);
    if (lines !== undefined) return lines;
    if ((await inodeOf(this.#path)) === this.#file.inode) return undefined;
    const { start } = this.#file;
    const following = chainFiles(this.#path).find((file) => file.start > start);
    if (following === undefined) return undefined;
    // The sink finishes a file before it writes to the next one, so this file is complete now.
    const rest = await this.#read(this.#file);
    if (rest !== undefined) return rest;
    await this.close();
    this.#file = await openFile(this.#path, following, this.#after);
    return this.#file === undefined ? undefined : await this.#read(this.#file);
  }

  /** Continues after this record. */
  async goTo(after: number): Promise<void> {
    this.#after = after;
    await this.close();
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.handle.close();
  }

  async #openAfter(after: number): Promise<OpenFile | undefined> {
    const files = chainFiles(this.#path);
    const file = files.findLast(({ start }) => start <= after + 1) ?? files[0];
    return file === undefined ? undefined : await openFile(this.#path, file, after);
  }

  async #read(file: OpenFile): Promise<ReadLines | undefined> {
    const { bytesRead } = await file.handle.read(this.#buffer, 0, READ_BYTES, file.offset);
    const end = this.#buffer.lastIndexOf(NEWLINE, bytesRead - 1) + 1;
    if (bytesRead === 0 || end === 0) return undefined;
    const bytes = this.#buffer.subarray(0, end);
    const lastLine = bytes.lastIndexOf(NEWLINE, end - 2) + 1;
    const first = sequenceAt(bytes, 0) ?? this.#after + 1;
    const last = sequenceAt(bytes, lastLine) ?? first;
    file.offset += end;
    this.#after = last;
    return { bytes, first, last };
  }
}

async function openFile(
  path: string,
  file: ChainFile,
  after: number,
): Promise<OpenFile | undefined> {
  const { start } = file;
  const handle = await openListed(path, file);
  if (handle === undefined) return undefined;
  try {
    const { ino, size } = await handle.stat({ bigint: true });
    const offset = after < start ? 0 : await offsetAfter(handle, Number(size), after);
    return { handle, start, inode: ino, offset };
  } catch (error) {
    await handle.close();
    throw error;
  }
}
