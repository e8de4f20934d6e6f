import type { LogIndex, Term } from '../../src/raft/index.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';

/**
 * Forges a message in which a member claims to lead a term that has another leader, or to have more entries than its
 * leader.
 */
export function breakRule(cluster: SimulatedCluster): void {
  const { random, network } = cluster;
  const leader = cluster.leader();
  const liar = cluster.anyNode();
  const status = leader?.raft?.status();
  if (leader === undefined || status === undefined || liar === undefined || liar === leader) return;
  const forged = { from: liar.id, to: leader.id, term: status.term };
  const none = { hintIndex: 0 as LogIndex, hintTerm: 0 as Term };
  const index = (status.lastIndex + 1_000) as LogIndex;
  cluster.count('brokenRules');
  if (random.below(2) === 0) {
    network.forge({ kind: 'append-response', ...forged, index, reject: false, ...none });
  } else network.forge({ kind: 'heartbeat', ...forged, commit: 0 as LogIndex, context: 0 });
}
