import { expect, it } from 'vitest';
import { LogRetention } from '../../../src/raft/driver/log-retention.ts';
import type { LogIndex } from '../../../src/raft/index.ts';

function retentionOf(more: object = {}) {
  const persisted: number[] = [];
  const compacted: number[] = [];
  const retention = new LogRetention(
    {
      core: { neededByPeers: undefined },
      stateMachine: {
        persist: async (index: LogIndex) => void persisted.push(index),
      },
      raftLog: { evict() {} },
      writer: { compact: (index: LogIndex) => compacted.push(index) },
      persistBytes: 100,
      logKeepBytes: 1_000,
      catchUpKeepBytes: 5_000,
      isRunning: () => true,
      onFailure: () => {},
      ...more,
    } as unknown as ConstructorParameters<typeof LogRetention>[0],
    3 as LogIndex,
  );
  return { retention, persisted, compacted };
}

it('a log requests that the state is durable up to the previous mark, and compacts no further', async () => {
  const { retention, persisted, compacted } = retentionOf();
  for (const index of [10, 20, 30]) {
    retention.countApplied(99);
    retention.trim();
    expect(persisted).not.toContain(index - 10);
    retention.countApplied(1);
    retention.coreApplied(index as LogIndex);
    retention.trim();
    await Promise.resolve();
  }
  expect(persisted).toEqual([3, 10, 20]);
  expect(compacted).toEqual(persisted);
});

it('a log retains the entries of the slowest peer or replica, until that releases them', () => {
  const core = { neededByPeers: 40 as LogIndex | undefined };
  const { retention } = retentionOf({ core });
  const neededAfter = () => retention.limits().neededAfter;
  expect(retention.limits()).toEqual({ bytes: 1_000, neededAfter: 40, neededBytesMax: 5_000 });
  const replica = retention.hold(20 as LogIndex);
  expect(neededAfter()).toBe(20);
  replica.after = 50 as LogIndex;
  expect(neededAfter()).toBe(40);
  core.neededByPeers = undefined;
  expect(neededAfter()).toBe(50);
  replica.release();
  expect(neededAfter()).toBeUndefined();
});
