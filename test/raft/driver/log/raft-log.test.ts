import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { SimulatedDisk } from '../../../../chaos/simulation/index.ts';
import { SeededRandom, utf8Bytes } from '../../../../src/lib/index.ts';
import type { Disk } from '../../../../src/raft/driver/disk.ts';
import { holdsPromises, NO_HIGH_WATER } from '../../../../src/raft/driver/log/high-water.ts';
import { type LogChange, RaftLog } from '../../../../src/raft/driver/log/raft-log.ts';
import { logBegins, segmentName } from '../../../../src/raft/driver/log/segment-begins.ts';
import type { Entry, LogIndex, NodeId, SnapshotMeta, Term } from '../../../../src/raft/index.ts';

const identity = { clusterId: '0f'.repeat(16), groupId: 1, node: 3 as NodeId };
const nobody = { voters: [], learners: [], removed: [] };
const nothingApplied: SnapshotMeta = { index: 0 as LogIndex, term: 0 as Term, membership: nobody };

const entry = (index: number, term: number, text = `entry ${index} of ${term}`): Entry => ({
  index: index as LogIndex,
  term: term as Term,
  kind: 'command',
  data: utf8Bytes(text),
});
const hard = (term: number, commit = 0): LogChange => ({
  kind: 'hard',
  hard: { term: term as Term, vote: 1 as NodeId, commit: commit as LogIndex },
});

const noRest = () => undefined;
const persisted = () => Promise.resolve();
const keepNothing = { bytes: 0, neededAfter: undefined, neededBytesMax: 0 };

async function openLog(
  disk: Disk,
  options: { segmentBytesMax?: number; windowBytesMax?: number; applied?: SnapshotMeta } = {},
) {
  return await RaftLog.open({
    disk,
    identity,
    applied: options.applied ?? nothingApplied,
    segmentBytesMax: options.segmentBytesMax ?? 1 << 20,
    windowBytesMax: options.windowBytesMax ?? 1 << 20,
    onDamage: async () => {},
  });
}

async function write(log: RaftLog, entries: readonly Entry[], ...more: readonly LogChange[]) {
  log.stage(entries);
  await log.write([{ kind: 'entries', entries }, ...more]);
}

function textsOf(log: RaftLog): readonly string[] {
  const held = log.entries(log.firstIndex(), (log.lastIndex() + 1) as LogIndex, 1 << 30) ?? [];
  return held.map((held) => Buffer.from(held.data).toString());
}

