import { isFit, whyUnfit } from '../../cluster/leadership/fitness.ts';
import type { LastContact } from '../../cluster/peers/last-contacts.ts';
import type { NodeReport } from '../../cluster/peers/peer-request.ts';
import type { Member } from '../../cluster/records/member.ts';

type DescribedMember = ReturnType<typeof describeMember>;

/** A region serves what its best node does. It serves nothing only if every node has reported that. */
const BEST_FIRST = ['all', 'allowed-mounts', 'unknown'];

/** @param contact the member's last report, which is used if it does not respond now. */
export function describeMember(
  member: Member,
  report: NodeReport | undefined,
  commit: number,
  contact?: LastContact,
) {
  const { node, name, region, kind, apiAddress, peerAddress, metricsAddress } = member;
  const last = report === undefined ? contact : { report, agoMs: 0 };
  const { stateAgeMs, checkedAtMs, levelDbFault } = report?.details ?? {};
  return {
    node,
    name,
    region,
    kind,
    role: report?.role ?? 'unreachable',
    apiAddress,
    peerAddress,
    metricsAddress,
    applied: report?.applied ?? 0,
    commit: report?.commit ?? 0,
    term: report?.term ?? 0,
    // A node that does not answer gets the full lag, because nothing is known about it.
    lagEntries: Math.max(0, commit - (report?.applied ?? 0)),
    lagMs: report?.lagMs ?? 0,
    sealState: report?.seal.state ?? 'unknown',
    healthy: report !== undefined && isFit(report),
    reason: report === undefined ? 'it is unreachable' : whyUnfit(report),
    version: report?.version ?? member.version,
    certificateEndsMs: report?.details.certificateEndsMs ?? 0,
    source: last?.report.details.source ?? 0,
    ...(stateAgeMs === undefined ? {} : { stateAgeMs }),
    ...(checkedAtMs === undefined ? {} : { checkedAtMs }),
    ...(levelDbFault === undefined ? {} : { levelDbFault }),
    outage: report?.details.inOutage === true,
    serves: report?.details.serves ?? 'unknown',
    outageLeftMs: Math.max(0, (last?.report.details.outageLeftMs ?? 0) - (last?.agoMs ?? 0)),
    ...(last === undefined ? {} : { lastContactMs: last.agoMs }),
  };
}

/** The regions in the order of their first members. */
export function describeRegions(
  members: readonly DescribedMember[],
  reports: ReadonlyMap<number, NodeReport | undefined>,
) {
  const tokensOf = ({ node }: DescribedMember) =>
    Object.keys(reports.get(node)?.details.pinAttempts ?? {});
  return [...new Set(members.map(({ region }) => region))].map((name) => {
    const local = members.filter(({ region }) => region === name);
    const serves = BEST_FIRST.find((level) => local.some((one) => one.serves === level));
    const best = local.filter((member) => member.serves === serves);
    const tokens = new Set(local.filter(({ kind }) => kind !== 'voter').flatMap(tokensOf));
    // A leader has to reach the tokens of all regions. So voters share one only if they have no other.
    const sharing = members
      .filter((one) => one.region !== name && tokensOf(one).some((id) => tokens.has(id)))
      .filter((one) => one.kind !== 'voter' || tokensOf(one).every((id) => tokens.has(id)));
    return {
      name,
      serves: serves ?? 'nothing',
      outageLeftMs: Math.max(0, ...best.map(({ outageLeftMs }) => outageLeftMs)),
      tree: treeOf(local),
      sharesHsmWith: [...new Set(sharing.map(({ region }) => region))],
    };
  });
}

/** Lists each member after its source. */
function treeOf(members: readonly DescribedMember[]) {
  const depths = new Map<number, number>();
  const visit = (node: number, depth: number): void => {
    if (depths.has(node)) return;
    depths.set(node, depth);
    for (const member of members) if (member.source === node) visit(member.node, depth + 1);
  };
  const roots = members.filter(({ source }) => !members.some(({ node }) => node === source));
  // Reports from different times can form a cycle, which has no root.
  for (const { node } of [...roots, ...members]) visit(node, 0);
  return [...depths].map(([node, depth]) => ({ node, depth }));
}
