import type { SimulatedCluster } from './simulated-cluster.ts';
import type { SimulatedNode } from './simulated-node.ts';

const LOOK_MS = 20;

/** Situations in which a machine loses its memory. */
export const forgetting = {
  'with witnesses': forgetfulMachine,
  'without the leader': absentWitness,
} as const;

/**
 * A machine comes back with an old copy of its data or with half of its data directory, and nothing on it reveals that.
 * One follower is behind, so the machine is needed for what was committed in the meantime. The leader remembers, but is
 * cut off as soon as it has been in contact with the machine. The two remaining nodes must not elect one of themselves.
 * Until then, the nodes that remember are reachable. Every protocol needs that, because two nodes that know nothing
 * cannot distinguish this from an empty cluster.
 */
function forgetfulMachine(cluster: SimulatedCluster): void {
  const { random, scheduler, network } = cluster;
  const { leader, behind, forgets } = cast(cluster);
  if (leader === undefined || behind === undefined || forgets === undefined) return;
  network.heal();
  cluster.isolate(behind.id);
  const image = forgets.image();
  scheduler.after(400 + random.below(1_500), () => {
    const isFit = leader.raft?.status().role === 'leader' && forgets.phase === 'up';
    if (cluster.isCalm || !isFit || [...cluster.nodes.values()].some((node) => node.isDamaged)) {
      network.heal();
      return;
    }
    forgets.kill();
    const kind = random.below(3);
    if (kind === 0) forgets.setBack(image);
    else forgets.empty(kind === 1);
    forgets.isDamaged = true;
    cluster.checker.forgot(forgets.id);
    cluster.count(kind === 0 ? 'setBacks' : 'emptied');
    network.heal();
    network.cut(leader.id, behind.id);
    network.cut(behind.id, leader.id);
    forgets.start();
    whenMet(cluster, forgets, leader, () => {
      scheduler.after(random.below(100), () => {
        network.heal();
        if (!cluster.isCalm) cluster.isolate(leader.id);
      });
      scheduler.after(3_000 + random.below(3_000), () => network.heal());
    });
  });
}

/** The interval at which a leader sends each node the others' acknowledgements, plus some time for delivery. */
const PASSED_ON_MS = 1_500;
const underWay = new WeakSet<SimulatedCluster>();

/**
 * A machine is rolled back, and the current leader is gone before the machine starts again. No node that received its
 * acknowledgements is left. The third node was behind at the end, but has heard from that leader since the copy was
 * made. The two must not elect one of themselves.
 */
function absentWitness(cluster: SimulatedCluster): void {
  const { random, scheduler, network } = cluster;
  const { leader, behind, forgets } = cast(cluster);
  if (leader === undefined || behind === undefined || forgets === undefined) return;
  // Another fault of this kind may have cut off the third node since before the copy.
  if (underWay.has(cluster)) return;
  underWay.add(cluster);
  const end = () => {
    network.heal();
    underWay.delete(cluster);
  };
  network.heal();
  const image = forgets.image();
  const { lastIndex: copied = 0 } = forgets.raft?.status() ?? {};
  const isFit = () => {
    const damaged = [...cluster.nodes.values()].some((node) => node.isDamaged);
    const leads = leader.raft?.status().role === 'leader';
    return !cluster.isCalm && leads && forgets.phase === 'up' && !damaged;
  };
  scheduler.after(PASSED_ON_MS, () => {
    // Messages may have been lost. Then nobody would be left who could know what the machine has forgotten.
    const isKnown = network
      .pledgesFrom(leader.id, behind.id)
      .some(({ node, index }) => node === forgets.id && index > copied);
    if (!isFit() || !isKnown) return end();
    cluster.isolate(behind.id);
    scheduler.after(200 + random.below(1_000), () => {
      if (!isFit()) return end();
      forgets.kill();
      forgets.setBack(image);
      forgets.isDamaged = true;
      cluster.checker.forgot(forgets.id);
      cluster.count('absentWitnesses');
      network.heal();
      cluster.isolate(leader.id);
      forgets.start();
      scheduler.after(4_000 + random.below(3_000), end);
    });
  });
}

/** Selects the leader and two other voters: one that will be behind, and one that will lose its memory. */
function cast(cluster: SimulatedCluster) {
  const leader = cluster.leader();
  const voters = leader?.raft?.status().membership.voters ?? [];
  const [behind, forgets] = [...cluster.nodes.values()].filter(
    (node) => node !== leader && node.phase === 'up' && voters.includes(node.id),
  );
  return { leader, behind, forgets };
}

function whenMet(
  cluster: SimulatedCluster,
  node: SimulatedNode,
  other: SimulatedNode,
  then: () => void,
): void {
  const hasMet = node.phase === 'up' && cluster.network.hasMet(node.id, other.id);
  if (hasMet || cluster.isCalm) then();
  else cluster.scheduler.after(LOOK_MS, () => whenMet(cluster, node, other, then));
}
