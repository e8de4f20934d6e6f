import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Random, SeededRandom, utf8Bytes } from '../../../src/lib/index.ts';
import type { Entry } from '../../../src/raft/index.ts';
import { encodeData } from '../../../src/store/codec/records.ts';
import { dataKey, sumsKey } from '../../../src/store/disk/key-spaces.ts';
import { salvageState, type Write } from '../../../src/store/index.ts';
import {
  commandAt,
  dump,
  members,
  open,
  put,
  remove,
  removeRange,
  rev,
  type TempDirectory,
  tempDirectory,
} from '../harness.ts';
import { inDatabase } from '../state-files.ts';

const SEEDS = Number(process.env['SALVAGE_SEEDS'] ?? 10);
const SCRUBBED = 500;
const STORED = 700;
const LAST = 740;
const never = new AbortController().signal;
const entries: Entry[] = [];
let original: TempDirectory;
let expected: readonly string[];

// The state has a scrubbed table, a newer table and a write-ahead file. Only the log has the last entries.
beforeAll(async () => {
  original = await tempDirectory();
  await using live = await tempDirectory();
  await using store = await open(live.path);
  const random = new SeededRandom(1);
  const fixed = new Map<number, Write>([
    [1, put('policy', 'allow')],
    [2, put('token', 'valid')],
    [3, put('policy', 'deny', 9_000)],
    [4, remove('token')],
    [550, removeRange('key/10', 'key/11')],
  ]);
  for (let index = 1; index <= LAST; index++) {
    const name = `key/${random.below(400)}`;
    const key = utf8Bytes(name);
    const view = store.view();
    const revision = view.get(key)?.revision ?? 0;
    view[Symbol.dispose]();
    const write =
      random.below(5) === 0
        ? remove(name)
        : put(name, `${index} `.repeat(60), index % 7 === 0 ? index : undefined);
    const transaction = {
      reads: [{ key, revision: rev(revision) }],
      writes: [fixed.get(index) ?? write],
    };
    // A repeated transaction conflicts with its first copy.
    const data = index % 10 === 8 ? entries.at(-1)?.data : undefined;
    const entry = { ...commandAt(index, transaction), ...(data && { data }) };
    entries.push(entry);
    store.apply([entry], members);
    if (index % 50 === 0) await store.verify(never);
    if (index % 50 === 0) await store.persist(entry.index);
    if (index === SCRUBBED) await store.scrub(never);
    if (index === 600) await store.prepareRestart();
    if (index === STORED) await cp(live.path, original.path, { recursive: true });
  }
  expected = await dump(store);
});
afterAll(() => original[Symbol.asyncDispose]());

type Damage = (folder: string) => Promise<unknown>;

async function salvage(damage: Damage, log: readonly Entry[] = entries.slice(SCRUBBED)) {
  await using work = await tempDirectory();
  const source = join(work.path, 'source');
  const folder = join(source, 'state-1');
  await cp(original.path, source, { recursive: true });
  await damage(folder);
  const files = async () =>
    Buffer.concat(
      await Promise.all((await readdir(folder)).map((name) => readFile(join(folder, name)))),
    );
  const before = await files();
  const target = join(work.path, 'target');
  const state = await salvageState({
    sources: [source],
    entries: log,
    membership: members,
    target,
    scratch: work.path,
  });
  await using store = state.store;
  await store.verify(never);
  expect(before.equals(await files())).toBe(true);
  const doubtful = state.doubtful.map((key) => Buffer.from(key).toString());
  const found = await dump(store);
  const beyond = (lines: readonly string[], others: readonly string[]) =>
    lines
      .filter((line) => !others.includes(line))
      .map((line) => line.split('=')[0] ?? '')
      .filter((name) => !doubtful.includes(name));
  return {
    doubtful,
    losses: state.losses,
    ...(state.source?.isCut === true && { isCut: true }),
    wrong: beyond(found, expected),
    missing: beyond(expected, found),
  };
}

const EXACT = { doubtful: [], losses: [], wrong: [], missing: [] };

function inFile(random: Random, change: (bytes: Buffer, at: number) => Buffer | undefined): Damage {
  return async (folder) => {
    const all = (await readdir(folder)).filter((name) => !name.startsWith('LO'));
    const names = random.below(4) === 0 ? all : all.filter((name) => /^\d/.test(name));
    const file = join(folder, names[random.below(names.length)] ?? '');
    const bytes = await readFile(file);
    // Filters, the index and the footer are at the end.
    const span = random.below(4) === 0 ? Math.min(300, bytes.length) : bytes.length;
    const changed = change(bytes, bytes.length - 1 - random.below(span));
    await (changed === undefined ? rm(file) : writeFile(file, changed));
  };
}

function withRecord(key: Buffer, revision: number, value?: string): Damage {
  return (folder) =>
    inDatabase(dirname(folder), async (db) => {
      if (value === undefined) await db.del(key);
      else
        await db.put(
          key,
          encodeData(key, {
            revision: rev(revision),
            expiresAtMs: undefined,
            value: utf8Bytes(value),
          }),
        );
      await db.compactRange(Buffer.of(0), Buffer.of(0xff));
    });
}

const seeds = Array.from({ length: SEEDS }, (_, seed) => seed);
const policy = dataKey(utf8Bytes('policy'));