describe('the log on disk', () => {
  it('returns after a restart what was written, with the newest of replaced entries', async () => {
    const disk = new SimulatedDisk();
    const { log } = await openLog(disk.attach(), { segmentBytesMax: 200 });
    await write(log, [entry(1, 1), entry(2, 1), entry(3, 1)], hard(1));
    await write(log, [entry(4, 1), entry(5, 1)]);
    await write(log, [entry(3, 2), entry(4, 2)], hard(2, 3));
    disk.killProcess();
    const again = await openLog(disk.attach());
    expect(textsOf(again.log)).toEqual([
      'entry 1 of 1',
      'entry 2 of 1',
      'entry 3 of 2',
      'entry 4 of 2',
    ]);
    expect(again.hard).toEqual({ term: 2, vote: 1, commit: 3 });
    expect(again.damage).toBeUndefined();
    expect(again.log.termOf(2 as LogIndex)).toBe(1);
    expect(again.log.termOf(4 as LogIndex)).toBe(2);
  });

  it('finds or survives a flipped bit at every byte, and never reads something else', async () => {
    const disk = await smallLog();
    const original = await openLog(disk.image().attach());
    const mark = { ...NO_HIGH_WATER, ...markOf(original.log, original.hard) };
    const before = textsOf(original.log);
    let found = 0;
    for (const name of disk.names()) {
      for (let byte = 0; byte < disk.contentOf(name).length; byte++) {
        const bad = disk.image();
        bad.flipBit(name, byte, byte % 8);
        const opened = await openLog(bad.attach());
        const lost = opened.damage !== undefined || !holds(mark, opened.log, opened.hard);
        const after = textsOf(opened.log);
        expect(lost || isDeepStrictEqual(after, before), `byte ${byte} of ${name}`).toBe(true);
        for (const text of after) expect(everWritten).toContain(text);
        if (lost) found += 1;
      }
    }
    expect(found).toBeGreaterThan(500);
  });

  it('finds every truncation, at every length, of any segment', async () => {
    const disk = await smallLog();
    const original = await openLog(disk.image().attach());
    const mark = { ...NO_HIGH_WATER, ...markOf(original.log, original.hard) };
    for (const name of disk.names()) {
      for (let size = 0; size < disk.contentOf(name).length; size++) {
        const bad = disk.image();
        bad.cut(name, size);
        const opened = await openLog(bad.attach());
        const lost = opened.damage !== undefined || !holds(mark, opened.log, opened.hard);
        expect(lost, `${name} cut to ${size}`).toBe(true);
        for (const text of textsOf(opened.log)) expect(everWritten).toContain(text);
      }
    }
  });

  it('finds a missing segment, and one that was swapped for an older copy', async () => {
    const disk = await smallLog();
    const [first, second, third] = disk.names();
    for (const name of [first, second]) {
      const bad = disk.image();
      await bad.attach().remove(name ?? '');
      expect((await openLog(bad.attach())).damage).toMatch(/missing|begins at entry/);
    }
    const bad = disk.image();
    await bad.attach().overwrite(third ?? '', bad.contentOf(second ?? ''));
    expect((await openLog(bad.attach())).damage).toMatch(/damaged at byte 0/);
  });

  it('loses nothing that was synced, and reports no damage, whatever a power cut tears', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.integer(),
        fc.array(fc.integer({ min: 1, max: 40 }), { maxLength: 12 }),
        async (seed, sizes) => {
          const random = new SeededRandom(seed);
          const disk = new SimulatedDisk();
          const { log } = await openLog(disk.attach(), { segmentBytesMax: 3000 });
          let index = 0;
          for (const count of sizes) {
            const entries = Array.from({ length: count }, () =>
              entry(++index, 1, 'x'.repeat(random.below(90))),
            );
            await write(log, entries);
          }
          const synced = textsOf(log);
          // The last write reaches the file, but isn't synced.
          const unsynced = Array.from({ length: 1 + random.below(60) }, () =>
            entry(++index, 2, `y${random.below(1e9)}`),
          );
          log.stage(unsynced);
          const stuck = disk.attach({
            next: (operation) => ({ delayMs: operation === 'sync' ? 1 : 0 }),
            after: (delayMs, then) => {
              if (delayMs === 0) then();
            },
          });
          const reopened = await openLog(stuck, { segmentBytesMax: 3000 });
          reopened.log.stage(unsynced);
          void reopened.log.write([{ kind: 'entries', entries: unsynced }]);
          await new Promise(setImmediate);
          disk.crash(random);
          const after = await openLog(disk.attach());
          expect(after.damage).toBeUndefined();
          expect(textsOf(after.log).slice(0, synced.length)).toEqual(synced);
        },
      ),
      { numRuns: 150 },
    );
  });

  it('starts over at a snapshot, wherever a power cut stops the change', async () => {
    const snapshot = { index: 40 as LogIndex, term: 3 as Term, membership: nobody };
    for (let seed = 0; seed < 40; seed++) {
      const disk = await smallLog();
      const random = new SeededRandom(seed);
      const stopAfter = random.below(8);
      let left = Number.POSITIVE_INFINITY;
      const { log } = await openLog(
        disk.attach({
          next: () => ({ delayMs: 0 }),
          after: (_delay, then) => {
            if (left-- > 0) then();
          },
        }),
      );
      left = stopAfter;
      log.stageReset(snapshot);
      void log.write([{ kind: 'reset', base: snapshot }, hard(3, 40)]);
      await new Promise(setImmediate);
      disk.crash(random);
      const after = await openLog(disk.attach(), { applied: snapshot });
      expect(after.damage).toBeUndefined();
      expect(after.log.firstIndex()).toBe(41);
      expect(after.log.lastIndex()).toBe(40);
      expect(after.log.termOf(40 as LogIndex)).toBe(3);
      await write(after.log, [entry(41, 3)]);
      disk.killProcess();
      const last = await openLog(disk.attach(), { applied: snapshot });
      expect(textsOf(last.log)).toEqual(['entry 41 of 3']);
    }
  });

  it('removes the entries that a snapshot covers, however many segments they were', async () => {
    const disk = new SimulatedDisk();
    const { log } = await openLog(disk.attach(), { segmentBytesMax: 50 });
    for (let index = 1; index <= 4; index++) await write(log, [entry(index, 1)]);
    const snapshot = { index: 40 as LogIndex, term: 3 as Term, membership: nobody };
    log.stageReset(snapshot);
    await log.write([{ kind: 'reset', base: snapshot }, hard(3, 40)]);
    const left = (await disk.attach().list()).filter((name) => name.startsWith('segment-'));
    expect(left).toHaveLength(1);
  });

  it('removes whole segments that are applied, and reads old entries back from disk', async () => {
    const disk = new SimulatedDisk();
    const { log } = await openLog(disk.attach(), { segmentBytesMax: 300 });
    for (let index = 1; index <= 60; index++) await write(log, [entry(index, 1)]);
    const files = disk.names().length;
    await log.compact(30 as LogIndex, keepNothing);
    expect(disk.names().length).toBeLessThan(files);
    const first = log.firstIndex();
    expect(first).toBeGreaterThan(20);
    expect(first).toBeLessThanOrEqual(31);
    await expect(log.read(1 as LogIndex, 5 as LogIndex, 1000)).rejects.toMatchObject({
      code: 'store.compacted',
    });
    const applied = { index: 60 as LogIndex, term: 1 as Term, membership: nobody };
    const small = await RaftLog.open({
      disk: disk.attach(),
      identity,
      applied,
      segmentBytesMax: 300,
      windowBytesMax: 0,
      onDamage: async () => {},
    });
    expect(small.damage).toBeUndefined();
    expect(await small.log.readOlder(noRest, persisted)).toBeUndefined();
    expect(small.log.entries(first, 61 as LogIndex, 1000)).toBeUndefined();
    const seen: number[] = [];
    for (let at: number = first; at <= 60; ) {
      const entries = await small.log.read(at as LogIndex, 61 as LogIndex, 100);
      for (const one of entries) {
        expect(Buffer.from(one.data).toString()).toBe(`entry ${one.index} of 1`);
        seen.push(one.index);
      }
      at = (seen.at(-1) ?? 60) + 1;
    }
    expect(seen).toEqual(Array.from({ length: 61 - first }, (_, at) => first + at));
  });

  it('retains the entries of a peer that is being caught up, up to a limit', async () => {
    const disk = new SimulatedDisk();
    const { log } = await openLog(disk.attach(), { segmentBytesMax: 300 });
    for (let index = 1; index <= 60; index++) await write(log, [entry(index, 1)]);
    const neededAfter = 20 as LogIndex;
    const keep = { bytes: 0, neededAfter, neededBytesMax: log.diskBytes };
    await log.compact(60 as LogIndex, keep);
    const first = log.firstIndex();
    expect(first).toBeLessThanOrEqual(21);
    expect(first).toBeGreaterThan(1);
    const bytes = log.diskBytes;
    await log.compact(60 as LogIndex, { ...keep, neededBytesMax: bytes });
    expect(log.firstIndex()).toBe(first);
    // One segment is larger than the limit allows, so only this much is deleted, and not everything.
    await log.compact(60 as LogIndex, { ...keep, neededBytesMax: bytes - 400 });
    expect(log.firstIndex()).toBeGreaterThan(21);
    expect(log.diskBytes).toBeGreaterThan(bytes / 2);
  });

  it('reads from disk once for a peer that lacks entries that are no longer in memory', async () => {
    const { log } = await openLog(new SimulatedDisk().attach(), { windowBytesMax: 0 });
    for (let index = 1; index <= 9; index++) await write(log, [entry(index, 1)]);
    log.evict(6 as LogIndex);
    const from = (index: number, bytesMax: number) =>
      log.entries(index as LogIndex, 10 as LogIndex, bytesMax)?.map((one) => one.index as number);
    expect(from(2, 1_000)).toBeUndefined();
    await log.readBack(3 as NodeId, 2 as LogIndex, 1_000);
    expect(from(1, 1_000)).toBeUndefined();
    expect(from(2, 30)).toEqual([2, 3]);
    expect(from(4, 1_000)).toEqual([4, 5, 6]);
    expect(from(4, 1_000)).toBeUndefined();
    expect(from(7, 1_000)).toEqual([7, 8, 9]);
  });

  it('reads many frames at once, as far as they are adjacent and fit', async () => {
    const disk = new SimulatedDisk();
    const { log } = await openLog(disk.attach(), { segmentBytesMax: 4_000, windowBytesMax: 0 });
    for (let index = 1; index <= 100; index++) await write(log, [entry(index, 1)]);
    log.evict(100 as LogIndex);
    const read = async (from: number, to: number, bytesMax: number) => {
      const entries = await log.read(from as LogIndex, to as LogIndex, bytesMax);
      return entries.map(({ index }) => index as number);
    };
    const all: number[] = [];
    let reads = 0;
    for (; all.length < 100; reads++) all.push(...(await read(all.length + 1, 101, 1_000_000)));
    expect(all).toEqual(Array.from({ length: 100 }, (_, at) => at + 1));
    expect(reads).toBe(disk.names().filter((name) => name.startsWith('segment-')).length);
    expect(await read(5, 8, 1_000_000)).toEqual([5, 6, 7]);
    expect(await read(5, 101, 1)).toEqual([5]);
  });

  it('opens with the newest segments, and later loads those that the state covers', async () => {
    const disk = new SimulatedDisk();
    const { log } = await openLog(disk.attach(), { segmentBytesMax: 300 });
    for (let index = 1; index <= 60; index++) await write(log, [entry(index, 1)]);
    disk.killProcess();
    const applied = { index: 58 as LogIndex, term: 1 as Term, membership: nobody };
    const again = await openLog(disk.attach(), { applied });
    expect(again.damage).toBeUndefined();
    expect(again.log.firstIndex()).toBeGreaterThan(50);
    // A node that needs older entries isn't sent the whole state.
    again.log.offerSnapshot(applied);
    expect(again.log.snapshotMeta()).toBeUndefined();
    const files = disk.names();
    await again.log.compact(58 as LogIndex, keepNothing);
    expect(disk.names()).toEqual(files);
    const reading = again.log.readOlder(() => Promise.resolve(), persisted);
    const asked = again.log.read(1 as LogIndex, 3 as LogIndex, 1_000);
    expect((await asked).map(({ index }) => index)).toEqual([1, 2]);
    expect(await reading).toBeUndefined();
    expect(again.log.firstIndex()).toBe(1);
    expect(again.log.snapshotMeta()).toEqual(applied);
    await again.log.compact(58 as LogIndex, keepNothing);
    expect(disk.names().length).toBeLessThan(files.length);
  });

  it('is the same log whatever the state covers, and continues from there', async () => {
    for (let seed = 0; seed < 80; seed++) {
      const { disk, expected, applied } = await randomLog(new SeededRandom(seed));
      const { log, damage } = await openLog(disk.attach(), { applied, windowBytesMax: 0 });
      expect(damage ?? (await log.readOlder(noRest, persisted)), `seed ${seed}`).toBeUndefined();
      expect(log.firstIndex(), `seed ${seed}`).toBe(1);
      expect(await wholeOf(log), `seed ${seed}`).toEqual(expected);
      const next = entry(expected.length + 1, 99);
      await write(log, [next]);
      disk.killProcess();
      const again = await openLog(disk.attach(), { applied });
      expect((await wholeOf(again.log)).at(-1), `seed ${seed}`).toEqual(next);
    }
  });

  it('opens with a newest segment that a power cut emptied, after one that replaced entries', async () => {
    const disk = new SimulatedDisk();
    const { log } = await openLog(disk.attach(), { segmentBytesMax: 300 });
    let last = 0;
    while (disk.names().length < 3) await write(log, [entry(++last, 1)]);
    await write(log, [entry(last - 1, 2), entry(last, 2)], hard(2, last));
    expect(disk.names()).toHaveLength(3);
    disk.killProcess();
    await disk.attach().overwrite('segment-0000000004.log', Buffer.alloc(100));
    const applied = { index: last as LogIndex, term: 2 as Term, membership: nobody };
    const again = await openLog(disk.attach(), { applied });
    expect(again.damage).toBeUndefined();
    expect(again.log.lastIndex()).toBe(last);
    expect(disk.names()).toHaveLength(3);
  });

  it('never reloads entries that a snapshot replaced, even if a crash left their segments', async () => {
    const disk = new SimulatedDisk();
    const { log } = await openLog(disk.attach(), { segmentBytesMax: 300 });
    for (let index = 1; index <= 30; index++) await write(log, [entry(index, 1)]);
    const replaced = disk.image();
    const snapshot = { index: 20 as LogIndex, term: 2 as Term, membership: nobody };
    log.stageReset(snapshot);
    await log.write([{ kind: 'reset', base: snapshot }, hard(2, 20)]);
    for (const name of replaced.names())
      await disk.attach().overwrite(name, replaced.contentOf(name));
    for (let index = 21; index <= 22; index++) await write(log, [entry(index, 2)]);
    disk.killProcess();
    for (const index of [20, 22, 29]) {
      const applied = { index: index as LogIndex, term: 2 as Term, membership: nobody };
      const again = await openLog(disk.image().attach(), { applied });
      expect(await again.log.readOlder(noRest, persisted)).toBeUndefined();
      expect(again.log.firstIndex()).toBe(index > 22 ? index + 1 : 21);
    }
  });

  it('releases unread segments when a snapshot restarts it', async () => {
    const disk = new SimulatedDisk();
    const { log } = await openLog(disk.attach(), { segmentBytesMax: 300 });
    for (let index = 1; index <= 30; index++) await write(log, [entry(index, 1)]);
    disk.killProcess();
    const applied = { index: 29 as LogIndex, term: 1 as Term, membership: nobody };
    const again = await openLog(disk.attach(), { applied });
    let read = 0;
    const reading = again.log.readOlder(() => {
      read++;
      return new Promise(setImmediate);
    }, persisted);
    const snapshot = { index: 40 as LogIndex, term: 3 as Term, membership: nobody };
    again.log.stageReset(snapshot);
    const readBefore = read;
    // Until the reset is on the disk, a compaction must keep entries that the state may lack.
    const files = disk.names();
    await again.log.compact(29 as LogIndex, keepNothing);
    expect(disk.names()).toEqual(files);
    expect(await reading).toBeUndefined();
    expect(read - readBefore).toBeLessThan(2);
    await again.log.write([{ kind: 'reset', base: snapshot }, hard(3, 40)]);
    expect(disk.names()).toHaveLength(1);
  });

  it('reads the older segments at once when a peer needs what is in them', async () => {
    const disk = new SimulatedDisk();
    const { log } = await openLog(disk.attach(), { segmentBytesMax: 300 });
    for (let index = 1; index <= 30; index++) await write(log, [entry(index, 1)]);
    disk.killProcess();
    const applied = { index: 29 as LogIndex, term: 1 as Term, membership: nobody };
    const again = await openLog(disk.attach(), { applied });
    again.log.offerSnapshot(applied);
    const reading = again.log.readOlder(() => again.log.older.awaited, persisted);
    expect(again.log.snapshotMeta()).toBeUndefined();
    await reading;
    expect(again.log.firstIndex()).toBe(1);
  });

  it('releases damaged older segments only when the state that covers them is durable', async () => {
    const disk = new SimulatedDisk();
    const { log } = await openLog(disk.attach(), { segmentBytesMax: 300 });
    for (let index = 1; index <= 30; index++) await write(log, [entry(index, 1)]);
    disk.killProcess();
    const files = disk.names();
    disk.flipBit(files[1] ?? '', 100, 1);
    const applied = { index: 29 as LogIndex, term: 1 as Term, membership: nobody };
    const again = await openLog(disk.attach(), { applied });
    const before: (readonly string[])[] = [];
    const damage = await again.log.readOlder(noRest, async () => void before.push(disk.names()));
    expect(damage).toMatch(/segment-0000000002.log is damaged/);
    expect(before).toEqual([files]);
    expect(disk.names()).not.toEqual(files);
  });

  it('finds a flipped bit before it votes, or has lost nothing that the state lacks', async () => {
    for (let seed = 0; seed < 80; seed++) {
      const random = new SeededRandom(seed);
      const { disk, expected, applied } = await randomLog(random);
      const name = disk.names()[random.below(disk.names().length)] ?? '';
      disk.flipBit(name, random.below(disk.contentOf(name).length), random.below(8));
      const { log, damage } = await openLog(disk.attach(), { applied, windowBytesMax: 0 });
      const later = await log.readOlder(noRest, persisted);
      expect(damage ?? later, `seed ${seed}`).toBeDefined();
      const isWhole = damage === undefined;
      expect(isWhole && log.firstIndex() > applied.index + 1, `seed ${seed}`).toBe(false);
      const rest = isWhole ? expected.slice(log.firstIndex() - 1) : [];
      expect(isWhole ? await wholeOf(log) : [], `seed ${seed}`).toEqual(rest);
    }
  });

  it('keeps what it adds to a segment whose name an earlier process did not sync', async () => {
    const disk = new SimulatedDisk();
    const dying = Object.assign(disk.attach(), {
      syncDirectory: () => Promise.reject(new Error('killed')),
    });
    await expect(write((await openLog(dying)).log, [entry(1, 1)], hard(1))).rejects.toThrow(
      'Cannot write',
    );
    const { log } = await openLog(disk.attach());
    await write(log, [entry(2, 1)]);
    expect(disk.hasSynced(entry(2, 1).data)).toBe(true);
  });

  it('never writes again after a failed sync', async () => {
    const disk = new SimulatedDisk();
    let failures = 1;
    const { log } = await openLog(
      disk.attach({
        next: (operation) =>
          operation === 'sync' && failures-- > 0 ? { delayMs: 0, error: 'EIO' } : { delayMs: 0 },
        after: (_delay, then) => then(),
      }),
    );
    await expect(write(log, [entry(1, 1)])).rejects.toMatchObject({ code: 'raft.disk-failed' });
    await expect(log.write([hard(1)])).rejects.toMatchObject({ code: 'raft.disk-failed' });
  });

  it('refuses the log of another cluster or node', async () => {
    const disk = await smallLog();
    const open = RaftLog.open({
      disk: disk.attach(),
      identity: { ...identity, node: 4 as NodeId },
      applied: nothingApplied,
      segmentBytesMax: 300,
      windowBytesMax: 0,
      onDamage: async () => {},
    });
    await expect(open).rejects.toMatchObject({ code: 'raft.wrong-cluster' });
  });
});

