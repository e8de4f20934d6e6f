import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { lockDirectory } from '../../../store/index.ts';
import { holderFile, lockFolder } from './hold.ts';

/**
 * Removes the folders of temporary servers that were killed. Running servers hold a lock.
 *
 * @param folder the temporary folder. Each server has a folder in it, with the data directory `data`.
 * @param start the prefix of these folders' names.
 */
export async function removeAbandoned(folder: string, start: string): Promise<void> {
  for (const name of readdirSync(folder).filter((entry) => entry.startsWith(start))) {
    const dataDir = join(folder, name, 'data');
    // A server writes this file once it has the lock, so one that is just starting is left alone.
    if (!existsSync(holderFile(dataDir))) continue;
    // Another user's folder can't be locked.
    const lock = await lockDirectory(lockFolder(dataDir)).catch(() => undefined);
    if (lock === undefined) continue;
    await lock[Symbol.asyncDispose]();
    rmSync(join(folder, name), { recursive: true, force: true });
  }
}
