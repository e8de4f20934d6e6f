import { LAST_COPY_ADVICE } from '../../../raft/index.ts';
import type { NodeReport } from '../peers/peer-request.ts';
import type { Member } from '../records/member.ts';

/** A node whose state may be older than this does not count as following. */
export const FOLLOWING_MS = 3_000;
export const LEADER_IS_ALIVE =
  'a leader still confirms the state of a reachable node, so the voters are only cut off from here: repair the network';

/** The cluster as this node knows it. */
export interface KnownCluster {
  readonly voters: readonly number[];
  /** The first revision after the last recovery; 0 if there was none. */
  readonly firstRevision: number;
  /** Whether this node's state comes from a salvage. */
  readonly isSalvaged?: boolean;
}

/** One node, with what is known about it if it answers. */
export interface Surveyed {
  readonly node: number;
  readonly name: string;
  readonly region: string;
  /** The intended role: voter, learner or replica. */
  readonly kind: string;
  readonly apiAddress: string;
  readonly answers: boolean;
  /** The end of the node's log; 0 if unknown. A later term, or a later index in the same term, means more data. */
  readonly logTerm: number;
  readonly logIndex: number;
  /** When the node last certainly had everything that was acknowledged; 0 if unknown. */
  readonly completeAtMs: number;
  /** Whether the node has the state of the last recovery, and a leader has just confirmed it. */
  readonly follows: boolean;
  readonly sealed: boolean;
}

/** The nodes that are left of a cluster, and whether they can continue without the others. */
export interface Survey {
  /** Every voter, and this node if there is no leader. If no voter answers, also the other nodes that do. */
  readonly nodes: readonly Surveyed[];
  /** The members that are not in `nodes`. */
  readonly others: readonly Surveyed[];
  /** The leader's id; 0 while there is none. */
  readonly leader: number;
  /** Why this node must not write off the nodes that do not answer; undefined if it may. */
  readonly refusal: string | undefined;
}

export function survey(
  self: number,
  cluster: KnownCluster,
  members: readonly Member[],
  reports: ReadonlyMap<number, NodeReport | undefined>,
): Survey {
  const known = new Map(members.map((member) => [member.node, member]));
  const inspect = (node: number) => surveyed(node, known.get(node), reports.get(node), cluster);
  const voters = cluster.voters.map(inspect);
  const left = voters.filter(({ answers }) => answers);
  const rest = members
    .filter(({ node }) => !cluster.voters.includes(node))
    .map(({ node }) => inspect(node));
  const others = rest.filter(({ answers }) => answers);
  const leader = [...reports.values()].find((report) => report?.role === 'leader')?.node ?? 0;
  const refusal =
    cluster.isSalvaged === true
      ? whyNotSalvaged(self, [...left, ...others])
      : leader === 0
        ? whyNot(self, left, voters.length, others, reports)
        : `node ${leader} is the leader: remove the others with strongroom operator members remove`;
  const nodes =
    left.length === 0
      ? [...voters, ...others]
      : [...voters, ...others.filter(({ node }) => node === self && leader === 0)];
  return { nodes, others: rest.filter((one) => !nodes.includes(one)), leader, refusal };
}

function surveyed(
  node: number,
  member: Member | undefined,
  report: NodeReport | undefined,
  { firstRevision }: KnownCluster,
): Surveyed {
  const isFresh =
    report !== undefined &&
    (report.details.completeAtMs ?? 0) !== 0 &&
    report.lagMs <= FOLLOWING_MS;
  return {
    node,
    name: member?.name ?? String(node),
    region: member?.region ?? '',
    kind: member?.kind ?? '',
    apiAddress: member?.apiAddress ?? '',
    answers: report !== undefined,
    logTerm: report?.details.logTerm ?? 0,
    // A read replica has no log, and everything that it has is committed.
    logIndex: Math.max(report?.details.logIndex ?? 0, report?.applied ?? 0),
    completeAtMs: report?.details.recordedCompleteAtMs ?? report?.details.completeAtMs ?? 0,
    follows: isFresh && report.applied >= firstRevision,
    sealed: report !== undefined && report.seal.state !== 'unsealed',
  };
}

function whyNot(
  self: number,
  left: readonly Surveyed[],
  voters: number,
  others: readonly Surveyed[],
  reports: ReadonlyMap<number, NodeReport | undefined>,
): string | undefined {
  // A voter that lost its disk votes again only after all others have responded.
  const voting = left.filter(
    ({ node }) => left.length === voters || reports.get(node)?.role !== 'recovering',
  );
  if (voting.length > voters / 2) {
    return `${left.length} of ${voters} voters are reachable, which is a majority: they elect a leader by themselves`;
  }
  const survivors = [...left, ...others];
  const own = survivors.find(({ node }) => node === self);
  // A node without a vote continues only if it has the last copy of a write, because a recovery replaces all other states.
  if (own === undefined || !(left.includes(own) || left.every((voter) => knowsMore(own, voter)))) {
    return `it has no vote, and voters are left: run this on ${left.map(named).join(' or ')}`;
  }
  const forgetful = left.find(({ node }) => reports.get(node)?.role === 'recovering');
  if (forgetful === own || voters === 0) {
    return `its own disk was lost or damaged, and it does not know what it lacks. ${LAST_COPY_ADVICE}`;
  }
  if (forgetful !== undefined) {
    return `${named(forgetful)} has lost its disk and cannot vote: stop it, and it counts as lost`;
  }
  const rebuilding = left.find(({ node }) => reports.get(node)?.role === 'rebuilding');
  if (rebuilding !== undefined) {
    return `${named(rebuilding)} is rebuilding its state, and its log may have more data: wait for it, or stop it, and it counts as lost`;
  }
  const ahead = survivors.find((candidate) => knowsMore(candidate, own));
  if (ahead !== undefined) return `${named(ahead)} has more data: run this there`;
  return survivors.some(({ follows }) => follows) ? LEADER_IS_ALIVE : undefined;
}

/** A recovery replaces all other states, and a salvaged one must not replace one that is intact. */
function whyNotSalvaged(self: number, reachable: readonly Surveyed[]): string | undefined {
  const other = reachable.find(({ node }) => node !== self);
  return (
    other &&
    `its state was salvaged, and ${named(other)} may have an intact one: stop this node, and continue there. If that one is damaged, too, stop it instead`
  );
}

const named = ({ node, name, apiAddress }: Surveyed) => `node ${node} (${name}, ${apiAddress})`;

/** Compares logs (Raft 5.4.1). A term of 0 is unknown. */
function knowsMore(one: Surveyed, other: Surveyed): boolean {
  if (one.logTerm === other.logTerm || one.logTerm === 0 || other.logTerm === 0) {
    return one.logIndex > other.logIndex;
  }
  return one.logTerm > other.logTerm;
}
