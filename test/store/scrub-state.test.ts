import { buffer } from 'node:stream/consumers';
import { expect, test, vi } from 'vitest';
import { CancelSource, hex, SeededRandom, systemClock, utf8Bytes } from '../../src/lib/index.ts';
import { LevelDb } from '../../src/store/disk/level.ts';
import { LevelDisk } from '../../src/store/disk/level-disk.ts';
import type { Store } from '../../src/store/index.ts';
import { filesWithBytes } from '../harness/search-files.ts';
import { commit, dump, open, put, read, remove, removeRange, tempDirectory } from './harness.ts';

const signal = new CancelSource();
const clock = {
  ...systemClock,
  after: (ms: number, run: () => void) => systemClock.after(ms / 25, run),
};
const persist = (store: Store) => store.persist(store.applied().index);
const holders = (folder: string, text: string) => filesWithBytes(folder, utf8Bytes(text));
const bytesOf = async (snapshot: Awaited<ReturnType<Store['openSnapshot']>>) =>
  await buffer(snapshot.chunks());
const retried = (id: number) => ({
  requestId: new Uint8Array(16).fill(id),
  receipt: utf8Bytes(`response ${id}.`),
  writes: [put('key', `${id}`)],
});

test.each([1, 2, 3, 4])(
  'a scrub leaves no destroyed value, and loses no write that it overlaps (seed %i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    await using folder = await tempDirectory();
    const openDisk = (location: string) =>
      LevelDisk.open(location, { fileBatchesMax: seed * seed });
    const keys = Array.from({ length: 12 }, () => `${hex(random.bytes(2))}'\n\\x41é`);
    let expected: readonly string[];
    {
      await using store = await open(folder.path, { clock, openDisk });
      for (const key of keys) {
        commit(store, { writes: [put(key, 'DESTROYED')] });
        await persist(store);
      }
      for (const key of keys) {
        const ways = [remove(key), put(key, 'new'), removeRange(key, `${key}~`)];
        commit(store, { writes: ways.splice(random.below(3), 1) });
        if (random.below(2) === 0) await persist(store);
      }
      expect(await holders(folder.path, 'DESTROYED')).not.toEqual([]);
      const scrubbed = store.scrub(signal).then(() => true);
      do {
        commit(store, { writes: [put(keys[random.below(4)] ?? '', `${store.revision}`)] });
        expected = await dump(store);
      } while ((await Promise.race([scrubbed, persist(store)])) !== true);
      expect(await holders(folder.path, 'DESTROYED')).toEqual([]);
    }
    await using store = await open(folder.path);
    expect(await dump(store)).toEqual(expected);
    await store.verify(signal);
  },
);

test('a scrub ends only after the readers of a destroyed value, even if one table holds it with its deletion', async () => {
  await using folder = await tempDirectory();
  await using store = await open(folder.path, { clock });
  commit(store, { writes: [put('key', 'DESTROYED')] });
  await persist(store);
  {
    using _reader = store.view();
    commit(store, { writes: [remove('key')] });
    await expect(store.scrub(AbortSignal.timeout(200))).rejects.toThrow(/timeout/);
  }
  await store.scrub(signal);
  expect(await holders(folder.path, 'DESTROYED')).toEqual([]);
});

test('an expired response leaves the disk, its retry is not applied, and nodes that still have it agree', async () => {
  await using folder = await tempDirectory();
  await using otherFolder = await tempDirectory();
  await using other = await open(otherFolder.path);
  {
    await using store = await open(folder.path, { clock });
    for (let id = 1; id <= 40; id++) for (const one of [store, other]) commit(one, retried(id));
    {
      await using snapshot = await store.openSnapshot();
      const before = await bytesOf(snapshot);
      await store.expireReceipts(38);
      expect(await bytesOf(snapshot)).toEqual(before);
    }
    for (const one of [store, other]) commit(one, retried(41));
    await store.scrub(signal);
    for (const id of [1, 38]) expect(await holders(folder.path, `response ${id}.`)).toEqual([]);
    expect(await holders(folder.path, 'response 39.')).not.toEqual([]);
  }
  await using store = await open(folder.path);
  for (const one of [store, other])
    expect(commit(one, retried(38))).toMatchObject({ replayed: true, revision: 38 });
  expect(store.receiptOf(retried(38).requestId)?.receipt).toHaveLength(0);
  expect(read(store, 'key')).toBe('41');
  expect(store.digest()).toEqual(other.digest());
});

test('a snapshot for restores has no history and no omitted record, and matches the state without them', async () => {
  await using folder = await tempDirectory();
  await using copyFolder = await tempDirectory();
  await using store = await open(folder.path);
  commit(store, { ...retried(1), writes: [put('key', 'stays'), put('x', 'response 2.', 5)] });
  const omits = (key: Uint8Array) => key.length === 1;
  await using snapshot = await store.openSnapshot(omits);
  expect((await bytesOf(snapshot)).includes('response')).toBe(false);
  await using copy = await open(copyFolder.path);
  await copy.installSnapshot(snapshot.meta, snapshot.chunks());
  expect(await copy.contentAt(copy.revision, signal)).toEqual(
    await store.contentAt(store.revision, signal, undefined, omits),
  );
});

test('a scrub is not confirmed while a write-ahead file still holds a destroyed value', async () => {
  await using folder = await tempDirectory();
  await using store = await open(folder.path, { clock });
  commit(store, { writes: [put('key', 'DESTROYED')] });
  await persist(store);
  commit(store, { writes: [remove('key')] });
  // LevelDB reports no error of a compaction.
  using _failing = vi.spyOn(LevelDb.prototype, 'compactRange').mockResolvedValue();
  await expect(store.scrub(signal)).rejects.toThrow(/has not replaced \d+\.log/);
});

test('nothing counts as durable after a write of the scrub has failed', async () => {
  await using folder = await tempDirectory();
  await using store = await open(folder.path, { clock });
  commit(store, { writes: [put('key', 'value')] });
  const full = new Error('IO error: 000005.log: No space left on device');
  using _failing = vi.spyOn(LevelDb.prototype, 'put').mockRejectedValueOnce(full);
  await expect(store.scrub(signal)).rejects.toMatchObject({ code: 'store.disk-failed' });
  await expect(persist(store)).rejects.toMatchObject({ code: 'store.disk-failed' });
});
