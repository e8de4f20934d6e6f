import { constants } from 'node:fs';
import { open, rename } from 'node:fs/promises';
import { dirname } from 'node:path';

/**
 * With `O_DSYNC` a write returns when it is durable, as if `fdatasync` had followed: one trip through the thread pool
 * instead of two. Only Linux is known to give the same guarantee for both.
 */
export const SYNCS_BY_WRITE = process.platform === 'linux';
/** The flag to open a file whose writes are durable. Except on Linux, `fdatasync` must follow each write. */
export const SYNCED_WRITES = SYNCS_BY_WRITE ? constants.O_DSYNC : 0;

/** Makes names that were created, renamed or removed in the folder survive a power cut. */
export async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, constants.O_RDONLY);
  try {
    await handle.sync();
  } catch (error) {
    // Some network file systems do not support this, and the files themselves are safe.
    const { code = '' } = error as NodeJS.ErrnoException;
    if (!['EINVAL', 'ENOTSUP', 'EPERM'].includes(code)) throw error;
  } finally {
    await handle.close();
  }
}

/** Writes a new file, syncs it and renames it. So readers see either all of the old file or all of the new one. */
export async function writeAtomically(path: string, text: string, mode: number): Promise<void> {
  const beside = `${path}.new`;
  const file = await open(beside, 'w', mode);
  try {
    // An older leftover keeps its mode when it is opened, so the mode is set explicitly.
    await file.chmod(mode);
    await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(beside, path);
  const folder = await open(dirname(path), 'r');
  try {
    await folder.sync();
  } finally {
    await folder.close();
  }
}
