import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Layer } from '../../../src/store/disk/layer.ts';
import { LevelDisk } from '../../../src/store/disk/level-disk.ts';
import { members, tempDirectory } from '../harness.ts';

const META = {
  index: 1,
  term: 1,
  membership: members,
  digest: new Uint8Array(32),
  records: 1,
  changeFloor: 0,
};

async function writeAheadFiles(location: string): Promise<readonly string[]> {
  return (await readdir(location)).filter((name) => name.endsWith('.log'));
}

test('a write-ahead file holds no more batches than the journal has numbers for', async () => {
  await using directory = await tempDirectory();
  const location = join(directory.path, 'state');
  const { disk } = await LevelDisk.open(location, { fileBatchesMax: 4 });
  const begun = await writeAheadFiles(location);
  for (let batch = 1; batch <= 4; batch++) {
    expect(await writeAheadFiles(location)).toEqual(begun);
    const layer = new Layer();
    layer.put('key', batch, new Uint8Array([batch]));
    await disk.write(layer, META);
  }
  expect(await writeAheadFiles(location)).not.toEqual(begun);
  await disk.close();
  const again = await LevelDisk.open(location);
  expect(again.meta?.batch).toBe(4);
  expect(again.disk.get(Buffer.from('key'))).toEqual(Buffer.from([4]));
  await again.disk.close();
});

test('a large write is compacted before the database closes, so that the next start need not do it', async () => {
  await using directory = await tempDirectory();
  const location = join(directory.path, 'state');
  const { disk } = await LevelDisk.open(location);
  const layer = new Layer();
  const value = new Uint8Array(1024 * 1024).fill(7);
  for (let at = 0; at < 4; at++) layer.put(`key ${at}`, 1, value);
  await disk.write(layer, META);
  await disk.close();
  for (const name of await writeAheadFiles(location))
    expect((await stat(join(location, name))).size).toBe(0);
  const again = await LevelDisk.open(location);
  expect(again.disk.get(Buffer.from('key 3'))?.equals(value)).toBe(true);
  await again.disk.close();
});

test('a long read pins no file that was compacted since, and still sees the old state', async () => {
  await using directory = await tempDirectory();
  const location = join(directory.path, 'state');
  const { disk } = await LevelDisk.open(location);
  const keys = Array.from({ length: 600 }, (_, at) => `key ${1_000 + at}`);
  const tables = async () => (await readdir(location)).filter((name) => name.endsWith('.ldb'));
  let revision = 0;
  // Each write creates one file. LevelDB merges four of them, and the next write waits for that.
  const writeAll = async (times: number) => {
    for (const end = revision + times; revision < end; ) {
      const layer = new Layer();
      revision++;
      for (const key of keys) layer.put(key, revision, Uint8Array.of(revision));
      await disk.write(layer, META);
      await disk.sortWrites();
    }
  };
  for (const reverse of [false, true]) {
    await writeAll(3);
    const [, ...young] = await tables();
    const seen = revision;
    const snapshot = disk.snapshot();
    const range = { start: Buffer.from('key 1'), end: Buffer.from('key 2'), reverse, pageSize: 1 };
    const found: string[] = [];
    let left = young;
    for await (const [[key, value] = []] of snapshot.iterate(range)) {
      if (value?.[0] === seen) found.push(String(key));
      if (found.length === 10) await writeAll(5);
      if (found.length === 590) await writeAll(1);
      if (found.length === 600) left = await tables();
    }
    expect(young.filter((name) => left.includes(name))).toEqual([]);
    expect(found).toEqual(reverse ? keys.toReversed() : keys);
    snapshot.release();
  }
  await disk.close();
});

// Only on Linux does set-up compile LevelDB.
test.runIf(process.platform === 'linux')('reads make LevelDB rewrite nothing', async () => {
  await using directory = await tempDirectory();
  const location = join(directory.path, 'state');
  const { disk } = await LevelDisk.open(location);
  const tables = async () => (await readdir(location)).filter((name) => name.endsWith('.ldb'));
  for (const keys of [['b'], ['a', 'c']]) {
    const layer = new Layer();
    for (const key of keys) layer.put(key, 1, Uint8Array.of(1));
    await disk.write(layer, META);
    await disk.sortWrites();
  }
  const before = await tables();
  expect(before).toHaveLength(2);
  // Each read looks past the newer table.
  for (let read = 0; read < 1000; read++) expect(disk.get(Buffer.from('b'))).toBeDefined();
  // The second call waits for a compaction that the reads have started.
  await disk.sortWrites();
  await disk.sortWrites();
  expect(await tables()).toEqual(before);
  await disk.close();
});

test('the disk closes although a job has begun another read while it waited for the first', async () => {
  await using directory = await tempDirectory();
  const { disk } = await LevelDisk.open(join(directory.path, 'state'));
  const first = disk.snapshot();
  const closed = disk.close();
  const second = disk.snapshot();
  first.release();
  expect(second.get(Buffer.from('key'))).toBeUndefined();
  second.release();
  await expect(closed).resolves.toBeUndefined();
});