const everWritten = [
  ...[1, 2, 3, 4, 5].map((index) => `entry ${index} of 1`),
  ...[4, 5, 6, 7, 8, 9].map((index) => `entry ${index} of 2`),
  'entry 10 of 3',
];

function markOf(log: RaftLog, state: { term: Term; vote: NodeId | undefined }) {
  const lastTerm = log.termOf(log.lastIndex()) ?? (0 as Term);
  return { term: state.term, vote: state.vote, lastIndex: log.lastIndex(), lastTerm };
}

function holds(
  mark: Parameters<typeof holdsPromises>[0],
  log: RaftLog,
  state: Parameters<typeof holdsPromises>[1],
): boolean {
  return holdsPromises(mark, state, log.lastIndex(), (index) => log.termOf(index));
}

/** All entries, from memory or disk, with the terms that the log reports for them. */
async function wholeOf(log: RaftLog): Promise<readonly Entry[]> {
  const entries: Entry[] = [];
  const end = (log.lastIndex() + 1) as LogIndex;
  for (
    let next = log.firstIndex();
    next < end;
    next = (log.firstIndex() + entries.length) as LogIndex
  )
    for (const read of await log.read(next, end, 4_000)) {
      const term = log.termOf(read.index) ?? (0 as Term);
      entries.push({ ...read, term, data: Uint8Array.from(read.data) });
    }
  return entries;
}

