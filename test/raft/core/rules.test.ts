import { describe, expect, test } from 'vitest';
import type { Entry, Message } from '../../../src/raft/core/index.ts';
import { CoreCluster } from '../../harness/core-cluster.ts';

const entry = (index: number, term: number) =>
  ({ index, term, kind: 'command', data: new Uint8Array() }) as unknown as Entry;
const said = (message: object) => message as Message;

describe('a member that breaks a rule', () => {
  test('does not stop the leader by acknowledging more than there is', () => {
    const cluster = new CoreCluster({ voters: [1, 2, 3] });
    const leader = cluster.elect(1);
    const { lastIndex } = leader.status;
    const answer = { kind: 'append-response', from: 3, to: 1, term: 1, reject: false };
    const hints = { hintIndex: 0, hintTerm: 0 };
    const breach = leader.core.step(said({ ...answer, ...hints, index: lastIndex + 1 }));
    expect(breach?.rule).toBe('nobody acknowledges more than the leader has');
    expect(leader.core.step(said({ ...answer, ...hints, index: lastIndex }))).toBeUndefined();
    leader.propose('the rest goes on');
    cluster.stabilize();
    expect(cluster.node(2).commands).toEqual(['the rest goes on']);
  });

  test.each([
    ['a gap', [entry(3, 1)]],
    ['an entry of an earlier term after one of a later', [entry(2, 2), entry(3, 1)]],
    ['an entry of a term that has not begun', [entry(2, 9)]],
  ])('cannot append entries that do not follow the log: %s', (_, entries) => {
    const cluster = new CoreCluster({ voters: [1, 2, 3] });
    cluster.elect(1);
    const follower = cluster.node(3);
    const { lastIndex } = follower.status;
    expect(lastIndex).toBe(1);
    const append = { kind: 'append', from: 2, to: 3, term: 2, prevIndex: 1, prevTerm: 1 };
    const breach = follower.core.step(said({ ...append, commit: 0, entries }));
    expect(breach?.rule).toBe('entries follow one another');
    expect(follower.status.lastIndex).toBe(lastIndex);
  });
});