test.each(seeds)('one flipped bit loses nothing (seed %i)', async (seed) => {
  const random = new SeededRandom(seed);
  const flip = inFile(random, (bytes, at) =>
    bytes.fill((bytes[at] ?? 0) ^ (1 << random.below(8)), at, at + 1),
  );
  expect(await salvage(flip)).toEqual(EXACT);
});

test.each(seeds)(
  'a record is right or named, unless a loss is reported (seed %i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    const length = [2, 64, 512, 4096][random.below(4)] ?? 0;
    const kind = seed % 5;
    const damage = inFile(random, (bytes, at) => {
      if (kind === 4) return undefined;
      if (kind === 3) return bytes.subarray(0, at);
      const misplaced = Buffer.from(bytes.subarray(random.below(bytes.length)));
      const noise = Buffer.from(Array.from({ length }, () => random.below(256)));
      return bytes.fill([misplaced, noise][kind] ?? 0, at, Math.min(at + length, bytes.length));
    });
    const log = entries.slice(random.below(2) === 0 ? SCRUBBED : STORED);
    const { doubtful, losses, wrong, missing } = await salvage(damage, log);
    const kinds = losses.map((loss) => loss.kind);
    const hasGap = kinds.includes('entries') && log.length === LAST - STORED;
    expect(hasGap || kinds.includes('sums') ? [] : wrong).toEqual([]);
    expect(hasGap || kinds.includes('records') ? [] : missing).toEqual([]);
    expect(hasGap || kind >= 3 ? 0 : doubtful.length + missing.length).toBeLessThan(60);
  },
);

test('an old or missing record with valid checksums is named, and a revived one is deleted', async () => {
  expect(await salvage(withRecord(policy, 1, 'allow'))).toEqual({ ...EXACT, doubtful: ['policy'] });
  expect(await salvage(withRecord(policy, 0))).toEqual({ ...EXACT, doubtful: ['policy'] });
  expect(await salvage(withRecord(dataKey(utf8Bytes('token')), 2, 'valid'))).toEqual(EXACT);
});

test('the log repairs an old record, and a complete log needs no state', async () => {
  expect(await salvage(withRecord(policy, 1, 'allow'), entries.slice(2))).toEqual(EXACT);
  expect(await salvage(withRecord(policy, 1, 'allow'), entries)).toEqual(EXACT);
  expect(await salvage(withRecord(sumsKey, 0), entries)).toEqual(EXACT);
});

test('a write in the log replaces a damaged record, unless it was based on that record', async () => {
  const after = (revision: number, from = SCRUBBED) => {
    const reads = [{ key: utf8Bytes('policy'), revision: rev(revision) }];
    const write = commandAt(LAST + 1, { reads, writes: [put('policy', 'new')] });
    return salvage(withRecord(policy, 1, 'allow'), [...entries.slice(from), write]);
  };
  const losses = [{ kind: 'outcomes', first: LAST + 1 }];
  // Nothing shows whether the lost revision was 2 or 3.
  for (const revision of [2, 3])
    expect(await after(revision)).toMatchObject({ doubtful: [], wrong: ['policy'], losses });
  expect(await after(1)).toEqual({ ...EXACT, doubtful: ['policy'], losses });
  expect((await after(1, 0)).losses).toMatchObject([{ kind: 'entries', first: LAST + 1 }]);
  expect(await after(1, 2)).toEqual({
    ...EXACT,
    losses: [{ kind: 'entries', first: LAST + 1, last: LAST + 1 }],
  });
});

test('missing sums and a gap in the log are reported, and the rest is saved', async () => {
  const unproved = await salvage(withRecord(sumsKey, 0));
  expect(unproved).toEqual({ ...EXACT, losses: expect.arrayContaining([{ kind: 'sums' }]) });
  const { losses, missing } = await salvage(
    async () => {},
    entries.filter(({ index }) => index !== 711),
  );
  expect(losses).toEqual([{ kind: 'entries', first: 711, last: 711 }]);
  expect(missing.length).toBeLessThanOrEqual(1);
});

test('a write that an old record has allowed is reported, although the log is complete', async () => {
  const reads = [{ key: utf8Bytes('policy'), revision: rev(1) }];
  const write = commandAt(STORED + 1, { reads, writes: [put('other', 'confirmed')] });
  const confirm: Damage = async (folder) => {
    await withRecord(policy, 1, 'allow')(folder);
    await using store = await open(dirname(folder));
    expect(store.apply([write], members)).toMatchObject([{ kind: 'committed' }]);
    await store.persist(write.index);
  };
  const { losses } = await salvage(confirm, [...entries.slice(0, STORED), write]);
  expect(losses).toEqual([{ kind: 'outcomes', first: 1 }]);
});

test('in a write-ahead file, a flipped length is corrected and lost batches show', async () => {
  const after = (change: (bytes: Buffer) => Buffer) =>
    salvage(async (folder) => {
      const file = join(
        folder,
        (await readdir(folder)).find((name) => name.endsWith('.log')) ?? '',
      );
      await writeFile(file, change(await readFile(file)));
    }, entries.slice(STORED));
  expect(await after((bytes) => bytes.fill(bytes.readUInt8(5) ^ 0x80, 5, 6))).toEqual(EXACT);
  expect(await after((bytes) => bytes.fill(0, 0, 512))).toMatchObject({ isCut: true });
});
