import { readdir, statfs } from 'node:fs/promises';
import { StrongroomError, syncFolder } from '../../lib/index.ts';
import type { LevelDb } from './level.ts';
import { rewriteTables } from './rewrite-tables.ts';

const MIB = 1024 * 1024;
/** One compaction merges a table with about ten of the next level. */
const STEP_BYTES_MAX = 192 * MIB;

export interface ScrubbedDisk {
  readonly db: LevelDb<Buffer, Buffer>;
  /** Returns a function that reports whether a snapshot that is open now is still open. */
  readonly watchReaders: () => () => boolean;
  readonly sortWrites: () => Promise<void>;
  readonly touch: (key: Buffer) => Promise<void>;
}

/**
 * Removes all values from the files that were deleted or overwritten before the call. It changes no record.
 *
 * @param rest awaited between the steps. It throws to cancel.
 * @throws StrongroomError `store.disk-full`, `store.disk-failed`
 */
export async function scrubDisk(disk: ScrubbedDisk, rest: () => Promise<void>): Promise<void> {
  const { location } = disk.db;
  const outliveReaders = async () => {
    const hasReaders = disk.watchReaders();
    while (hasReaders()) await rest();
    await disk.sortWrites();
  };
  const writeAhead = (await readdir(location)).filter((name) => name.endsWith('.log'));
  // A compaction preserves the values that an open snapshot can see.
  await outliveReaders();
  const old = await rewriteTables(disk.db, {
    touch: disk.touch,
    async beforeStep(tableBytes) {
      await rest();
      await requireSpace(location, Math.min(tableBytes, STEP_BYTES_MAX));
    },
  });
  // An iterator preserves replaced files, and LevelDB deletes them only when it next sorts its writes.
  await outliveReaders();
  await syncFolder(location);
  const isOld = (name: string) => writeAhead.includes(name) || old.has(Number.parseInt(name, 10));
  const left = (await readdir(location)).find(isOld);
  if (left === undefined) return;
  throw new StrongroomError(
    'store.disk-failed',
    `Cannot scrub the state in ${location}: LevelDB has not replaced ${left}. Its file LOG may say why`,
  );
}

/** A compaction that fills the disk would stop the node. */
async function requireSpace(location: string, bytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(location);
  if (bavail * bsize >= bytes) return;
  throw new StrongroomError(
    'store.disk-full',
    `Cannot scrub the state in ${location}: that needs ${Math.ceil(bytes / MIB)} MiB of free space`,
  );
}
