import { describe, expect, test } from 'vitest';
import type { Message } from '../../../../src/raft/core/index.ts';
import { CoreCluster } from '../../../harness/core-cluster.ts';
import { nodeId } from '../../../harness/core-node.ts';

describe('a follower that missed more than the leader holds in memory', () => {
  const behind = () => {
    const cluster = new CoreCluster({ voters: [1, 2, 3], tuning: { appendBytesMax: 60 } });
    const leader = cluster.elect(1);
    cluster.partition([1, 2]);
    for (const command of ['a', 'b', 'c', 'd']) {
      leader.propose(command);
      cluster.stabilize();
    }
    leader.disk.evict(leader.applied.index);
    const from = cluster.delivered.length;
    const sent = (kind: string) =>
      cluster.delivered.slice(from).filter((message) => message.to === 3 && message.kind === kind);
    return { cluster, leader, follower: cluster.node(3), sent };
  };

  test('gets it from the log on disk, and no snapshot', () => {
    const { cluster, leader, follower, sent } = behind();
    cluster.heal();
    cluster.run(5);
    expect(follower.commands).toEqual(['a', 'b', 'c', 'd']);
    expect(sent('snapshot')).toEqual([]);
    expect(leader.status.peers[1]).toMatchObject({ node: 3, state: 'replicate' });
  });

  test('gets a snapshot if the leader can no longer read the entries from disk', () => {
    const { cluster, leader, follower, sent } = behind();
    leader.unreadable = true;
    cluster.heal();
    cluster.run(5);
    expect(follower.commands).toEqual(['a', 'b', 'c', 'd']);
    expect(sent('snapshot')).toHaveLength(1);
  });

  test('gets no second snapshot if it acknowledges too little of the first, because it is recovering', () => {
    const { cluster, leader, follower, sent } = behind();
    const held = follower.status.lastIndex;
    leader.compact();
    cluster.heal();
    const withheld: Message[] = [];
    cluster.drop(
      (message) =>
        message.kind === 'append-response' &&
        message.index > held &&
        !message.reject &&
        withheld.push(message) > 0,
    );
    cluster.run(5);
    cluster.heal();
    cluster.deliver({ ...withheld[0], index: held } as Message);
    cluster.run(5);
    expect(sent('snapshot')).toHaveLength(1);
    expect(follower.commands).toEqual(['a', 'b', 'c', 'd']);
    expect(leader.status.peers[1]).toMatchObject({ node: 3, state: 'replicate' });
  });

  test('makes the leader retain the entries that it needs next, only while it is heard from', () => {
    const { cluster, leader, follower } = behind();
    const held = follower.status.lastIndex;
    expect(leader.core.neededByPeers).toBe(held);
    cluster.run(20);
    expect(leader.core.neededByPeers).toBe(leader.status.lastIndex);
  });

  test('makes the leader retain the entries after its snapshot, for as long as the installation takes', () => {
    const { cluster, leader, follower } = behind();
    leader.compact();
    cluster.heal();
    cluster.drop((message) => message.kind === 'snapshot');
    cluster.run(3);
    const snapshot = leader.applied.index;
    leader.propose('e');
    cluster.run(30);
    expect(leader.core.neededByPeers).toBe(snapshot);
    // The snapshot was transferred, but the follower has not confirmed it yet.
    leader.core.reportSnapshot(nodeId(3), 'sent');
    expect(leader.core.neededByPeers).toBe(snapshot);
    leader.core.reportSnapshot(nodeId(3), 'failed');
    cluster.heal();
    cluster.run(5);
    expect(follower.commands).toEqual(leader.commands);
    expect(leader.core.neededByPeers).toBe(leader.status.lastIndex);
  });
});
