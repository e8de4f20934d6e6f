import type { AuditFile } from '../file/audit-file.ts';
import { type ChainFile, chainFiles, inodeOf, openListed } from '../file/chain-files.ts';
import { sequenceAt } from '../file/record-offset.ts';

const NEWLINE = 0x0a;

/** Consecutive whole lines. */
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
}

/** Reads the records of a chain after a certain one, including those in files that were rotated or compressed. */
export class ChainReader {
  readonly #path: string;
  #after: number;
  #position: Position | undefined;
  /** The last listing, which saves another one for each file of a backlog. */
  #files: readonly ChainFile[] = [];

  constructor(path: string, after: number) {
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
    return await this.#read();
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
    this.#position = file && { file, start: listed.start, lines: file.linesAfter(this.#after) };
  }

  async #read(): Promise<ReadLines | undefined> {
    const bytes = (await this.#position?.lines.next())?.value;
    if (bytes === undefined) return undefined;
    const first = sequenceAt(bytes, 0) ?? this.#after + 1;
    const last = sequenceAt(bytes, bytes.lastIndexOf(NEWLINE, -2) + 1) ?? first;
    this.#after = last;
    return { bytes, first, last };
  }
}
