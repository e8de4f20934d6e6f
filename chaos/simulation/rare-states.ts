import type { NodeId, RaftStatus } from '../../src/raft/index.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';

type Nodes = readonly RaftStatus[];

/** The running nodes at one moment, in the groups that the states are made of. */
export function groupsOf({ nodes: all, checker, network }: SimulatedCluster) {
  const nodes = [...all.values()].flatMap(({ raft }) => raft?.status() ?? []);
  const inRole = (role: RaftStatus['role']) => nodes.filter((node) => node.role === role);
  const [leader, ...replaced] = inRole('leader').sort((a, b) => b.term - a.term);
  const voters = leader?.membership.voters ?? nodes[0]?.membership.voters ?? [];
  const latest = checker.latestLeader;
  const isBehind = ({ term }: RaftStatus) => term < (latest?.term ?? 0);
  const isCutOff = ({ node }: RaftStatus) =>
    latest !== undefined && network.isCut(latest.node, node) && network.isCut(node, latest.node);
  const stale = inRole('leader').filter((it) => isBehind(it) && it.commit < checker.ackedUpTo);
  const recovering = inRole('recovering').filter(({ node }) => voters.includes(node));
  const withOtherVoters = nodes.filter(
    ({ node, membership }) =>
      voters.includes(node) &&
      (membership.voters.length !== voters.length || differing(voters, membership.voters) > 0),
  );
  return {
    leader,
    replaced,
    stale,
    staleCutOff: stale.filter(isCutOff),
    othersCutOff: nodes.filter(
      (it) => voters.includes(it.node) && it.role !== 'leader' && isCutOff(it),
    ),
    recovering,
    recoveringBehind: recovering.filter((it) => isCutOff(it) && isBehind(it)),
    candidates: inRole('candidate'),
    withOtherVoters,
    changing: inRole('leader').filter(({ settled }) => !settled),
    learners: nodes.filter(({ node }) => leader?.membership.learners.includes(node)),
    twoChangesBehind: withOtherVoters.filter(
      ({ membership }) =>
        membership.voters.length > 0 &&
        differing(voters, membership.voters) + differing(membership.voters, voters) > 1,
    ),
    divergent: nodes.filter(({ lastIndex, lastTerm }) => checker.isReplaced(lastIndex, lastTerm)),
    inSnapshot: nodes.filter(({ node }) =>
      leader?.peers.some((peer) => peer.node === node && peer.state === 'snapshot'),
    ),
  };
}

/** How many of `nodes` are not among `others`. */
function differing(nodes: readonly NodeId[], others: readonly NodeId[]): number {
  return nodes.filter((node) => !others.includes(node)).length;
}

type Groups = ReturnType<typeof groupsOf>;

/** The nodes of all groups, if none of the groups is empty. */
const together = (...groups: readonly Nodes[]): Nodes =>
  groups.every((group) => group.length > 0) ? groups.flat() : [];

/**
 * States in which bugs of consensus hide. Each returns the nodes that it involves, or none if it does not hold. A leader
 * is stale if it lacks an acknowledged write. A node is cut off if its link to the latest leader is cut.
 */
const GENERAL_STATES = {
  'a node campaigns': ({ candidates }) => candidates,
  'a new leader': ({ leader }) => (leader === undefined ? [] : [leader]),
  'two leaders': ({ replaced }) => replaced,
  'a voter recovers': ({ recovering }) => recovering,
  'a node campaigns while a voter recovers': (it) => together(it.candidates, it.recovering),
  'two leaders while a voter recovers': (it) => together(it.replaced, it.recovering),
  'a leader is stale': ({ stale }) => stale,
  'a stale leader is cut off': ({ staleCutOff }) => staleCutOff,
  'a stale leader and a voter are cut off': (it) => together(it.staleCutOff, it.othersCutOff),
  'a stale leader and a recovering voter are cut off': (it) =>
    together(it.staleCutOff, it.recoveringBehind),
  'a recovering voter follows a stale leader': ({ stale, recovering }) =>
    together(
      stale,
      recovering.filter(({ leader }) => stale.some(({ node }) => node === leader)),
    ),
  'nodes count different voters': ({ withOtherVoters }) => withOtherVoters,
  'a node campaigns while voters differ': (it) => together(it.candidates, it.withOtherVoters),
  'a voter recovers while voters differ': (it) => together(it.recovering, it.withOtherVoters),
  'two leaders count different voters': ({ replaced, withOtherVoters }) =>
    replaced.filter((node) => withOtherVoters.includes(node)),
  'a log ends with replaced entries': ({ divergent }) => divergent,
  'a recovering voter has replaced entries': ({ divergent, recovering }) =>
    recovering.filter((node) => divergent.includes(node)),
  'a snapshot is on its way': ({ inSnapshot }) => inSnapshot,
  'a recovering voter gets a snapshot': ({ inSnapshot, recovering }) =>
    recovering.filter((node) => inSnapshot.includes(node)),
} as const satisfies Record<string, (groups: Groups) => Nodes>;

/** States around a change of members. They need a run with many changes. */
const CHANGE_STATES = {
  'a leader has not settled its members': ({ changing }) => changing,
  'a voter is two changes behind': ({ twoChangesBehind }) => twoChangesBehind,
  'a recovering voter is two changes behind': ({ twoChangesBehind, recovering }) =>
    recovering.filter((node) => twoChangesBehind.includes(node)),
  'a learner gets a snapshot': ({ inSnapshot, learners }) =>
    learners.filter((node) => inSnapshot.includes(node)),
  'a snapshot brings other voters': ({ inSnapshot, withOtherVoters }) =>
    withOtherVoters.filter((node) => inSnapshot.includes(node)),
} as const satisfies Record<string, (groups: Groups) => Nodes>;

export const RARE_STATES = { ...GENERAL_STATES, ...CHANGE_STATES };

export type StateName = keyof typeof RARE_STATES;

export const GENERAL_STATE_NAMES = Object.keys(GENERAL_STATES) as readonly StateName[];

export const STATE_NAMES = Object.keys(RARE_STATES) as readonly StateName[];
