import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';

/** LevelDB needs this much to sort a new copy, whatever its size. */
const SORT_BYTES = 96 * 1024 * 1024;

/** The folder with the copies of the state of a node's workers, or of one of them. */
export function copiesFolder(dataDir: string, worker?: number): string {
  return join(dataDir, 'workers', String(worker ?? ''));
}

/** Deletes copies. Nothing updates one whose worker has ended, so it would keep what was destroyed later. */
export function deleteCopies(dataDir: string, worker?: number): Promise<void> {
  // Retries, because the worker of a killed node may still be writing.
  return rm(copiesFolder(dataDir, worker), { recursive: true, force: true, maxRetries: 5 });
}

/** The space that another copy needs: twice the state, so that it can be compacted and the node can still grow. */
export async function bytesForCopy(dataDir: string): Promise<number> {
  const folder = join(dataDir, 'state');
  let bytes = 0;
  for (const name of await readdir(folder, { recursive: true })) {
    // LevelDB deletes files at any time.
    const file = await stat(join(folder, name)).catch(() => undefined);
    bytes += file?.size ?? 0;
  }
  return 2 * bytes + SORT_BYTES;
}
