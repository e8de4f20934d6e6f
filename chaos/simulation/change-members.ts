import type { MembershipChange, NodeId, RaftNode } from '../../src/raft/index.ts';
import { anyScale, oneOf } from './draws.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';

const NODES_MAX = 7;

/** Asks a node that believes that it leads for one change of members. @returns whether it has asked. */
export function changeMembers(cluster: SimulatedCluster): boolean {
  const raft = cluster.anyLeader()?.raft;
  if (raft === undefined) return false;
  const { voters, learners } = raft.status().membership;
  const change = drawChange(cluster, voters, learners);
  if (change === undefined) return false;
  if (change.kind === 'add-learner' && !cluster.nodes.has(change.node)) {
    cluster.addNode(change.node).start();
  }
  request(cluster, raft, change);
  return true;
}

/** Acts as an impatient operator, who requests changes in bursts, and sometimes one that must be refused. */
export function keepChangingMembers(cluster: SimulatedCluster): void {
  const { random, scheduler, config } = cluster;
  const burst = () => {
    if (cluster.isCalm) return;
    if (random.below(12) === 0) removeAnyNode(cluster);
    else changeMembers(cluster);
    if (random.below(2) === 0) scheduler.after(anyScale(random, 1, 200), burst);
  };
  cluster.every(() => config.changeEveryMs, burst);
}

function removeAnyNode(cluster: SimulatedCluster): void {
  const raft = cluster.anyLeader()?.raft;
  const node = cluster.anyNode()?.id;
  if (raft !== undefined && node !== undefined) request(cluster, raft, { kind: 'remove', node });
}

function request(cluster: SimulatedCluster, raft: RaftNode, change: MembershipChange): void {
  const { lastIndex } = raft.status();
  const response = raft.changeMembership(change);
  const status = raft.status();
  response.then(
    () => cluster.guard(() => cluster.checker.changed(change, status.lastIndex, status.term)),
    () => {
      // The change was refused, or lost with the leader.
    },
  );
  if (status.lastIndex === lastIndex) return;
  cluster.tell(
    `node ${status.node} appends entry ${status.lastIndex}: ${change.kind} ${change.node}`,
  );
  cluster.guard(() => cluster.membershipChecker.accepted(status));
  cluster.onChangeOfMembers(status.node, change.node);
}

function drawChange(
  { random, config, nodes }: SimulatedCluster,
  voters: readonly NodeId[],
  learners: readonly NodeId[],
): MembershipChange | undefined {
  const learner = oneOf(random, learners);
  if (learner !== undefined && random.below(3) > 0) {
    return { kind: random.below(5) === 0 ? 'remove' : 'promote', node: learner };
  }
  // If one of two voters loses its log, no majority knows everything, and no protocol could help.
  const votersMin = config.losesDisks ? 3 : 1;
  const voter = oneOf(random, voters);
  if (voter !== undefined && voters.length > votersMin && random.below(2) === 0) {
    return { kind: 'demote', node: voter };
  }
  // A node whose addition was lost is tried again.
  const newest = Math.max(...nodes.keys()) as NodeId;
  const isWaiting = nodes.get(newest)?.raft?.status().membership.voters.length === 0;
  if (!isWaiting && [...nodes.values()].filter((it) => !it.isRemoved).length >= NODES_MAX) {
    return undefined;
  }
  const node = isWaiting ? newest : ((newest + 1) as NodeId);
  return { kind: 'add-learner', node, context: new Uint8Array() };
}
