import type { AuditFile } from '../file/audit-file.ts';
import { type ChainFile, chainFiles, inodeOf, openListed } from '../file/chain-files.ts';
import { intactRuns } from '../file/intact-runs.ts';

/** Consecutive intact records. */
export interface ReadLines {
  /** The lines, each with its newline. The buffer is valid until the next read. */
  readonly bytes: Buffer;
  /** The sequence numbers of the first and the last line. */
  readonly first: number;
  readonly last: number;
}

interface Position {
  readonly file: AuditFile;
  readonly start: number;
  readonly lines: ReturnType<AuditFile['linesAfter']>;
  /** The rest of the last chunk, if damage has split it. */
  readonly waiting: ReadLines[];
}

/** Reads the records of a chain after a certain one, including those in files that were rotated or compressed. */
export class ChainReader {
  readonly #path: string;
  readonly #newest: () => number;
  #after: number;
  #position: Position | undefined;
  /** The last listing, which saves another one for each file of a backlog. */
  #files: readonly ChainFile[] = [];

  /** @param newest the chain's last record. A stale block of another chain must not move the reader beyond it. */
  constructor(path: string, after: number, newest = () => Number.POSITIVE_INFINITY) {
    this.#newest = newest;
    this.#path = path;
    this.#after = after;
  }

  /** The next lines; undefined if there are none at the moment. */
  async next(): Promise<ReadLines | undefined> {
    if (this.#position === undefined) {
      const files = await this.#list();
      await this.#open(files.findLast(({ start }) => start <= this.#after + 1) ?? files[0]);
    }
    const position = this.#position;
    const lines = await this.#read();
    if (position === undefined || lines !== undefined) return lines;
    if ((await inodeOf(this.#path)) === position.file.inode) return undefined;
    const following =
      this.#files.find(({ start }) => start > position.start && start === this.#after + 1) ??
      (await this.#list()).find(({ start }) => start > position.start);
    if (following === undefined) return undefined;
    // The sink finishes a file before it writes to the next one, so this file is complete now.
    const rest = await this.#read();
    if (rest !== undefined) return rest;
    await this.close();
    await this.#open(following);
    return this.#position && (await this.next());
  }

  /** Continues after this record. */
  async goTo(after: number): Promise<void> {
    this.#after = after;
    await this.close();
  }

  async close(): Promise<void> {
    await using _file = this.#position?.file;
    const lines = this.#position?.lines;
    this.#position = undefined;
    await lines?.return();
  }

  async #list(): Promise<readonly ChainFile[]> {
    this.#files = await chainFiles(this.#path);
    return this.#files;
  }

  async #open(listed: ChainFile | undefined): Promise<void> {
    if (listed === undefined) return;
    const file = await openListed(this.#path, listed);
    this.#position = file && {
      file,
      start: listed.start,
      lines: file.linesAfter(this.#after),
      waiting: [],
    };
  }

  async #read(): Promise<ReadLines | undefined> {
    if (this.#position === undefined) return undefined;
    const { lines, waiting } = this.#position;
    while (waiting.length === 0) {
      const { value: chunk } = await lines.next();
      if (chunk === undefined) return undefined;
      const firstMax = Math.max(this.#after, this.#newest()) + 1;
      for (const { from, until, first, last } of intactRuns(chunk, this.#after, firstMax))
        waiting.push({ bytes: chunk.subarray(from, until), first, last });
    }
    const next = waiting.shift();
    this.#after = next?.last ?? this.#after;
    return next;
  }
}
