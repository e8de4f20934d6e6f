import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SeededRandom, systemClock } from '../../../src/lib/index.ts';
import { encodeData } from '../../../src/store/codec/records.ts';
import { keyBytes, keyText } from '../../../src/store/disk/layer.ts';
import { LevelDisk } from '../../../src/store/disk/level-disk.ts';
import type { PhysicalView } from '../../../src/store/disk/physical-view.ts';
import { type FlushLimits, Tables } from '../../../src/store/disk/tables.ts';
import type { Revision } from '../../../src/store/transaction.ts';
import { members, tempDirectory } from '../harness.ts';

type State = Map<string, Buffer | undefined>;

const random = new SeededRandom(1);
/** Keys of data records, so that the value cache is used, too. */
const anyKey = () => `\x02key ${random.below(2000)}`;
const anyValue = (key: string, revision: number) => {
  if (random.below(6) === 0) return undefined;
  const value = Buffer.alloc(random.below(900), random.below(256));
  return encodeData(keyBytes(key), {
    revision: revision as Revision,
    expiresAtMs: undefined,
    value,
  });
};

/** Layers are closed early, and reuse the memory of previous ones. */
async function openTables(
  directory: string,
  index: () => number,
  limits: Partial<FlushLimits> = {},
) {
  const { disk } = await LevelDisk.open(join(directory, 'state'));
  const meta = { term: 1, membership: members, digest: new Uint8Array(32), records: 0 };
  return new Tables({
    disk,
    clock: systemClock,
    limits: {
      layerBytes: 1_500_000,
      layerKeys: 2000,
      layerAgeMs: 20,
      unflushedBytesMax: 4_000_000,
      ...limits,
    },
    cacheBytes: 100_000,
    meta: () => ({ ...meta, index: index(), changeFloor: 0 }),
    onFlushed: () => undefined,
    onFailed: (error) => {
      throw error;
    },
  });
}

function expectKeys(get: (key: string) => Uint8Array | undefined, state: State): void {
  for (let i = 0; i < 50; i++) {
    const key = anyKey();
    const [found, expected] = [get(key), state.get(key)];
    expect(found && Buffer.from(found).toString('hex')).toBe(expected?.toString('hex'));
  }
}

async function expectAll(view: PhysicalView, state: State): Promise<void> {
  let count = 0;
  const range = { start: keyBytes('\x02'), end: keyBytes('\x03'), pageSize: 100 };
  for await (const page of view.pages(range)) {
    for (const { key, bytes } of page) {
      expect(state.get(keyText(key))?.equals(bytes)).toBe(true);
      count++;
    }
  }
  expect(count).toBe([...state.values()].filter((bytes) => bytes !== undefined).length);
}

it('the tables hold the last value, and views their own, however often the layers change', async () => {
  await using directory = await tempDirectory();
  let index = 0;
  await using tables = await openTables(directory.path, () => index);
  const state: State = new Map();
  const held: { readonly view: PhysicalView; readonly state: State }[] = [];
  for (let step = 0; step < 150; step++) {
    for (let left = 200; left > 0; left--) {
      index++;
      const key = anyKey();
      const value = anyValue(key, index);
      tables.put(key, index, value);
      state.set(key, value);
    }
    tables.applied();
    expectKeys((key) => tables.get(key), state);
    if (step % 5 === 0) held.push({ view: tables.view(index), state: new Map(state) });
    for (const one of held) expectKeys((key) => one.view.get(keyBytes(key)), one.state);
    if (held.length > 4) {
      const [oldest] = held.splice(random.below(4), 1);
      if (oldest !== undefined) await expectAll(oldest.view, oldest.state);
      oldest?.view[Symbol.dispose]();
    }
    await tables.whenWritable();
  }
  for (const { view } of held) view[Symbol.dispose]();
  await tables.flush(index);
  expectKeys((key) => tables.get(key), state);
});

// Regression: a pass over everything, such as for a snapshot, read all data that was not on the disk yet in one turn.
it.each([
  ['beside what is on disk', 7],
  ['behind it', 1],
])('a full scan yields to other work, however much is in memory: %s', async (_, factor) => {
  const keys = 30_000;
  await using directory = await tempDirectory();
  let index = 0;
  const never = Number.MAX_SAFE_INTEGER;
  const limits = { layerBytes: never, layerKeys: never, layerAgeMs: 2 ** 30 };
  await using tables = await openTables(directory.path, () => index, limits);
  const name = (number: number) => `\x03${String(number).padStart(6, '0')}`;
  const put = (number: number) => tables.put(name(number), ++index, Buffer.of(1));
  for (let number = 0; number < 2_000; number++) put(number * factor);
  await tables.flush(index);
  for (let number = 2_000; number < keys; number++) put((number * factor) % keys);
  let [turns, inThisTurn, most, found] = [0, 0, 0, 0];
  let isOver = false;
  const turn = () => {
    turns++;
    inThisTurn = 0;
    if (!isOver) setImmediate(turn);
  };
  setImmediate(turn);
  using view = tables.view(index);
  const pageSize = 500;
  for await (const page of view.pages({
    start: keyBytes('\x03'),
    end: keyBytes('\x04'),
    pageSize,
  })) {
    found += page.length;
    inThisTurn += page.length;
    most = Math.max(most, inThisTurn);
  }
  isOver = true;
  expect(found).toBe(keys);
  expect(most).toBeLessThanOrEqual(3 * pageSize);
  // Before the first page, the names are collected and sorted, thousands per turn.
  expect(turns).toBeGreaterThan(keys / pageSize + keys / 8_192 + keys / 4_096);
});
