import { spanText } from '../../cluster/clock/clock-fault.ts';
import type { Needs } from '../../cluster/needs.ts';
import { askAsExpired, type Witness } from '../../cluster/peers/expired-callers.ts';

/** Clocks drift while machines are off, and a certificate tolerates this difference. */
const CLOCKS_APART_MS = 24 * 3_600_000;

/** What the other members say to a node whose certificate has expired. */
export interface Testimony {
  readonly witnesses: readonly Witness[];
  /** Why the node must not sign its own certificate now; undefined if it may. */
  readonly obstacle: string | undefined;
  readonly isRemoved: boolean;
}

/**
 * Asks the other members. The node may go on if none refuses it, and a majority of the voters has its time. It could not
 * serve without them anyway.
 */
export async function askWitnesses(
  parts: Needs<'members' | 'participation' | 'peers'>,
): Promise<Testimony> {
  const { identity, members, participation, peers, clock } = parts;
  // Raft's list counts, because the records still name the lost voters after a recovery.
  const voters: readonly number[] =
    participation.raft?.status().membership.voters ??
    members.all().flatMap(({ kind, node }) => (kind === 'voter' ? [node] : []));
  const others = members.all().filter(({ node }) => node !== identity.node);
  const responses = await Promise.all(
    others.map(async ({ node, name, peerAddress }) => ({
      name,
      isVoter: voters.includes(node),
      response: await askAsExpired(members.peerAddressOf(node) ?? peerAddress, peers.tls()),
    })),
  );
  const witnesses: Witness[] = [];
  const reasons: string[] = [];
  // The certificates' ids count, because another member may have taken over a voter's address.
  const agreeing = new Set(voters.includes(identity.node) ? [identity.node] : []);
  const removing = new Set<number>();
  for (const { name, isVoter, response } of responses) {
    if (typeof response !== 'string') witnesses.push(response);
    if (!isVoter) continue;
    if (typeof response === 'string') {
      reasons.push(`${name}: ${response}`);
      continue;
    }
    const apartMs = response.wallMs - clock.machineMs();
    if (Math.abs(apartMs) <= CLOCKS_APART_MS) agreeing.add(response.node);
    else reasons.push(`${name}: its clock differs by ${spanText(apartMs)}`);
    if (response.refusal === 'cluster.removed' && response.isCertified) removing.add(response.node);
  }
  const refusing = witnesses.find(({ refusal }) => refusal !== undefined);
  const lacksMajority = agreeing.size <= voters.length / 2;
  const obstacle = refusing
    ? `node ${refusing.node} refuses this node (${refusing.refusal})`
    : lacksMajority
      ? `a majority of the voters must confirm the time (${reasons.join('; ')})`
      : undefined;
  const otherVoters = voters.filter((node) => node !== identity.node);
  return { witnesses, obstacle, isRemoved: removing.size > otherVoters.length / 2 };
}
