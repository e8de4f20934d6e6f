import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { utf8Bytes } from '../../src/lib/index.ts';
import { dataKey, historyKey } from '../../src/store/disk/key-spaces.ts';
import { keyText } from '../../src/store/disk/layer.ts';
import type { Store, Write } from '../../src/store/index.ts';
import { RecordSums } from '../../src/store/record-sums.ts';
import { cases } from '../harness/all-cases.ts';
import {
  commandAt,
  commit,
  diskWith,
  members,
  open,
  put,
  read,
  remove,
  removeRange,
  rev,
  tempDirectory,
} from './harness.ts';
import { changedKeys, putBack, storedRecords, writeWithoutSums } from './state-files.ts';

const never = new AbortController().signal;
const CORRUPT = { code: 'store.corrupt' };
const KEY = dataKey(utf8Bytes('a')).toString('hex');

const name = fc.constantFrom('a', 'b', 'c', 'd', 'e', 'f');
const rewrap = (key: string, value: string): Write => ({
  kind: 'rewrap',
  key: utf8Bytes(key),
  value: utf8Bytes(value),
});
const write = fc.oneof(
  {
    weight: 3,
    arbitrary: fc
      .tuple(name, fc.string(), fc.option(fc.nat(9), { nil: undefined }))
      .map((one) => put(...one)),
  },
  name.map(remove),
  fc.tuple(name, name).map(([a, b]) => (a < b ? removeRange(a, b) : removeRange(b, a))),
  fc.tuple(name, fc.string()).map((one) => rewrap(...one)),
);
const transactions = fc.array(fc.array(write, { minLength: 1, maxLength: 4 }), { minLength: 1 });

/** Applies transactions in one life of a store. @returns its records afterwards */
async function apply(directory: string, ...all: Write[][]) {
  {
    await using store = await open(directory);
    for (const writes of all) commit(store, { writes });
  }
  return await storedRecords(directory);
}

async function check(directory: string): Promise<void> {
  await using store = await open(directory);
  await store.verify(never);
}

async function copy(source: Store, target: Store): Promise<void> {
  await using snapshot = await source.openSnapshot();
  await target.installSnapshot(snapshot.meta, snapshot.chunks());
}

async function withOldRecord(change = put('a', 'new')) {
  const directory = await tempDirectory();
  const before = await apply(directory.path, [put('a', 'old'), put('b', 'b')]);
  await apply(directory.path, [change]);
  await putBack(directory.path, before, [KEY]);
  return directory;
}

describe('the check of a state', () => {
  test('passes after any writes, restarts and snapshots, and while entries are applied', async () => {
    await fc.assert(
      fc.asyncProperty(
        transactions,
        transactions,
        fc.boolean(),
        fc.constantFrom(0, 4096),
        async (first, second, isUpgrade, headBytes) => {
          await using directory = await tempDirectory();
          await using other = await tempDirectory();
          await apply(directory.path, ...first);
          if (isUpgrade) await writeWithoutSums(directory.path);
          {
            await using store = await open(directory.path, {
              cache: { headBytes },
              flush: { layerKeys: 4 },
            });
            await using target = await open(other.path);
            const checks: Promise<unknown>[] = [];
            for (const writes of second) {
              checks.push(store.verify(never), store.contentAt(store.revision, never));
              commit(store, { writes });
              await new Promise(setImmediate);
            }
            await Promise.all([...checks, copy(store, target)]);
            for (const writes of first) for (const one of [store, target]) commit(one, { writes });
          }
          await check(directory.path);
          await check(other.path);
        },
      ),
      { numRuns: cases(10, 30) },
    );
  });

  test('fails if any record is old, missing or back from deletion, whatever is written afterwards', async () => {
    await fc.assert(
      fc.asyncProperty(
        transactions,
        transactions,
        transactions,
        fc.nat(),
        async (first, second, later, choice) => {
          await using directory = await tempDirectory();
          const before = await apply(directory.path, ...first);
          const after = await apply(directory.path, ...second);
          // A later write may repair the expiry index, on which no result depends.
          const keys = changedKeys(before, after).filter((key) => !key.startsWith('03'));
          await putBack(directory.path, before, [keys[choice % keys.length] ?? '']);
          await expect(
            apply(directory.path, ...later).then(() => check(directory.path)),
          ).rejects.toMatchObject(CORRUPT);
        },
      ),
      { numRuns: cases(20, 60) },
    );
  });

  test('finds a value from before its rewrap, although the revision is right', async () => {
    await using directory = await withOldRecord(rewrap('a', 'new'));
    await expect(check(directory.path)).rejects.toMatchObject(CORRUPT);
  });

  test('is made before the content of an earlier revision is reported', async () => {
    await using directory = await withOldRecord();
    await using store = await open(directory.path);
    store.apply(
      [3, 4].map((index) => commandAt(index, { writes: [put('a', 'newer')] })),
      members,
    );
    await expect(store.contentAt(rev(3), never)).rejects.toMatchObject(CORRUPT);
    expect(store.checkedAtMs).toBeUndefined();
  });

  test('adopts a state that an earlier release wrote last, and finds later damage', async () => {
    await using directory = await withOldRecord();
    await writeWithoutSums(directory.path);
    const before = await storedRecords(directory.path);
    {
      await using store = await open(directory.path);
      await store.verify(never);
      expect(store.adoptsSums).toBe(true);
      commit(store, { writes: [put('a', 'newer')] });
    }
    await check(directory.path);
    await putBack(directory.path, before, [KEY]);
    await expect(check(directory.path)).rejects.toMatchObject(CORRUPT);
  });
});

test('the snapshot of a wrong state is not installed, and takes its sender out of service', async () => {
  await using directory = await withOldRecord();
  await using other = await tempDirectory();
  const failures: unknown[] = [];
  await using source = await open(directory.path, {
    onFailed: (error) => void failures.push(error),
  });
  await using target = await open(other.path);
  await expect(copy(source, target)).rejects.toMatchObject({ code: 'store.snapshot-invalid' });
  expect(read(target, 'a')).toBeUndefined();
  expect(failures).toMatchObject([CORRUPT]);
});

test('request ids that the disk loses under a running node fail its check and its snapshot', async () => {
  await using directory = await tempDirectory();
  await using other = await tempDirectory();
  const openDisk = diskWith((disk) => ({
    write(layer, meta) {
      layer?.put(keyText(historyKey(1)), meta.index, undefined);
      return disk.write(layer, meta);
    },
  }));
  await using source = await open(directory.path, { openDisk });
  await using target = await open(other.path);
  commit(source, { writes: [put('a', '1')] });
  await source.persist(source.applied().index);
  await expect(source.verify(never)).rejects.toMatchObject(CORRUPT);
  await expect(copy(source, target)).rejects.toMatchObject({ code: 'store.snapshot-invalid' });
});

test('the sums name five wrong records among ten thousand', () => {
  const keys = Array.from({ length: 10_000 }, (_, number) => utf8Bytes(`key ${number}`));
  const wrong = keys.filter((_, number) => number % 2_001 === 0);
  const difference = new RecordSums();
  for (const key of wrong) difference.add(key, 7);
  expect(keys.filter((key) => difference.suspects(key))).toEqual(wrong);
});
