import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { diskRefused, failureOf, reasonOf } from './disk-failure.ts';
import { LevelDb } from './level.ts';

/** LevelDB options with small buffers, because nothing is ever stored in the lock's database. */
const SMALL = { writeBufferSize: 64 * 1024, cacheSize: 8 * 1024, maxOpenFiles: 74 } as const;

/**
 * Locks `directory` for this process, and creates it if necessary. Node has no API for file locks, so this uses the
 * lock of an empty LevelDB in the directory. The kernel releases it when the process ends for any reason. It does not
 * depend on a process id, which may have been reused, or be meaningless in this container. It also works between
 * machines on a network volume, if the volume supports locks, and LevelDB uses no other lock.
 *
 * @returns undefined while another process, or another part of this one, holds the lock.
 * @throws StrongroomError `store.disk-failed`
 */
export async function lockDirectory(directory: string): Promise<AsyncDisposable | undefined> {
  for (let tries = 0; ; tries++) {
    const db = new LevelDb(directory, SMALL);
    try {
      await mkdir(directory, { recursive: true, mode: 0o700 });
      await db.open();
      return { [Symbol.asyncDispose]: () => db.close() };
    } catch (error) {
      if (failureOf(error) === 'held') return undefined;
      const refusal = diskRefused(`lock ${directory}`, error);
      // LevelDB takes the lock first. Any later failure concerns files that hold nothing and that nobody uses.
      if (tries > 0 || reasonOf(error).includes('/LOCK: ')) throw refusal;
      await empty(directory).catch(() => Promise.reject(refusal));
    }
  }
}

/** Deletes everything except the locked file, because a new file in its place would be a second lock. */
async function empty(directory: string): Promise<void> {
  for (const name of await readdir(directory)) {
    if (name !== 'LOCK') await rm(join(directory, name), { force: true });
  }
}
