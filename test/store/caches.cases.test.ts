import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { hex, utf8Bytes } from '../../src/lib/index.ts';
import type { LogIndex } from '../../src/raft/index.ts';
import type { DiskSnapshot } from '../../src/store/disk/level-disk.ts';
import type { Store, Transaction, View, Write } from '../../src/store/index.ts';
import { cases } from '../harness/all-cases.ts';
import { SteppedClock } from '../harness/vault.ts';
import {
  commandAt,
  commit,
  diskWith,
  dump,
  members,
  open,
  put,
  rev,
  tempDirectory,
} from './harness.ts';

const KEYS = ['a', 'b', 'ba', 'c', 'd', 'da', 'e'];
const NO_CACHE = { headBytes: 0, valueBytes: 0, filterKeysMin: 0 };
/** Only holds some of the keys, so they are evicted all the time. */
const TINY_CACHE = { headBytes: 288, valueBytes: 4096, filterKeysMin: 1 };
const LARGE_CACHE = { headBytes: 1 << 20, valueBytes: 1 << 20 };

const key = fc.constantFrom(...KEYS);
const write: fc.Arbitrary<Write> = fc.oneof(
  { weight: 4, arbitrary: fc.tuple(key, fc.string({ maxLength: 6 })).map(([k, v]) => put(k, v)) },
  fc.tuple(key, fc.nat(50)).map(([k, ms]) => put(k, 'expiring', ms)),
  key.map((k): Write => ({ kind: 'delete', key: utf8Bytes(k) })),
  key.map((k): Write => ({ kind: 'rewrap', key: utf8Bytes(k), value: utf8Bytes('again') })),
  fc
    .tuple(key, key)
    .map((ends) => ends.sort())
    .map(
      ([start, end]): Write => ({
        kind: 'delete-range',
        start: utf8Bytes(start),
        end: utf8Bytes(end),
      }),
    ),
);

/** `behind`: how many entries ago the key was read; 0 means that it was expected to be absent. */
const transaction = fc.record({
  reads: fc.array(fc.record({ key, behind: fc.nat(4) }), { maxLength: 2 }),
  rangeReadBehind: fc.option(fc.nat(3), { nil: undefined }),
  writes: fc.array(write, { maxLength: 4 }),
  request: fc.option(fc.nat(5), { nil: undefined }),
});
const step = fc.record({
  transactions: fc.array(transaction, { minLength: 1, maxLength: 4 }),
  persist: fc.boolean(),
});
type Plan = typeof transaction extends fc.Arbitrary<infer Value> ? Value : never;

function transactionOf(plan: Plan, revision: number): Partial<Transaction> {
  return {
    reads: plan.reads.map((read) => ({
      key: utf8Bytes(read.key),
      revision: rev(read.behind === 0 ? 0 : Math.max(0, revision - read.behind)),
    })),
    ...(plan.rangeReadBehind === undefined
      ? {}
      : {
          rangeReads: [
            {
              start: utf8Bytes('a'),
              end: utf8Bytes('d'),
              revision: rev(Math.max(0, revision - plan.rangeReadBehind)),
            },
          ],
        }),
    writes: plan.writes,
    ...(plan.request === undefined
      ? {}
      : { requestId: new Uint8Array(16).fill(plan.request), receipt: utf8Bytes('done') }),
  };
}

async function snapshotBytes(store: Store): Promise<string> {
  await using snapshot = await store.openSnapshot();
  const chunks: Uint8Array[] = [];
  for await (const chunk of snapshot.chunks()) chunks.push(chunk);
  return hex(Buffer.concat(chunks));
}

/** Copies the content of `source` to `store`, like for a node that is far behind. */
async function installFrom(source: Store, store: Store): Promise<void> {
  await using snapshot = await source.openSnapshot();
  await store.installSnapshot(snapshot.meta, snapshot.chunks());
}

function readAll(view: View): readonly string[] {
  return KEYS.flatMap((name) => {
    const found = view.get(utf8Bytes(name));
    return found ? [`${name}=${Buffer.from(found.value).toString()}@${found.revision}`] : [];
  });
}