/** Entries in small segments, some of them replaced, and a state with a part of them. */
async function randomLog(random: SeededRandom) {
  const disk = new SimulatedDisk();
  const { log } = await openLog(disk.attach(), { segmentBytesMax: 100 + random.below(600) });
  const expected: Entry[] = [];
  let commit = 0;
  let waiting: LogChange[] = [];
  for (let term = 1; term <= 12; term++) {
    const count = random.below(8);
    // A new leader replaces uncommitted entries.
    if (count > 0) expected.length -= random.below(expected.length - commit + 1);
    const entries = Array.from({ length: count }, (_, at) =>
      entry(expected.length + 1 + at, term, 'x'.repeat(random.below(60))),
    );
    expected.push(...entries);
    commit += random.below(expected.length - commit + 1);
    log.stage(entries);
    waiting.push({ kind: 'entries', entries }, hard(term, commit));
    // Entries that arrive while the disk is busy are written together, whoever led.
    if (term < 12 && random.below(3) === 0) continue;
    await log.write(waiting);
    waiting = [];
  }
  disk.killProcess();
  const index = random.below(commit + 1) as LogIndex;
  const applied = { index, term: expected[index - 1]?.term ?? (0 as Term), membership: nobody };
  return { disk, expected, applied };
}

/** Three segments with several frames each, whose end was replaced. */
async function smallLog(): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const { log } = await openLog(disk.attach(), { segmentBytesMax: 250 });
  await write(log, [entry(1, 1), entry(2, 1)], hard(1));
  await write(log, [entry(3, 1), entry(4, 1), entry(5, 1)]);
  await write(log, [entry(4, 2)], hard(2));
  await write(log, [entry(5, 2), entry(6, 2)]);
  await write(log, [entry(7, 2)], hard(2, 5));
  await write(log, [entry(8, 2), entry(9, 2)]);
  await write(log, [entry(10, 3)], hard(3, 9));
  await log.close();
  disk.killProcess();
  return disk;
}

