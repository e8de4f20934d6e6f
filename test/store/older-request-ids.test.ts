import { expect, it } from 'vitest';
import { hex, systemClock } from '../../src/lib/index.ts';
import type { Entry, LogIndex } from '../../src/raft/index.ts';
import { commandAt, commit, members, open, put, tempDirectory } from './harness.ts';

const history = { requestRevisions: 50, changeRevisions: 20 };
const requestId = new Uint8Array(16).fill(9);
const receipt = new Uint8Array([1, 2, 3]);

it('a retry is recognised for a minute, however much was written since, and no state depends on it', async () => {
  await using first = await tempDirectory();
  await using second = await tempDirectory();
  let nowMs = 0;
  const clock = { ...systemClock, monotonicMs: () => nowMs };
  await using store = await open(first.path, { history, clock });
  // Another node, whose clock advances by hours between two writes.
  let otherMs = 0;
  const slow = { ...systemClock, monotonicMs: () => (otherMs += 3_600_000) };
  await using other = await open(second.path, { history, clock: slow });

  const write = async (count: number) => {
    for (let i = 0; i < count; i++)
      for (const one of [store, other]) commit(one, { writes: [put('key', `${i}`)] });
    for (const one of [store, other]) await one.persist(one.revision as number as LogIndex);
  };
  for (const one of [store, other])
    commit(one, { requestId, receipt, writes: [put('key', 'old')] });
  await write(10);
  nowMs = 30_000;
  await write(200);
  expect(store.receiptOf(requestId)).toEqual({ revision: 1, receipt });
  expect(other.receiptOf(requestId)).toBeUndefined();
  expect(hex(store.digest().digest)).toBe(hex(other.digest().digest));
  nowMs = 59_000;
  await write(1);
  expect(store.receiptOf(requestId)).toEqual({ revision: 1, receipt });
  nowMs = 92_000;
  await write(1);
  expect(store.receiptOf(requestId)).toBeUndefined();
});

it('a later retry that does not state its age is recognised as already applied', async () => {
  await using first = await tempDirectory();
  await using second = await tempDirectory();
  let nowMs = 0;
  const clock = { ...systemClock, monotonicMs: () => nowMs };
  await using store = await open(first.path, { history, clock });
  commit(store, { requestId, receipt, writes: [put('key', 'old')] });
  for (let i = 0; i < 60; i++) commit(store, { writes: [put('key', `${i}`)] });
  await store.persist(store.revision as number as LogIndex);
  nowMs = 120_000;
  commit(store, { writes: [put('key', 'new')] });
  expect(store.receiptOf(requestId)).toBeUndefined();
  expect(store.mayHaveForgotten(requestId, 0)).toBe(true);
  expect(store.mayHaveForgotten(idOf(1), 0)).toBe(false);
  // The same for a node that was since restored from a snapshot.
  await using ahead = await open(second.path, { history });
  ahead.apply(written(400), members);
  await using snapshot = await ahead.openSnapshot();
  await store.installSnapshot(snapshot.meta, snapshot.chunks());
  expect(store.mayHaveForgotten(requestId, 0)).toBe(true);
});

const idOf = (revision: number) => new Uint8Array(16).fill(revision);
const written = (count: number) =>
  Array.from({ length: count }, (_, at) =>
    commandAt(at + 1, { requestId: idOf(at + 1), writes: [put('key', `${at}`)] }),
  );

async function* batches(entries: readonly Entry[]): AsyncGenerator<readonly Entry[]> {
  for (let at = 0; at < entries.length; at += 30) yield entries.slice(at, at + 30);
}

it('after a restart, requests that only the log still has are recognised as sent', async () => {
  await using directory = await tempDirectory();
  const entries = written(200);
  const first = await open(directory.path, { history });
  first.apply(entries, members);
  await first.persist(200 as LogIndex);
  await first[Symbol.asyncDispose]();
  await using store = await open(directory.path, { history });
  expect(store.receiptOf(idOf(150))).toBeUndefined();
  await store.recall(1 as LogIndex, batches(entries));
  expect(store.recalling).toBeUndefined();
  for (const revision of [1, 30, 31, 150]) {
    expect(store.mayHaveForgotten(idOf(revision), 0)).toBe(true);
  }
  expect(store.receiptOf(idOf(151))).toMatchObject({ revision: 151 });
  expect(store.mayHaveForgotten(idOf(151), 0)).toBe(false);
  expect(store.mayHaveForgotten(idOf(201), 0)).toBe(false);
});

it('a node that caught up with a snapshot cannot say which earlier requests were applied', async () => {
  await using first = await tempDirectory();
  await using second = await tempDirectory();
  await using leader = await open(first.path, { history });
  leader.apply(written(200), members);
  let nowMs = 100_000;
  const clock = { ...systemClock, monotonicMs: () => nowMs };
  await using store = await open(second.path, { history, clock });
  expect(store.mayHaveForgotten(requestId, 5_000)).toBe(false);
  await using snapshot = await leader.openSnapshot();
  await store.installSnapshot(snapshot.meta, snapshot.chunks());
  expect(store.mayHaveForgotten(requestId, 5_000)).toBe(true);
  expect(store.mayHaveForgotten(requestId, 0)).toBe(false);
  nowMs += 20_000;
  expect(store.mayHaveForgotten(requestId, 5_000)).toBe(false);
  expect(store.mayHaveForgotten(requestId, 15_000)).toBe(true);
});
