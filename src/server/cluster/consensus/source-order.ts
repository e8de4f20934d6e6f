import type { Member } from '../records/member.ts';

type SourceCandidate = Pick<Member, 'node' | 'region' | 'kind' | 'peerAddress'>;

/**
 * The nodes that a read replica may follow, the best first: those in its configuration, the other replicas of its
 * region from the lowest id on, the voters of its region, all other voters. So only the replica with the lowest id in a
 * region reads from a voter, and the others read from it.
 *
 * A replica follows only voters and replicas with lower ids, whatever is configured. Ids are never used again, so there
 * can be no cycle, even if the nodes know different members.
 */
export function sourceOrder(
  self: Pick<SourceCandidate, 'node' | 'region'>,
  members: readonly SourceCandidate[],
  upstreams: readonly string[],
  preferredRegion?: string,
): readonly SourceCandidate[] {
  const mayFeed = members.filter(
    ({ node, kind }) => node !== self.node && (kind !== 'replica' || node < self.node),
  );
  const rank = (member: SourceCandidate) => {
    const named = upstreams.indexOf(member.peerAddress);
    if (named >= 0) return named - upstreams.length;
    if (member.region !== self.region) return member.kind === 'replica' ? 3 : 2;
    return member.kind === 'replica' ? 0 : 1;
  };
  const voters = mayFeed.filter(({ kind }) => kind !== 'replica').length;
  // The first replicas of many regions spread over the voters, so that they do not all read from the same one.
  const offset = ({ node, kind }: SourceCandidate) =>
    kind === 'replica' ? node : (node + self.node) % Math.max(1, voters);
  // The leader is most likely in the preferred region, or else where most voters are. A read through a voter in a third
  // region takes two round trips.
  const isPreferred = ({ region }: SourceCandidate) => Number(region === preferredRegion);
  const votersBeside = ({ region }: SourceCandidate) =>
    mayFeed.filter((member) => member.kind === 'voter' && member.region === region).length;
  return mayFeed
    .filter((member) => rank(member) < 3)
    .sort(
      (a, b) =>
        rank(a) - rank(b) ||
        isPreferred(b) - isPreferred(a) ||
        votersBeside(b) - votersBeside(a) ||
        offset(a) - offset(b) ||
        a.node - b.node,
    );
}
