import { close, constants, fdatasync, open as openFile, write } from 'node:fs';
import { type FileHandle, mkdir, open, readdir, readFile, rename, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { SYNCED_WRITES, SYNCS_BY_WRITE } from '../../lib/index.ts';

/** A file that only grows. One call at a time. */
export interface AppendFile {
  /**
   * Resolves when all bytes are durable; until then they must not be changed. After a failure it is unknown what was
   * written, so it must never be called again.
   */
  append(bytes: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

/** A small file that is overwritten repeatedly. One call at a time. */
export interface OverwriteFile {
  /** Overwrites the start of the file and leaves the rest. Resolves when it is durable. Not atomic. */
  overwrite(bytes: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

const openDescriptor = promisify(openFile);
const closeDescriptor = promisify(close);

/** The files of one flat directory: all that the log needs from a disk, so that a test can simulate one. */
export interface Disk {
  /** Opens a file for appending; a new file needs `syncDirectory` to survive a crash. */
  openAppend(name: string): Promise<AppendFile>;
  /** Opens a file for overwriting; a new file needs `syncDirectory`, too. */
  openOverwrite(name: string): Promise<OverwriteFile>;
  read(name: string): Promise<Uint8Array>;
  /** Reads at most `length` bytes; fewer at the end of the file. */
  readRange(name: string, offset: number, length: number): Promise<Uint8Array>;
  /** Writes a small file from its start, and syncs it. Not atomic. */
  overwrite(name: string, bytes: Uint8Array): Promise<void>;
  truncate(name: string, size: number): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  remove(name: string): Promise<void>;
  /** Returns the names of all files, sorted. */
  list(): Promise<readonly string[]>;
  syncDirectory(): Promise<void>;
}

/** A directory of this machine, created if it is missing. Only the owner can read its files. */
export async function nodeDisk(directory: string): Promise<Disk> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const at = (name: string) => join(directory, name);
  return {
    async openAppend(name) {
      const flags = SYNCED_FLAGS | constants.O_APPEND;
      return new SyncedFile(await openDescriptor(at(name), flags, 0o600));
    },
    async openOverwrite(name) {
      return new SyncedFile(await openDescriptor(at(name), SYNCED_FLAGS, 0o600));
    },
    read: (name) => readFile(at(name)),
    async readRange(name, offset, length) {
      const file = await open(at(name), 'r');
      try {
        const bytes = Buffer.allocUnsafe(length);
        let filled = 0;
        while (filled < length) {
          const { bytesRead } = await file.read(bytes, filled, length - filled, offset + filled);
          if (bytesRead === 0) break;
          filled += bytesRead;
        }
        return bytes.subarray(0, filled);
      } finally {
        await file.close();
      }
    },
    async overwrite(name, bytes) {
      // Opened without truncating it first, because a crash in between would leave an empty file.
      const file = await openForOverwrite(at(name));
      try {
        let written = 0;
        while (written < bytes.length) {
          const { bytesWritten } = await file.write(
            bytes,
            written,
            bytes.length - written,
            written,
          );
          written += bytesWritten;
        }
        await file.truncate(bytes.length);
        await file.datasync();
      } finally {
        await file.close();
      }
    },
    async truncate(name, size) {
      const file = await open(at(name), 'r+');
      try {
        await file.truncate(size);
        await file.sync();
      } finally {
        await file.close();
      }
    },
    rename: (from, to) => rename(at(from), at(to)),
    remove: (name) => unlink(at(name)),
    async list() {
      return (await readdir(directory)).sort();
    },
    async syncDirectory() {
      const handle = await open(directory, 'r');
      try {
        await handle.sync();
      } finally {
        await handle.close();
      }
    },
  };
}

async function openForOverwrite(path: string): Promise<FileHandle> {
  try {
    return await open(path, 'r+');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    return await open(path, 'w', 0o600);
  }
}

const SYNCED_FLAGS = constants.O_WRONLY | constants.O_CREAT | SYNCED_WRITES;

/** A file whose writes are synced. It uses callbacks, because `FileHandle` creates several promises per call. */
class SyncedFile implements AppendFile, OverwriteFile {
  readonly #descriptor: number;
  #writing: Promise<void> | undefined;

  constructor(descriptor: number) {
    this.#descriptor = descriptor;
  }

  append(bytes: Uint8Array): Promise<void> {
    return this.#write(bytes, undefined);
  }

  overwrite(bytes: Uint8Array): Promise<void> {
    return this.#write(bytes, 0);
  }

  async close(): Promise<void> {
    // Waits for the write in progress, which could otherwise go to the next file that reuses this descriptor.
    await this.#writing?.catch(() => undefined);
    await closeDescriptor(this.#descriptor);
  }

  /** Writes and syncs. @param at `undefined` to append to the file */
  #write(bytes: Uint8Array, at: number | undefined): Promise<void> {
    const file = this.#descriptor;
    this.#writing = new Promise((resolve, reject) => {
      const done = (error: Error | null) => (error === null ? resolve() : reject(error));
      const writeFrom = (start: number) => {
        const position = at === undefined ? null : at + start;
        write(file, bytes, start, bytes.length - start, position, (error, written) => {
          if (error !== null) reject(error);
          else if (start + written < bytes.length) writeFrom(start + written);
          else if (SYNCS_BY_WRITE) resolve();
          else fdatasync(file, done);
        });
      };
      writeFrom(0);
    });
    return this.#writing;
  }
}
