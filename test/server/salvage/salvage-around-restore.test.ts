import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systemKey } from '../../../src/barrier/index.ts';
import type { Entry } from '../../../src/raft/index.ts';
import { hasRecord, RESTORING_RECORD } from '../../../src/server/cluster/records/system-records.ts';
import { salvageAroundRestore } from '../../../src/server/salvage/salvage-around-restore.ts';
import { dataKey, keySpaces, sumsKey } from '../../../src/store/disk/key-spaces.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { commandAt, commit, dump, members, open, put, rev } from '../../store/harness.ts';
import { inDatabase } from '../../store/state-files.ts';
import { startKeeper } from '../backups/snapshots/keeper-fixture.ts';

const MARKER = dataKey(systemKey(RESTORING_RECORD));

/** The entries of a write, a restore and two more writes, each with the state before it. */
async function recordRestore() {
  const { store, raft, folder, ...node } = await startKeeper();
  const write = (value: number) =>
    node.commit({
      reads: [],
      writes: [{ kind: 'put', key: systemKey('content'), value: Uint8Array.of(value) }],
    });
  await write(1);
  const file = await node.save();
  const steps: { entry: Entry; state: string; content: readonly string[] }[] = [];
  raft.commit = async (transaction) => {
    const state = temporaryFolder();
    await store.persist(store.applied().index);
    await cp(join(folder, 'state'), state, { recursive: true });
    steps.push({
      entry: commandAt(store.revision + 1, transaction),
      state,
      content: await dump(store),
    });
    return node.apply(transaction);
  };
  await write(2);
  await node.restore(file, { noCarryForward: true });
  await write(3);
  await write(4);
  const [before, begin, clear, fill, finish, after, last] = steps;
  if (!(before && begin && clear && fill && finish && after && last) || steps.length > 7)
    throw new Error(`Expected 7 entries, not ${steps.length}`);
  return { before, begin, clear, fill, finish, after, last };
}

async function salvage(source: string, log: readonly { entry: Entry }[]) {
  const { restore, ...state } = await salvageAroundRestore({
    sources: [source],
    entries: log.map(({ entry }) => entry),
    membership: members,
    target: temporaryFolder(),
    scratch: temporaryFolder(),
  });
  await using store = state.store;
  commit(store, { writes: restore.writes });
  return {
    ...restore,
    losses: state.losses,
    isFenced: hasRecord(store, RESTORING_RECORD),
    content: await dump(store),
  };
}

/** Removes records, and the history that names them. */
function lose(state: string, ...keys: readonly Buffer[]): Promise<void> {
  return inDatabase(state, async (db) => {
    for (const key of keys) await db.del(key);
    await db.clear({ gte: Buffer.of(keySpaces.history), lt: Buffer.of(keySpaces.history + 1) });
    await db.compactRange(Buffer.of(0), Buffer.of(0xff));
  });
}

test('a gap in a restore leaves the state before the gap, and a gap outside of it does not', async () => {
  const steps = await recordRestore();
  const { before, begin, clear, fill, finish, after, last } = steps;
  const without = (lost: unknown) =>
    salvage(
      before.state,
      Object.values(steps).filter((step) => step !== lost),
    );
  for (const lost of [begin, clear, fill, finish])
    expect(await without(lost)).toMatchObject({
      content: lost.content,
      isFenced: lost !== begin,
      isUnfinished: true,
      losses: [{ kind: 'entries', first: lost.entry.index, last: last.entry.index }],
    });
  for (const lost of [before, after])
    expect(await without(lost)).toMatchObject({ isFenced: false, isUnfinished: false, risks: [] });
});

test('a lost marker is written again if the sums or the log show it', async () => {
  const { begin, clear, fill, finish } = await recordRestore();
  const fenced = {
    isFenced: true,
    isUnfinished: true,
    risks: [expect.stringContaining('control.key')],
  };
  await lose(fill.state, MARKER);
  expect(await salvage(fill.state, [])).toMatchObject(fenced);
  expect(await salvage(fill.state, [begin, clear])).toMatchObject({ ...fenced, risks: [] });
  expect(await salvage(fill.state, [fill, finish])).toMatchObject({ isFenced: false });
  await lose(fill.state, sumsKey);
  expect(await salvage(fill.state, [clear])).toMatchObject(fenced);
  expect(await salvage(fill.state, [fill, finish])).toMatchObject(fenced);
});

test('a finished restore is not fenced again if only the log lacks its end', async () => {
  const { begin, clear, last } = await recordRestore();
  expect(await salvage(last.state, [begin, clear])).toMatchObject({
    isFenced: false,
    isUnfinished: false,
  });
});

test('a gap in an abandoned restore neither fences the state nor costs later writes', async () => {
  const key = systemKey(RESTORING_RECORD);
  const under = (revision: number) => [{ key, revision: rev(revision) }];
  const transactions = [
    { reads: under(0), writes: [{ kind: 'put', key, value: Uint8Array.of(1) }] },
    { reads: under(1), writes: [] },
    { reads: under(1), writes: [{ kind: 'delete', key }] },
    { reads: under(0), writes: [put('later', 'write')] },
  ] as const;
  const log = transactions.map((one, at) => ({ entry: commandAt(at + 1, one) }));
  const state = temporaryFolder();
  const store = await open(state);
  for (const one of transactions) commit(store, one);
  await store.persist(store.applied().index);
  const whole = { isFenced: false, isUnfinished: false, content: await dump(store) };
  await store[Symbol.asyncDispose]();
  expect(await salvage(state, log.toSpliced(2, 1))).toMatchObject(whole);
  expect(await salvage(temporaryFolder(), log.toSpliced(1, 1))).toMatchObject(whole);
});
