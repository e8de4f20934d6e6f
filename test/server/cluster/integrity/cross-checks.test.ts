import { expect, onTestFinished, test, vi } from 'vitest';
import { systemKey } from '../../../../src/barrier/index.ts';
import { invalidRequest, systemClock, utf8Bytes } from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import type { RaftStatus } from '../../../../src/raft/index.ts';
import {
  answerCrossCheck,
  type CrossCheckOptions,
  CrossChecks,
} from '../../../../src/server/cluster/integrity/cross-checks.ts';
import type { Transaction } from '../../../../src/store/index.ts';
import { commit, open, put, rev, tempDirectory } from '../../../store/harness.ts';

const never = new AbortController().signal;
const readingKey: Transaction = { reads: [{ key: utf8Bytes('a'), revision: rev(1) }], writes: [] };
const readingRange: Transaction = {
  reads: [],
  rangeReads: [{ start: utf8Bytes('a'), end: utf8Bytes('b'), revision: rev(2) }],
  writes: [],
};

async function openVoter() {
  const directory = await tempDirectory();
  const store = await open(directory.path);
  onTestFinished(async () => {
    await store[Symbol.asyncDispose]();
    await directory[Symbol.asyncDispose]();
  });
  commit(store, { writes: [put('a', 'old')] });
  return store;
}

/** An unchecked leader and a follower. Further voters never answer. */
async function group(query?: CrossCheckOptions['query']) {
  const leader = await openVoter();
  const follower = await openVoter();
  const proposed: Transaction[] = [];
  const status = { node: 1, term: 1, role: 'leader', membership: { voters: [1, 2] } };
  const options = {
    store: leader,
    raft: { status: () => status as unknown as RaftStatus, transferLeadership: async () => {} },
    query: vi.fn<CrossCheckOptions['query']>(
      query ??
        ((node, request) =>
          node === 2 ? answerCrossCheck(follower, request) : new Promise(() => {})),
    ),
    checkNow: vi.fn<() => void>(),
    clock: systemClock,
    log: quietLogger,
  };
  const crossChecks = new CrossChecks(async (transaction, signal) => {
    signal.throwIfAborted();
    proposed.push(transaction);
    return { kind: 'conflict', key: new Uint8Array() };
  }, options);
  onTestFinished(() => crossChecks[Symbol.dispose]());
  return {
    ...options,
    leader,
    follower,
    proposed,
    status,
    crossChecks,
    propose: crossChecks.commit,
  };
}

test('one voter is enough although another voter hangs, and writes keep their order', async () => {
  const { status, propose, proposed, query } = await group();
  status.membership.voters.push(3);
  const all = [readingKey, { reads: [], writes: [] }, readingRange];
  await Promise.all(all.map((one) => propose(one, never)));
  expect(proposed).toEqual(all);
  expect(query).toHaveBeenCalledTimes(2);
});

test('a write that changes nothing is confirmed by a cross-check, and fails if the leader steps down without one', async () => {
  const { leader, follower, crossChecks, status, proposed, query } = await group();
  await crossChecks.confirmReads(readingKey, never);
  commit(leader, { writes: [] });
  commit(follower, { writes: [put('a', 'new')] });
  const contradicted = crossChecks.confirmReads(readingKey, never);
  await expect.poll(() => query.mock.calls.length).toBeGreaterThan(2);
  status.role = 'follower';
  await expect(contradicted).rejects.toMatchObject({ code: 'raft.not-leader' });
  expect(proposed).toEqual([]);
});

test.each([
  ['read', readingKey],
  ['listed', readingRange],
])(
  'a write that has %s an old record is not proposed, even if the follower still had that record',
  async (_, transaction) => {
    const { leader, follower, propose, proposed, query, checkNow } = await group();
    commit(leader, { writes: [] });
    const caller = new AbortController();
    const result = propose(transaction, caller.signal);
    await vi.waitFor(() => expect(query).toHaveBeenCalled());
    commit(follower, { writes: [put('a', 'new')] });
    await vi.waitFor(() => expect(checkNow).toHaveBeenCalledOnce());
    caller.abort();
    await expect(result).rejects.toThrow('aborted');
    expect(proposed).toEqual([]);
  },
);

test('what a follower has read needs a cross-check once it leads, although no write lists it', async () => {
  const { leader, follower, status, propose, proposed, checkNow } = await group();
  commit(leader, { writes: [] });
  commit(follower, { writes: [{ kind: 'put', key: systemKey('rule'), value: utf8Bytes('new') }] });
  status.role = 'follower';
  using view = leader.view();
  view.get(systemKey('rule'));
  status.role = 'leader';
  const caller = new AbortController();
  const result = propose({ reads: [], writes: [] }, caller.signal);
  await vi.waitFor(() => expect(checkNow).toHaveBeenCalledOnce());
  caller.abort();
  await expect(result).rejects.toThrow('aborted');
  expect(proposed).toEqual([]);
});

test('a node that has read too much for a cross-check finishes its check before it writes, and then notes nothing', async () => {
  const { leader, propose, proposed, query, checkNow } = await group();
  using view = leader.view();
  for (let at = 0; at < 30_000; at++) view.get(systemKey(String(at)));
  expect(checkNow).toHaveBeenCalledOnce();
  const result = propose(readingKey, never);
  await leader.verify(never);
  await result;
  expect(proposed).toHaveLength(1);
  expect(query).not.toHaveBeenCalled();
  expect(leader.onRead).toBeUndefined();
});

test('a leader without a cross-check proposes once its own check has passed, and asks nobody afterwards', async () => {
  const { leader, propose, proposed, query } = await group(() => Promise.reject(new Error('down')));
  const result = propose(readingKey, never);
  await vi.waitFor(() => expect(query.mock.calls.length).toBeGreaterThan(1));
  expect(proposed).toEqual([]);
  await leader.verify(never);
  await result;
  query.mockClear();
  await propose(readingKey, never);
  expect(query).not.toHaveBeenCalled();
});

test('a voter that fails does not overrule one that objects, and a cancelled write blocks no other', async () => {
  const { leader, follower, status, propose, proposed, query } = await group();
  status.membership.voters.push(3);
  query.mockImplementation((node, request) =>
    node === 2 ? answerCrossCheck(follower, request) : Promise.reject(invalidRequest('unknown')),
  );
  commit(leader, { writes: [] });
  commit(follower, { writes: [put('a', 'new')] });
  const caller = new AbortController();
  const other = { reads: [], writes: [] };
  const results = Promise.allSettled([propose(readingKey, caller.signal), propose(other, never)]);
  await vi.waitFor(() => expect(query.mock.calls.length).toBeGreaterThan(4));
  caller.abort();
  await results;
  expect(proposed).toEqual([other]);
});

test('a write is not proposed in a later term than that in which it was decided', async () => {
  const { status, propose } = await group();
  const result = propose(readingKey, never);
  status.term++;
  await expect(result).rejects.toMatchObject({ code: 'raft.not-leader' });
});
