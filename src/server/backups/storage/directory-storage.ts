import { createReadStream } from 'node:fs';
import { mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import {
  asAbortSignal,
  type Cancellation,
  StrongroomError,
  syncFolder,
} from '../../../lib/index.ts';
import type { BackupStorage, StoredFile } from './backup-storage.ts';
import { reasonOf, storageFailed } from './storage-failure.ts';

const READ_BYTES = 256 * 1024;
const FILES_MAX = 100_000;
const UNFINISHED = '.unfinished';
/**
 * Large files are synced in steps. One sync at the end would block other syncs on the same disk for seconds, such as
 * those of a node's log.
 */
const UNSYNCED_BYTES_MAX = 8 * 1024 * 1024;

/** Stores backups in a directory on this machine, or better in one that it shares with the other nodes. */
export class DirectoryStorage implements BackupStorage {
  readonly address: string;

  constructor(path: string) {
    this.address = path;
  }

  async list(prefix: string, signal: Cancellation): Promise<readonly StoredFile[]> {
    const found = await this.#names(prefix);
    const files: StoredFile[] = [];
    for (const name of found.filter((candidate) => !candidate.endsWith(UNFINISHED))) {
      signal.throwIfAborted();
      const facts = await stat(join(this.address, name)).catch((error: unknown) => {
        // A list without this file would make a restore take an older backup.
        if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
        throw storageFailed('list the backups', reasonOf(error), error);
      });
      // Skips files that were removed meanwhile, and everything that is not a file.
      if (facts?.isFile() === true) files.push({ name, bytes: facts.size });
    }
    return files;
  }

  async write(
    name: string,
    chunks: AsyncIterable<Uint8Array>,
    signal: Cancellation,
  ): Promise<void> {
    const path = join(this.address, name);
    const beside = `${path}${UNFINISHED}`;
    try {
      // Creates only the last folder, because a missing parent means that a share is not mounted.
      await mkdir(this.address, { mode: 0o700 }).catch((error: unknown) => {
        if (!(error instanceof Error && 'code' in error && error.code === 'EEXIST')) throw error;
      });
      await writeWhole(beside, chunks, signal);
      await rename(beside, path);
      await syncFolder(this.address);
    } catch (error) {
      await rm(beside, { force: true }).catch(() => undefined);
      // Errors that `chunks` throws pass unchanged.
      if (signal.aborted || error instanceof StrongroomError) throw error;
      throw storageFailed('write a backup', reasonOf(error), error);
    }
  }

  async *read(name: string, signal: Cancellation): AsyncGenerator<Uint8Array> {
    const path = join(this.address, name);
    const options = { highWaterMark: READ_BYTES, signal: asAbortSignal(signal) };
    try {
      for await (const chunk of createReadStream(path, options)) yield chunk as Buffer;
    } catch (error) {
      if (signal.aborted || error instanceof StrongroomError) throw error;
      throw storageFailed('read a backup', reasonOf(error), error);
    }
  }

  async remove(name: string): Promise<void> {
    try {
      await rm(join(this.address, name), { force: true });
    } catch (error) {
      throw storageFailed('remove a backup', reasonOf(error), error);
    }
  }

  async tidy(prefix: string): Promise<void> {
    const found = await this.#names(prefix);
    for (const name of found.filter((candidate) => candidate.endsWith(UNFINISHED)))
      await this.remove(name);
  }

  async #names(prefix: string): Promise<readonly string[]> {
    try {
      const all = await readdir(this.address);
      const found = all.filter((name) => name.startsWith(prefix)).sort();
      if (found.length <= FILES_MAX) return found;
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return [];
      throw storageFailed('list the backups', reasonOf(error), error);
    }
    throw storageFailed('list the backups', `there are over ${FILES_MAX}`);
  }
}

async function writeWhole(
  path: string,
  chunks: AsyncIterable<Uint8Array>,
  signal: Cancellation,
): Promise<void> {
  const file = await open(path, 'w', 0o600);
  let unsyncedBytes = 0;
  try {
    for await (const chunk of chunks) {
      signal.throwIfAborted();
      // A write may store fewer bytes than it was passed.
      for (let at = 0; at < chunk.length; ) {
        at += (await file.write(chunk, at, chunk.length - at)).bytesWritten;
      }
      unsyncedBytes += chunk.length;
      if (unsyncedBytes < UNSYNCED_BYTES_MAX) continue;
      unsyncedBytes = 0;
      await file.datasync();
    }
    await file.sync();
  } finally {
    await file.close();
  }
}
