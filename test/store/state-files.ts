import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import { LevelDisk } from '../../src/store/disk/level-disk.ts';

type Db = ClassicLevel<Buffer, Buffer>;

async function liveFolder(directory: string): Promise<string> {
  return join(directory, (await readFile(join(directory, 'current'), 'utf8')).trim());
}

/** Opens the database of a closed store. All that is written there has valid checksums of LevelDB. */
export async function inDatabase<T>(directory: string, use: (db: Db) => Promise<T>): Promise<T> {
  const db: Db = new ClassicLevel(await liveFolder(directory), {
    keyEncoding: 'buffer',
    valueEncoding: 'buffer',
  });
  try {
    return await use(db);
  } finally {
    await db.close();
  }
}

/** All records of a closed store, by their keys in hex. */
export async function storedRecords(directory: string): Promise<ReadonlyMap<string, Buffer>> {
  const records = await inDatabase(directory, (db) => db.iterator().all());
  return new Map(records.map(([key, bytes]) => [key.toString('hex'), bytes]));
}

/** The keys whose records differ, or exist in only one of the two. */
export function changedKeys(
  before: ReadonlyMap<string, Buffer>,
  after: ReadonlyMap<string, Buffer>,
): string[] {
  return [...new Set([...before.keys(), ...after.keys()])].filter(
    (key) => before.get(key)?.toString('hex') !== after.get(key)?.toString('hex'),
  );
}

/** Makes these keys as they were `before`: old, missing, or back from deletion. */
export function putBack(
  directory: string,
  before: ReadonlyMap<string, Buffer>,
  keys: readonly string[],
): Promise<void> {
  return inDatabase(directory, async (db) => {
    for (const name of keys) {
      const key = Buffer.from(name, 'hex');
      const bytes = before.get(name);
      await (bytes === undefined ? db.del(key) : db.put(key, bytes));
    }
  });
}

/** Adds a batch as an earlier release writes it, which leaves the stored sums behind. */
export async function writeWithoutSums(directory: string): Promise<void> {
  const { disk, meta } = await LevelDisk.open(await liveFolder(directory));
  if (meta !== undefined) await disk.write(undefined, { ...meta, sums: undefined });
  await disk.close();
}