/** A disk snapshot whose results `change` can modify. */
function changed(
  snapshot: DiskSnapshot,
  change: (snapshot: DiskSnapshot) => Partial<DiskSnapshot>,
): DiskSnapshot {
  return {
    get: (name) => snapshot.get(name),
    preload: (names) => snapshot.preload(names),
    iterate: (range) => snapshot.iterate(range),
    release: () => snapshot.release(),
    ...change(snapshot),
  };
}

describe('the caches of a store', () => {
  it('change no result, digest, view or snapshot, whatever their size', async () => {
    await fc.assert(
      fc.asyncProperty(fc.array(step, { maxLength: 12 }), async (steps) => {
        await using directories = {
          none: await tempDirectory(),
          tiny: await tempDirectory(),
          large: await tempDirectory(),
          async [Symbol.asyncDispose]() {
            for (const each of [this.none, this.tiny, this.large])
              await each[Symbol.asyncDispose]();
          },
        };
        await using none = await open(directories.none.path, { cache: NO_CACHE });
        await using tiny = await open(directories.tiny.path, { cache: TINY_CACHE });
        await using large = await open(directories.large.path, { cache: LARGE_CACHE });
        for (const { transactions, persist } of steps) {
          const entries = transactions.map((plan, at) => {
            const index = none.revision + 1 + at;
            return commandAt(index, transactionOf(plan, index));
          });
          const results = none.apply(entries, members);
          for (const store of [tiny, large]) {
            expect(store.apply(entries, members)).toEqual(results);
            expect(hex(store.digest().digest)).toBe(hex(none.digest().digest));
          }
          if (!persist) continue;
          for (const store of [none, tiny, large]) {
            await store.persist(store.revision as number as LogIndex);
          }
        }
        const snapshot = await snapshotBytes(none);
        for (const store of [tiny, large]) {
          expect(await snapshotBytes(store)).toBe(snapshot);
          expect(await store.verify(new AbortController().signal)).toBeDefined();
        }
      }),
      { numRuns: cases(15, 60) },
    );
  });

  it('change nothing after restarts and snapshots that are installed while they are being filled', async () => {
    const event = fc.constantFrom('restart', 'install', 'none' as const);
    const steps = fc.array(fc.tuple(step, event), { maxLength: 10 });
    const sizes = fc.constantFrom(TINY_CACHE, LARGE_CACHE);
    await fc.assert(
      fc.asyncProperty(steps, sizes, async (plan, cache) => {
        await using modelDirectory = await tempDirectory();
        await using directory = await tempDirectory();
        await using model = await open(modelDirectory.path, { cache: NO_CACHE });
        let store = await open(directory.path, { cache });
        try {
          for (const [{ transactions, persist }, happens] of plan) {
            const entries = transactions.map((each, at) => {
              const index = model.revision + 1 + at;
              return commandAt(index, transactionOf(each, index));
            });
            const results = model.apply(entries, members);
            {
              // Fills the cache, so that errors in it would be noticed.
              using before = store.view();
              const seen = readAll(before);
              const given =
                happens === 'install'
                  ? await installFrom(model, store).then(() => results)
                  : store.apply(entries, members);
              expect(given).toEqual(results);
              if (persist) await store.persist(store.revision as number as LogIndex);
              expect(readAll(before)).toEqual(seen);
            }
            if (happens === 'restart') {
              await store[Symbol.asyncDispose]();
              store = await open(directory.path, { cache });
            }
            using after = store.view();
            using expected = model.view();
            expect(readAll(after)).toEqual(readAll(expected));
            expect(hex(store.digest().digest)).toBe(hex(model.digest().digest));
          }
          expect(await snapshotBytes(store)).toBe(await snapshotBytes(model));
          expect(await store.verify(new AbortController().signal)).toBeDefined();
        } finally {
          await store[Symbol.asyncDispose]();
        }
      }),
      { numRuns: cases(15, 60) },
    );
  });

  it('are filled with pauses, however few records are read at once', async () => {
    await using directory = await tempDirectory();
    {
      await using store = await open(directory.path);
      for (let at = 0; at < 50; at++) commit(store, { writes: [put(`${at}`, 'x'.repeat(1000))] });
    }
    const clock = new SteppedClock();
    const rested = vi.spyOn(clock, 'after');
    await using _ = await open(directory.path, { clock });
    await vi.waitFor(() => expect(rested).toHaveBeenCalled());
  });

  it('change nothing while all keys are read, whatever comes between two of them', async () => {
    const openDisk = diskWith((disk) => ({
      snapshot: () =>
        changed(disk.snapshot(), (snapshot) => ({
          iterate: (range) => snapshot.iterate({ ...range, pageSize: 1 }),
        })),
    }));
    // Only a few keys, so that changed ones are soon read again.
    const few = fc.constantFrom('a', 'b', 'c');
    const change = fc.oneof(
      few.map((name) => put(name, 'value')),
      few.map((name): Write => ({ kind: 'delete', key: utf8Bytes(name) })),
    );
    const steps = fc.array(
      fc.record({
        writes: fc.array(change, { maxLength: 3 }),
        read: fc.nat(2),
        persist: fc.boolean(),
        hold: fc.boolean(),
      }),
      { minLength: 30, maxLength: 40 },
    );
    const sizes = fc.constantFrom(TINY_CACHE, { ...LARGE_CACHE, filterKeysMin: 1 });
    await fc.assert(
      fc.asyncProperty(steps, sizes, async (plan, cache) => {
        await using modelDirectory = await tempDirectory();
        await using directory = await tempDirectory();
        await using model = await open(modelDirectory.path, { cache: NO_CACHE });
        const first = commandAt(1, { writes: ['a', 'b', 'c'].map((name) => put(name, 'first')) });
        model.apply([first], members);
        {
          await using before = await open(directory.path);
          before.apply([first], members);
        }
        const clock = new SteppedClock();
        await using store = await open(directory.path, { cache, clock, openDisk });
        const held: { readonly view: View; readonly seen: readonly string[] }[] = [];
        try {
          for (const { writes, read, persist, hold } of plan) {
            for (let keys = 0; keys < read; keys++) {
              clock.advance(0);
              await new Promise((resolve) => setTimeout(resolve, 1));
            }
            const entry = commandAt(model.revision + 1, { writes });
            expect(store.apply([entry], members)).toEqual(model.apply([entry], members));
            expect(hex(store.digest().digest)).toBe(hex(model.digest().digest));
            if (persist) await store.persist(store.revision as number as LogIndex);
            using expected = model.view();
            if (hold) held.push({ view: store.view(), seen: readAll(expected) });
            for (const { view, seen } of held) expect(readAll(view)).toEqual(seen);
          }
        } finally {
          for (const { view } of held) view[Symbol.dispose]();
        }
      }),
      { numRuns: cases(15, 60) },
    );
  });

  it('accept nothing more, and answer as before, when the disk refuses a batch', async () => {
    await using directory = await tempDirectory();
    let failures = 0;
    const onFailed = () => {
      failures += 1;
    };
    let refuses = false;
    const openDisk = diskWith((disk) => ({
      write: (layer, meta) =>
        refuses ? Promise.reject(new Error('EIO')) : disk.write(layer, meta),
    }));
    const store = await open(directory.path, { cache: LARGE_CACHE, onFailed, openDisk });
    commit(store, { writes: [put('a', 'on disk'), put('b', 'on disk')] });
    await store.persist(store.revision as number as LogIndex);
    refuses = true;
    commit(store, { writes: [put('a', 'never on disk'), put('c', 'never on disk')] });
    await expect(store.persist(store.revision as number as LogIndex)).rejects.toMatchObject({
      code: 'store.disk-failed',
    });
    refuses = false;
    {
      using view = store.view();
      expect(readAll(view)).toEqual(['a=never on disk@2', 'b=on disk@1', 'c=never on disk@2']);
    }
    expect(() => commit(store, { writes: [put('d', 'refused')] })).toThrow(/must stop/);
    expect(failures).toBe(1);
    await store[Symbol.asyncDispose]();
    // The next process finds the state that was on the disk. The log restores the rest.
    await using again = await open(directory.path, { cache: LARGE_CACHE });
    expect(await dump(again)).toEqual(['a=on disk@1', 'b=on disk@1']);
    const read = [{ key: utf8Bytes('c'), revision: rev(0) }];
    expect(commit(again, { reads: read }).kind).toBe('committed');
  });

  it('hide no damage of the disk from the pass that reads the whole state', async () => {
    await using directory = await tempDirectory();
    const value = 'x'.repeat(64);
    {
      await using store = await open(directory.path, { cache: LARGE_CACHE });
      commit(store, { writes: [put('a', value), put('b', value)] });
    }
    let isDamaged = false;
    const openDisk = diskWith((disk) => ({
      snapshot: () =>
        changed(disk.snapshot(), (snapshot) => ({
          async *iterate(range) {
            for await (const page of snapshot.iterate(range)) {
              if (isDamaged) for (const [, bytes] of page) bytes[0] = (bytes[0] ?? 0) ^ 1;
              yield page;
            }
          },
        })),
    }));
    await using store = await open(directory.path, { cache: LARGE_CACHE, openDisk });
    using warm = store.view();
    expect(warm.get(utf8Bytes('a'))).toBeDefined();
    isDamaged = true;
    using cached = store.view();
    expect(cached.get(utf8Bytes('a'))).toBeDefined();
    await expect(store.verify(new AbortController().signal)).rejects.toMatchObject({
      code: 'store.corrupt',
    });
  });

  it('know soon after a restart what a put replaces, and which keys are absent', async () => {
    await using directory = await tempDirectory();
    const names = Array.from({ length: 1000 }, (_, at) => `key ${at}`);
    {
      await using store = await open(directory.path);
      commit(store, { writes: names.map((name) => put(name, 'value')) });
    }
    const replaced = vi.fn<() => void>();
    const looked = vi.fn<() => void>();
    const openDisk = diskWith((disk) => ({
      get(name) {
        replaced();
        return disk.get(name);
      },
      snapshot: () =>
        changed(disk.snapshot(), (snapshot) => ({
          get(name) {
            looked();
            return snapshot.get(name);
          },
        })),
    }));
    await using store = await open(directory.path, { openDisk });
    await vi.waitFor(() => {
      replaced.mockClear();
      commit(store, { writes: [put(names.pop() ?? '', 'again')] });
      expect(replaced).not.toHaveBeenCalled();
    });
    // The heads are known page by page, and absent keys once all pages were read.
    let others = 0;
    await vi.waitFor(() => {
      looked.mockClear();
      using view = store.view();
      expect(view.get(utf8Bytes(`nobody put this ${others++}`))).toBeUndefined();
      expect(looked).not.toHaveBeenCalled();
    });
    using view = store.view();
    expect(view.get(utf8Bytes('key 0'))).toBeDefined();
    expect(looked).toHaveBeenCalledOnce();
  });

  it('never report a key as absent that was put while the keys were being read', async () => {
    await using directory = await tempDirectory();
    await using store = await open(directory.path, { cache: { ...NO_CACHE, filterKeysMin: 1 } });
    const names = Array.from({ length: 300 }, (_, at) => `key ${at}`);
    for (const name of names) {
      commit(store, { writes: [put(name, 'value')] });
      // The reading continues between two entries.
      await new Promise((resolve) => setImmediate(resolve));
    }
    for (const name of names) {
      const reads = [{ key: utf8Bytes(name), revision: rev(0) }];
      expect(commit(store, { reads }).kind).toBe('conflict');
      await new Promise((resolve) => setImmediate(resolve));
    }
  });

  it('let a view find by key what it lists, however much was changed and written since', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(step, { maxLength: 12 }),
        fc.constantFrom(NO_CACHE, TINY_CACHE, LARGE_CACHE),
        async (steps, cache) => {
          await using directory = await tempDirectory();
          await using store = await open(directory.path, { cache });
          for (const { transactions, persist } of steps) {
            using before = store.view();
            const listed = await dump(store);
            expect(readAll(before)).toEqual(listed);
            const entries = transactions.map((plan, at) => {
              const index = store.revision + 1 + at;
              return commandAt(index, transactionOf(plan, index));
            });
            store.apply(entries, members);
            expect(readAll(before)).toEqual(listed);
            if (persist) await store.persist(store.revision as number as LogIndex);
            expect(readAll(before)).toEqual(listed);
            using after = store.view();
            expect(readAll(after)).toEqual(await dump(store));
          }
        },
      ),
      { numRuns: cases(15, 60) },
    );
  });
});
