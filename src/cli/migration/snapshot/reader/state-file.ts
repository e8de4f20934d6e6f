import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import {
  errorMessage,
  partitionPoint,
  readVarint,
  StrongroomError,
} from '../../../../lib/index.ts';
import { badSnapshot } from './bad-snapshot.ts';
import { entryFields, notProtobuf } from './entry-fields.ts';

/** The index has at most this many blocks, so larger snapshots have larger blocks. */
const BLOCKS_MAX = 65_536;
const BLOCK_BYTES_MIN = 4096;
const READ_BYTES = 1024 * 1024;
/** Far more than Raft storage accepts in one entry, unless its limit was raised. */
const RECORD_BYTES_MAX = 64 * 1024 * 1024;
/** Enough for a record's length. */
const HEAD_BYTES = 10;

export interface StoredEntry {
  readonly path: string;
  /** The value as it is stored, which is encrypted for nearly all entries. */
  readonly value: Buffer;
}

/**
 * The entries of a snapshot, sorted by path. They are unpacked into a temporary file, because converters look up
 * entries in any order. The file has only what the snapshot has, so its values are encrypted. It has no name, so that
 * nobody can change it after the check, and it disappears even if the process is killed.
 */
export class StateFile implements Disposable {
  readonly #file = namelessFile();
  #size = 0;
  /** The first path of each block, with one character for each byte, so that texts compare like the bytes. */
  readonly #firsts: string[] = [];
  readonly #starts: number[] = [];

  append(bytes: Uint8Array): void {
    try {
      writeFileSync(this.#file, bytes);
    } catch (cause) {
      throw unwritable(cause);
    }
    this.#size += bytes.length;
  }

  /** Checks all records, and builds the index. Call it after the last `append`. @returns the number of entries. */
  async index(signal?: AbortSignal): Promise<number> {
    const blockBytes = Math.max(BLOCK_BYTES_MIN, this.#size / BLOCKS_MAX);
    let [previous, count, next] = ['', 0, 0];
    for (const { start, record } of this.#records(0, READ_BYTES)) {
      const path = entryFields(record).bytes(1).toString('latin1');
      if (path <= previous) throw badSnapshot('its entries are not sorted by their paths');
      if (start >= next) {
        this.#firsts.push(path);
        this.#starts.push(start);
        next = start + blockBytes;
      }
      previous = path;
      if (++count % 16_384 === 0) await setImmediate(undefined, { signal });
    }
    return count;
  }

  get(path: string): Buffer | undefined {
    for (const entry of this.below(path)) return entry.path === path ? entry.value : undefined;
    return undefined;
  }

  /** The entries whose paths begin with `prefix`, in order. @param from the first path of interest. */
  *below(prefix: string, from = prefix): Generator<StoredEntry> {
    const wanted = Buffer.from(from);
    const text = wanted.toString('latin1');
    const firsts = this.#firsts;
    const block = Math.max(
      0,
      partitionPoint(0, firsts.length, (at) => `${firsts[at]}` <= text) - 1,
    );
    const start = this.#starts[block] ?? 0;
    const blockBytes = (this.#starts[block + 1] ?? this.#size) - start;
    let isReached = false;
    for (const { record } of this.#records(start, blockBytes)) {
      // Field 1 comes first, so earlier records are skipped without parsing them.
      const cursor = { bytes: record, at: 1 };
      const end = readVarint(cursor, notProtobuf) + cursor.at;
      isReached ||= record.compare(wanted, 0, wanted.length, cursor.at, end) >= 0;
      if (!isReached) continue;
      const path = record.toString('utf8', cursor.at, end);
      if (!path.startsWith(prefix)) return;
      yield { path, value: entryFields(record).bytes(2) };
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.#file);
  }

  /** Each record is a varint with its length, and a protobuf message with the path in field 1 and the value in 2. */
  *#records(from: number, firstBytes: number) {
    let [base, cursor] = [from, { bytes: this.#read(from, firstBytes + HEAD_BYTES), at: 0 }];
    const reload = (position: number, length: number) => {
      const ahead = Math.min(READ_BYTES, 2 * cursor.bytes.length);
      [base, cursor] = [position, { bytes: this.#read(position, Math.max(length, ahead)), at: 0 }];
    };
    for (let start = from; start < this.#size; start = base + cursor.at) {
      if (cursor.at + HEAD_BYTES > cursor.bytes.length) reload(start, HEAD_BYTES);
      const length = readVarint(cursor, notProtobuf);
      if (length > RECORD_BYTES_MAX || base + cursor.at + length > this.#size) throw notRecords();
      if (cursor.at + length > cursor.bytes.length) reload(base + cursor.at, length);
      const record = cursor.bytes.subarray(cursor.at, cursor.at + length);
      if (record[0] !== 0x0a) throw notRecords();
      cursor.at += length;
      yield { start, record };
    }
  }

  #read(position: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(Math.min(length, this.#size - position));
    return bytes.subarray(0, readSync(this.#file, bytes, 0, bytes.length, position));
  }
}

function notRecords(): StrongroomError {
  return badSnapshot('its state does not have the format of Raft storage');
}

function namelessFile(): number {
  try {
    const folder = mkdtempSync(join(tmpdir(), 'strongroom-import-'));
    const file = openSync(join(folder, 'state'), 'wx+', 0o600);
    rmSync(folder, { recursive: true });
    return file;
  } catch (cause) {
    throw unwritable(cause);
  }
}

function unwritable(cause: unknown): StrongroomError {
  return new StrongroomError(
    'cli.file-unwritable',
    `Cannot unpack the snapshot in ${tmpdir()}: ${errorMessage(cause)}. Set TMPDIR to a folder with enough space`,
    { cause },
  );
}
