import { spanText } from '../../cluster/clock/clock-fault.ts';
import type { Needs } from '../../cluster/needs.ts';
import { askAsExpired, type MemberStatement } from '../../cluster/peers/expired-callers.ts';

/** Clocks drift while machines are off, and a certificate tolerates this difference. */
const CLOCKS_APART_MS = 24 * 3_600_000;

/** What the other members say to a node whose certificate has expired. */
export interface Verdict {
  readonly statements: readonly MemberStatement[];
  /** Why the node must not sign its own certificate now; undefined if it may. */
  readonly obstacle: string | undefined;
  /** Whether a member refuses the node, or most voters have another time. Not even shares help then. */
  readonly isContradicted: boolean;
  readonly isRemoved: boolean;
}

type NodeParts = Needs<'members' | 'participation' | 'peers'>;

/** Raft's list counts, because the records still name the lost voters after a recovery. */
export function votersOf({ members, participation }: NodeParts): readonly number[] {
  return (
    participation.raft?.status().membership.voters ??
    members.all().flatMap(({ kind, node }) => (kind === 'voter' ? [node] : []))
  );
}

/**
 * Asks the other members. The node may go on if none refuses it, and a majority of the voters has its time. It could not
 * serve without them anyway.
 */
export async function askMembers(parts: NodeParts): Promise<Verdict> {
  const { identity, members, peers, clock } = parts;
  const others = members.all().filter(({ node }) => node !== identity.node);
  const responses = await Promise.all(
    others.map(async ({ node, name, peerAddress }) => ({
      name,
      response: await askAsExpired(members.peerAddressOf(node) ?? peerAddress, peers.tls()),
    })),
  );
  return weigh(identity.node, votersOf(parts), responses, clock.machineMs());
}

/** Counts statements by the ids in their certificates, because another member may have taken over an address. */
export function weigh(
  self: number,
  voters: readonly number[],
  responses: readonly { readonly name: string; readonly response: MemberStatement | string }[],
  nowMs: number,
): Verdict {
  const statements = responses.flatMap(({ response }) =>
    typeof response === 'string' ? [] : [response],
  );
  const agrees = ({ wallMs }: MemberStatement) => Math.abs(wallMs - nowMs) <= CLOCKS_APART_MS;
  const idsOf = (holds: (statement: MemberStatement) => boolean) =>
    statements.filter(holds).map(({ node }) => node);
  const reasons = responses.flatMap(({ name, response }) => {
    if (typeof response === 'string') return [`${name}: ${response}`];
    return agrees(response)
      ? []
      : [`${name}: its clock differs by ${spanText(response.wallMs - nowMs)}`];
  });
  const otherVoters = voters.filter((node) => node !== self);
  const isDisputed = isMajority(
    idsOf((statement) => !agrees(statement)),
    otherVoters,
  );
  // The voters that this node knows may have been replaced while it was off. A member's list may be outdated, too, so it
  // overrules nobody.
  const reported = statements
    .filter((statement) => agrees(statement) && !isDisputed)
    .map((statement) => statement.voters ?? [])
    .filter((list) => list.includes(self) || !voters.includes(self));
  const agreeing = [self, ...idsOf(agrees)];
  const isConfirmed = [voters, ...reported].some((list) => isMajority(agreeing, list));
  const refusing = statements.find(({ refusal }) => refusal !== undefined);
  const unconfirmed = `a majority of the voters must confirm the time (${reasons.join('; ')})`;
  const refused = refusing && `node ${refusing.node} refuses this node (${refusing.refusal})`;
  const removing = idsOf(
    ({ refusal, isCertified }) => refusal === 'cluster.removed' && isCertified,
  );
  return {
    statements,
    obstacle: refused ?? (isConfirmed ? undefined : unconfirmed),
    isContradicted: refused !== undefined || (!isConfirmed && isDisputed),
    isRemoved: isMajority(removing, otherVoters),
  };
}

function isMajority(nodes: readonly number[], voters: readonly number[]): boolean {
  return voters.filter((voter) => nodes.includes(voter)).length > voters.length / 2;
}
