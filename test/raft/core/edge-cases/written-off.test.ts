import { describe, expect, test } from 'vitest';
import { CoreCluster } from '../../../harness/core-cluster.ts';
import { type CoreNode, nodeId } from '../../../harness/core-node.ts';

const ids = (...nodes: readonly number[]) => nodes.map(nodeId);

/** Node 1 led, and all nodes have its entries. Then `gone` are destroyed. */
function bereaved(voters: readonly number[], gone: readonly number[]) {
  const cluster = new CoreCluster({ voters });
  const leader = cluster.elect(1);
  leader.propose('before');
  cluster.run(3);
  for (const id of gone) cluster.node(id).crash();
  cluster.run(60);
  expect(cluster.leader?.status.node).toBeUndefined();
  return cluster;
}

/** Removes the vote of each, and then its membership, like the code that maintains memberships. */
function takeOut(cluster: CoreCluster, leader: CoreNode, gone: readonly number[]): void {
  for (const kind of ['demote', 'remove'] as const) {
    for (const node of ids(...gone)) {
      expect(leader.core.proposeMembership({ kind, node }).kind).toBe('accepted');
      cluster.run(3);
    }
  }
}

describe('voters that are written off', () => {
  test.each([
    [
      [1, 2, 3],
      [1, 2],
    ],
    [
      [1, 2, 3, 4, 5],
      [1, 2, 3],
    ],
    [
      [1, 2, 3, 4],
      [1, 3],
    ],
  ])('of %j without %j the rest continues, with everything that was committed', (voters, gone) => {
    const cluster = bereaved(voters, gone);
    const left = voters.filter((id) => !gone.includes(id));
    const survivor = cluster.node(left[0] ?? 0);
    survivor.core.writeOff(ids(...gone));
    cluster.run(20);
    expect(cluster.leader?.status.node).toBe(survivor.status.node);
    takeOut(cluster, survivor, gone);
    survivor.core.writeOff([]);
    survivor.propose('after');
    cluster.run(5);
    for (const id of left) {
      const { membership, commit } = cluster.node(id).status;
      expect(membership).toMatchObject({ voters: left, removed: gone });
      expect(commit).toBe(survivor.status.commit);
    }
  });

  test('no node leads that lacks an entry of another remaining node', () => {
    const cluster = new CoreCluster({ voters: [1, 2, 3, 4, 5, 6, 7] });
    const leader = cluster.elect(1);
    cluster.run(2);
    // Four of seven have it, so it was acknowledged. Of the remaining ones, only node 7 has it.
    cluster.partition([1, 2, 3, 7], [4], [5], [6]);
    leader.propose('acknowledged');
    cluster.run(2);
    for (const id of [1, 2, 3, 4]) cluster.node(id).crash();
    cluster.heal();
    cluster.run(60);
    // Node 6 would vote for node 5, and both are a majority of the remaining ones.
    cluster.node(5).core.writeOff(ids(1, 2, 3, 4));
    cluster.run(60);
    expect(cluster.leader?.status.node).toBeUndefined();
    cluster.node(5).core.writeOff([]);
    cluster.node(7).core.writeOff(ids(1, 2, 3, 4));
    cluster.run(60);
    expect(cluster.leader?.status.node).toBe(7);
    expect(cluster.node(5).status.commit).toBeGreaterThanOrEqual(leader.status.commit);
  });

  test("half of the voters commit nothing without an operator's command", () => {
    const cluster = bereaved([1, 2, 3, 4], [1, 2]);
    const survivor = cluster.node(3);
    survivor.core.writeOff(ids(1));
    cluster.run(30);
    // Two of the three remaining voters are running. That is a majority for commits, but an election needs all of them.
    expect(cluster.leader?.status.node).toBeUndefined();
  });
});
