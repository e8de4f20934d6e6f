import { all, type FaultEvidence, finding, namesOf, type Observed, steadily } from './evidence.ts';
import { back, down } from './nodes.ts';
import { callAtLeader } from './readings.ts';

/** Longer than the start of a node, which is the gap between two members of a churn. */
const CHURN_GAP_MS = 15_000;

export const membersReplaced: FaultEvidence = {
  async watch({ cluster, nodes }) {
    const previous = (await membersOf(cluster)).map(({ node }) => node);
    const joined = (name: string) => async () => {
      const { node } = await memberNamed(cluster, name);
      return finding(
        !previous.includes(node),
        `${name} joined as the new member ${node}`,
        `${name} was still member ${node}`,
      );
    };
    return { during: all(nodes.map(joined)), after: back(cluster, nodes) };
  },
};

export const membersWrittenOff: FaultEvidence = {
  watch({ cluster, nodes }) {
    const hasNoVote = (name: string) => async () =>
      finding(
        !(await votersOf(cluster)).includes(name),
        `${name} was no longer a voter`,
        `${name} was still a voter`,
      );
    return {
      during: all(nodes.flatMap((node) => [down(cluster, node), hasNoVote(node)])),
      after: back(cluster, nodes),
    };
  },
};

export const extraMember: FaultEvidence = {
  from: 'start',
  watch({ cluster }) {
    const hasExtra = (wanted: boolean) => async () => {
      const extra = (await membersOf(cluster)).find(({ name }) => !namesOf(cluster).includes(name));
      const what = `${extra?.name ?? 'no additional node'} was a member`;
      return { seen: (extra !== undefined) === wanted, what };
    };
    return { during: hasExtra(true), after: steadily(cluster, CHURN_GAP_MS, hasExtra(false)) };
  },
};

export const votesLost: FaultEvidence = {
  watch({ cluster, nodes }) {
    const vote = (wanted: boolean) =>
      nodes.map((name) => async () => {
        const { kind, role } = await memberNamed(cluster, name);
        // The kind is only the intention, so a promotion must also show in the role.
        const seen = wanted
          ? kind === 'voter' && ['leader', 'follower'].includes(role)
          : kind !== 'voter';
        return { seen, what: `${name} was listed as a ${kind} in the role "${role}"` };
      });
    return { during: all(vote(false)), after: all(vote(true)) };
  },
};

export const regionLeads: FaultEvidence<{ readonly region: string }> = {
  async watch({ cluster, parameters }) {
    const leads = async () => {
      const leader = (await membersOf(cluster)).find(({ role }) => role === 'leader');
      if (leader === undefined) throw new Error('there was no leader');
      const what = `the leader was in ${leader.region}`;
      return { seen: leader.region === parameters.region, what };
    };
    const previous = (await votersOf(cluster)).join(', ');
    const sameVoters = (wanted: boolean) => async () => {
      const voters = (await votersOf(cluster)).join(', ');
      return { seen: (voters === previous) === wanted, what: `the voters were ${voters}` };
    };
    return {
      during: all([leads, sameVoters(false)]),
      after: all([sameVoters(true), back(cluster)]),
    };
  },
};

async function membersOf(cluster: Observed) {
  const call = await callAtLeader(cluster);
  return (await call('cluster.status', {})).members;
}

async function votersOf(cluster: Observed): Promise<readonly string[]> {
  return (await membersOf(cluster)).filter(({ kind }) => kind === 'voter').map(({ name }) => name);
}

async function memberNamed(cluster: Observed, name: string) {
  const member = (await membersOf(cluster)).find((one) => one.name === name);
  if (member === undefined) throw new Error(`${name} was not a member`);
  return member;
}
