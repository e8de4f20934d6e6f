import type { MembershipChange, NodeId } from '../../src/raft/index.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';

const NODES_MAX = 7;

/** Splits the cluster into two parts, and blocks one direction or both. */
export function partition(cluster: SimulatedCluster): void {
  const { random, network } = cluster;
  const ids = [...cluster.nodes.keys()];
  const isOneWay = random.below(3) === 0;
  const side = new Set(ids.filter(() => random.below(2) === 0));
  for (const from of ids) {
    for (const to of ids) {
      if (side.has(from) === side.has(to)) continue;
      if (!isOneWay || side.has(from)) network.cut(from, to);
    }
  }
  cluster.count('partitions');
  cluster.scheduler.after(200 + random.below(3_000), () => network.heal());
}

export function pause(cluster: SimulatedCluster): void {
  cluster.anyNode()?.pause(100 + cluster.random.below(3_000));
  cluster.count('pauses');
}

export function fillDisk(cluster: SimulatedCluster): void {
  const node = cluster.anyNode();
  if (node === undefined) return;
  cluster.fillDisk(node.id, 500 + cluster.random.below(4_000));
  cluster.count('fullDisks');
}

export function loseConnections(cluster: SimulatedCluster): void {
  cluster.network.connections.loseAll();
  cluster.count('lostConnections');
}

export function transfer(cluster: SimulatedCluster): void {
  const raft = cluster.leader()?.raft;
  if (raft === undefined) return;
  cluster.count('transfers');
  raft.transferLeadership().catch(() => {
    // The transfer was refused or timed out. The next leader is elected as usual.
  });
}

export function changeMembership(cluster: SimulatedCluster): void {
  const raft = cluster.leader()?.raft;
  if (raft === undefined) return;
  const { voters, learners } = raft.status().membership;
  const change = drawChange(cluster, voters, learners);
  if (change === undefined) return;
  cluster.count('membershipChanges');
  if (change.kind === 'add-learner' && !cluster.nodes.has(change.node)) {
    cluster.addNode(change.node).start();
  }
  raft.changeMembership(change).catch(() => {
    // The change was refused, or lost with the leader. A later one will succeed.
  });
}

function drawChange(
  { random, config, nodes }: SimulatedCluster,
  voters: readonly NodeId[],
  learners: readonly NodeId[],
): MembershipChange | undefined {
  const one = (ids: readonly NodeId[]) => ids[random.below(Math.max(1, ids.length))];
  const learner = one(learners);
  if (learner !== undefined && random.below(2) === 0) {
    return { kind: 'promote', node: learner };
  }
  // If disks may be damaged, the cluster only grows. With just two voters, of which one has lost its log, no majority
  // would know everything, and no protocol could help.
  const { damagePercent, amnesiaEveryMs } = config;
  const kind = random.below(damagePercent + amnesiaEveryMs > 0 ? 2 : 4);
  if (kind <= 1) {
    if (voters.length + learners.length >= NODES_MAX) return undefined;
    const node = (Math.max(...nodes.keys()) + 1) as NodeId;
    return { kind: 'add-learner', node, context: new Uint8Array() };
  }
  const voter = one(voters);
  if (kind === 3 && learner !== undefined) return { kind: 'remove', node: learner };
  const votersMin = config.forgetEveryMs > 0 ? 3 : 1;
  if (voter === undefined || voters.length <= votersMin) return undefined;
  return { kind: 'demote', node: voter };
}
