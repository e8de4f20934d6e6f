import fc from 'fast-check';
import { expect, test } from 'vitest';
import { systemClock, utf8Bytes } from '../../src/lib/index.ts';
import type { Store, Write } from '../../src/store/index.ts';
import { cases } from '../harness/all-cases.ts';
import { commit, open, put, remove, removeRange, tempDirectory } from './harness.ts';

const GROUPS = ['a', 'b'];
const folders = {
  sizedFrom: utf8Bytes('a'),
  sizeGroupOf: (key: Uint8Array) => GROUPS.find((group) => group.charCodeAt(0) === key[0]),
  sizeClassOf: (key: Uint8Array) => (key.length > 2 ? 1 : 0),
};

const name = fc.constantFrom('00', 'a1', 'a2', 'a33', 'b1', 'b22', 'c1');
const write = fc.oneof(
  { weight: 3, arbitrary: fc.tuple(name, fc.string({ maxLength: 300 })).map((one) => put(...one)) },
  name.map(remove),
  fc.tuple(name, name).map(([a, b]) => (a < b ? removeRange(a, b) : removeRange(b, a))),
  fc
    .tuple(name, fc.string())
    .map(
      ([key, value]): Write => ({ kind: 'rewrap', key: utf8Bytes(key), value: utf8Bytes(value) }),
    ),
);
const life = fc.array(fc.array(write, { minLength: 1, maxLength: 4 }));

async function settledSizes(store: Store) {
  await expect.poll(() => store.sizes.isComplete, { interval: 1 }).toBe(true);
  // A check waits for unfinished range deletes.
  await store.verify(new AbortController().signal);
  return GROUPS.map((group) => {
    const { bytes = 0, records = [] } = store.sizes.of(group) ?? {};
    return { bytes, records: [records[0] ?? 0, records[1] ?? 0] };
  });
}

test('sizes that follow the writes equal those that a restart counts, also if writes overtake the count', async () => {
  const property = fc.asyncProperty(life, life, fc.boolean(), async (first, second, isCached) => {
    await using directory = await tempDirectory();
    const options = { folders, ...(isCached ? {} : { cache: { headBytes: 0 } }) };
    let followed: unknown;
    for (const transactions of [first, second]) {
      await using store = await open(directory.path, options);
      for (const writes of transactions) {
        commit(store, { writes });
        await new Promise((resolve) => setImmediate(resolve));
      }
      followed = await settledSizes(store);
      await store.persist(store.applied().index);
    }
    await using restarted = await open(directory.path, options);
    expect(await settledSizes(restarted)).toEqual(followed);
  });
  await fc.assert(property, { numRuns: cases(10, 60) });
});

test("a group's size follows the length of its keys and values", async () => {
  await using directory = await tempDirectory();
  await using store = await open(directory.path, { folders });
  commit(store, { writes: [put('a1', 'x'.repeat(1_000)), put('a22', ''), put('c1', 'other')] });
  const [a, b] = await settledSizes(store);
  expect(a?.records).toEqual([1, 1]);
  expect(a?.bytes).toBeGreaterThan(1_005);
  expect(a?.bytes).toBeLessThan(1_100);
  expect(b).toEqual({ bytes: 0, records: [0, 0] });
});

test('a range delete that is still under way when the count begins is subtracted once', async () => {
  await using directory = await tempDirectory();
  const names = Array.from({ length: 3_000 }, (_, at) => `a${at}`);
  // The count begins at once, and then pauses so long that the removal would overtake it.
  let timers = 0;
  const clock = {
    wallMs: () => systemClock.wallMs(),
    monotonicMs: () => systemClock.monotonicMs(),
    after: (_: number, run: () => void) => systemClock.after(timers++ < 2 ? 0 : 20, run),
  };
  await using store = await open(directory.path, { folders, clock });
  commit(store, { writes: [...names.map((key) => put(key, 'value')), put('b1', '')] });
  commit(store, { writes: [removeRange('a', 'b')] });
  const [a, b] = await settledSizes(store);
  expect(a).toEqual({ bytes: 0, records: [0, 0] });
  expect(b?.records).toEqual([1, 0]);
});