describe('an interrupted scrub', () => {
  const appliedAt = (index: number) => ({
    applied: { index: index as LogIndex, term: 1 as Term, membership: nobody },
  });

  it('leaves no empty segment that would make a later torn write count as damage', async () => {
    const disk = new SimulatedDisk().attach();
    await write((await openLog(disk)).log, [entry(1, 1)], hard(1));
    await disk.openAppend(segmentName(2));
    const { log } = await openLog(disk);
    await write(log, [entry(2, 1)]);
    await disk.truncate(segmentName(1), log.diskBytes - 1);
    const again = await openLog(disk);
    expect(again.damage).toBeUndefined();
    expect(textsOf(again.log)).toEqual(['entry 1 of 1']);
  });

  it('loses no unapplied entry if only the first of the repeated segments was removed', async () => {
    const disk = new SimulatedDisk().attach();
    const { log } = await openLog(disk, { segmentBytesMax: 1 });
    await write(log, [entry(1, 1), entry(2, 1), entry(3, 1)], hard(1));
    await write(log, [entry(4, 1)]);
    log.evict(1 as LogIndex);
    await log.write([log.split()]);
    await disk.remove(segmentName(1));
    expect(await logBegins(disk)).toBe(2);
    const again = (await openLog(disk, appliedAt(2))).log;
    expect(await again.readOlder(noRest, persisted)).toBeUndefined();
    expect(textsOf(again)).toEqual(['entry 2 of 1', 'entry 3 of 1', 'entry 4 of 1']);
  });
});
