import { expect, test } from 'vitest';
import type { NodeId } from '../../../../src/raft/index.ts';
import type { ReplicaStatus } from '../../../../src/replication/index.ts';
import { hasCaughtUp, votersFirst } from '../../../../src/server/cluster/integrity/catch-up.ts';

const status = (appliedIndex: number, sourceCommit: number): ReplicaStatus => ({
  state: 'following',
  source: 4 as NodeId,
  appliedIndex,
  sourceCommit,
});

test('a rebuilt state has caught up once it reaches both its source and the start of its own log', () => {
  expect(hasCaughtUp(status(99, 100), 50)).toBe(false);
  expect(hasCaughtUp(status(100, 100), 50)).toBe(true);
  expect(hasCaughtUp(status(100, 100), 101)).toBe(true);
  expect(hasCaughtUp(status(100, 100), undefined)).toBe(true);
});

// A replica that was killed. It has all entries that it knows of, but these are old.
test("a source that is behind the start of the node's own log is not enough", () => {
  expect(hasCaughtUp(status(100, 100), 102)).toBe(false);
  expect(hasCaughtUp(status(0, 0), 1)).toBe(false);
});

test('nothing counts as caught up before the source has answered', () => {
  expect(hasCaughtUp({ ...status(100, 100), state: 'connecting' }, 50)).toBe(false);
  expect(hasCaughtUp({ ...status(100, 100), state: 'snapshot' }, 50)).toBe(false);
});

test('a state is rebuilt from a read replica only if no other node can be reached', () => {
  const members = (['replica', 'voter', 'replica', 'learner'] as const).map((kind, node) => ({
    node,
    kind,
  }));
  expect(votersFirst(members).map(({ node }) => node)).toEqual([1, 3, 0, 2]);
});
