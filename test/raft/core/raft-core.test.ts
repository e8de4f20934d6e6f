import { describe, expect, test } from 'vitest';
import { CoreCluster } from '../../harness/core-cluster.ts';
import { TUNING } from '../../harness/core-node.ts';

describe('a cluster of three', () => {
  test('elects the node whose timeout ends first', () => {
    const cluster = new CoreCluster({ voters: [1, 2, 3] });
    cluster.elect(2);
    expect(cluster.node(2).status).toMatchObject({ role: 'leader', term: 1, leader: 2 });
    expect(cluster.node(1).status).toMatchObject({ role: 'follower', term: 1, leader: 2 });
    expect(cluster.node(3).status).toMatchObject({ role: 'follower', term: 1, leader: 2 });
  });

  test('a leader that can send but not receive steps down within one and a half election timeouts', () => {
    for (let seed = 1; seed <= 20; seed++) {
      const cluster = new CoreCluster({ voters: [1, 2, 3], seed });
      cluster.elect(1);
      // The cut may happen at any point between two checks.
      cluster.run(seed);
      for (const id of [2, 3]) cluster.cutOneWay(id, 1);
      cluster.run(1.5 * TUNING.electionTicks);
      expect(cluster.node(1).status.role, `seed ${seed}`).not.toBe('leader');
      expect(cluster.terms, `seed ${seed}`).toEqual([1, 1, 1]);
      cluster.run(60);
      expect([2, 3], `seed ${seed}`).toContain(cluster.node(2).status.leader);
    }
  });

  test('an idle leader sends fewer heartbeats, and nobody campaigns', () => {
    for (let seed = 1; seed <= 20; seed++) {
      const tuning = { electionTicks: 16, heartbeatTicks: 2, restingHeartbeatTicks: 4 };
      const cluster = new CoreCluster({ voters: [1, 2, 3], seed, tuning });
      cluster.elect(1);
      const heartbeatsIn = (ticks: number) => {
        const before = cluster.delivered.length;
        cluster.run(ticks);
        const said = cluster.delivered.slice(before);
        return said.filter(({ kind, to }) => kind === 'heartbeat' && to === 2).length;
      };
      cluster.run(16);
      expect(heartbeatsIn(80), `seed ${seed}`).toBe(20);
      // While a node that was away is still behind, heartbeats stay frequent.
      cluster.partition([1, 2], [3]);
      cluster.leader?.propose('news');
      cluster.run(4);
      expect(heartbeatsIn(12), `seed ${seed}`).toBe(6);
      cluster.heal();
      cluster.run(16);
      expect(heartbeatsIn(80), `seed ${seed}`).toBe(20);
      expect(cluster.terms, `seed ${seed}`).toEqual([1, 1, 1]);
    }
  });

  test('a node is cut off when no majority answers it, and no more once it hears a leader', () => {
    for (let seed = 1; seed <= 20; seed++) {
      const cluster = new CoreCluster({ voters: [1, 2, 3, 4, 5], seed });
      cluster.elect(1);
      const cutOff = () => [1, 2, 3, 4, 5].filter((id) => cluster.node(id).status.isCutOff);
      // The leader and a follower, which can still reach each other.
      cluster.partition([1, 2], [3, 4, 5]);
      for (let tick = 0; tick < 60; tick++) {
        cluster.run(1);
        expect([1, 2], `seed ${seed}`).toEqual(expect.arrayContaining(cutOff()));
        // A leader that steps down knows it at once.
        const { role, isCutOff } = cluster.node(1).status;
        expect(isCutOff, `seed ${seed}`).toBe(role !== 'leader');
      }
      expect(cutOff(), `seed ${seed}`).toEqual([1, 2]);
      cluster.heal();
      cluster.run(30);
      expect(cutOff(), `seed ${seed}`).toEqual([]);
    }
  });

  test('nobody is cut off by the loss of a leader that the others replace', () => {
    for (let seed = 1; seed <= 20; seed++) {
      const cluster = new CoreCluster({ voters: [1, 2, 3], seed });
      cluster.elect(1);
      cluster.node(1).crash();
      for (let tick = 0; tick < 60; tick++) {
        cluster.run(1);
        for (const id of [2, 3]) expect(cluster.node(id).status.isCutOff).toBe(false);
      }
      expect([2, 3], `seed ${seed}`).toContain(cluster.leader?.id);
    }
  });

  test('has a leader again within two election timeouts, even if two nodes campaign at the same moment', () => {
    let together = 0;
    for (let seed = 1; seed <= 300; seed++) {
      const cluster = new CoreCluster({ voters: [1, 2, 3], seed });
      cluster.elect(1);
      cluster.node(1).crash();
      let ticks = 0;
      while (cluster.leader === undefined) {
        ticks += 1;
        cluster.run(1);
      }
      const asked = cluster.delivered.filter(({ kind }) => kind === 'pre-vote');
      if (new Set(asked.map(({ from }) => from)).size === 2) together += 1;
      expect(ticks, `seed ${seed}`).toBeLessThanOrEqual(2 * TUNING.electionTicks);
    }
    expect(together).toBeGreaterThan(5);
  });

  test('never elects a reluctant node while another can be', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const cluster = new CoreCluster({ voters: [1, 2, 3], seed });
      cluster.elect(3);
      cluster.node(1).core.setReluctant(true);
      cluster.partition([1, 2], [3]);
      cluster.run(60);
      expect(cluster.node(2).status.role, `seed ${seed}`).toBe('leader');
    }
  });

  test('a reluctant node that lost the leader before the others did leaves them time to campaign', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const cluster = new CoreCluster({ voters: [1, 2, 3], seed });
      cluster.elect(3);
      cluster.node(1).core.setReluctant(true);
      cluster.cutOneWay(3, 1);
      while (cluster.node(1).status.role !== 'pre-candidate') cluster.run(1);
      cluster.node(3).crash();
      cluster.run(2 * TUNING.electionTicks);
      expect(cluster.leader?.id, `seed ${seed}`).toBe(2);
    }
  });

  test('of two nodes that campaign at the same moment, the one with the earlier term yields', () => {
    const cluster = new CoreCluster({ voters: [1, 2, 3] });
    cluster.drop(({ kind }) => kind === 'vote');
    cluster.elect(1);
    expect(cluster.terms).toEqual([1, 0, 0]);
    cluster.heal();
    cluster.node(3).crash();
    for (const id of [1, 2]) {
      const hasAsked = () => cluster.wire.some(({ from }) => from === id);
      while (!hasAsked()) {
        cluster.tick(id);
        cluster.settle();
      }
    }
    cluster.stabilize();
    expect(cluster.node(1).status.role).toBe('leader');
  });

  test('elects a reluctant node when nobody else may be, and any node once it is reluctant no more', () => {
    const cluster = new CoreCluster({ voters: [1, 2, 3] });
    cluster.elect(3);
    for (const id of [1, 2]) cluster.node(id).core.setReluctant(true);
    cluster.partition([1, 2], [3]);
    cluster.run(300);
    expect([1, 2].map((id) => cluster.node(id).status.role)).toContain('leader');
    const led = cluster.node(1).status.role === 'leader' ? 1 : 2;
    const other = 3 - led;
    cluster.node(other).core.setReluctant(false);
    cluster.partition([other, 3], [led]);
    cluster.run(300);
    expect([other, 3].map((id) => cluster.node(id).status.role)).toContain('leader');
  });

  test('applies what the leader accepted, everywhere and in order', () => {
    const cluster = new CoreCluster({ voters: [1, 2, 3] });
    const leader = cluster.elect(1);
    expect(leader.propose('a', 'b')).toMatchObject({ kind: 'accepted', first: 2, last: 3 });
    leader.propose('c');
    cluster.stabilize();
    for (const id of [1, 2, 3]) expect(cluster.node(id).commands).toEqual(['a', 'b', 'c']);
  });

  test('is led without elections while heartbeats arrive', () => {
    const cluster = new CoreCluster({ voters: [1, 2, 3] });
    cluster.elect(3);
    cluster.run(200);
    expect(cluster.leader?.id).toBe(3);
    expect(cluster.terms).toEqual([1, 1, 1]);
  });

  test('elects by itself, from any seed', () => {
    for (let seed = 1; seed <= 50; seed++) {
      const cluster = new CoreCluster({ voters: [1, 2, 3], seed });
      cluster.run(60);
      expect(cluster.leader, `seed ${seed}`).toBeDefined();
    }
  });

  test('a single voter leads and commits alone', () => {
    const cluster = new CoreCluster({ voters: [1] });
    const only = cluster.elect(1);
    only.propose('a');
    cluster.stabilize();
    expect(only.commands).toEqual(['a']);
  });

  test('a single voter waits for nobody', () => {
    for (let seed = 1; seed <= 10; seed++) {
      const cluster = new CoreCluster({ voters: [1], seed });
      cluster.run(1);
      expect(cluster.leader?.id, `seed ${seed}`).toBe(1);
    }
  });

  test('a follower names the leader when it refuses a proposal', () => {
    const cluster = new CoreCluster({ voters: [1, 2, 3] });
    cluster.elect(1);
    expect(cluster.node(2).propose('x')).toEqual({ kind: 'not-leader', leader: 1 });
  });
});
