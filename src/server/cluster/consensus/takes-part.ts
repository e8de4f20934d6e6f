import { equalBytes } from '../../../lib/index.ts';
import type { ProvenSource } from '../../../replication/index.ts';
import type { KeyProof } from '../peers/key-proof.ts';
import { hasRight } from '../peers/peer-rights.ts';
import type { Member } from '../records/member.ts';

/**
 * The kind of a node that makes contact. A node that was admitted a moment ago may lead already, and this node may
 * learn of it only by following it. Until then the certificate decides.
 *
 * @param member its record in the committed state here; undefined if there is none yet
 * @param role in its certificate. It is undefined in one of an earlier version, which counts as a voter's.
 */
function kindOf(
  member: Pick<Member, 'kind'> | undefined,
  role: string | undefined,
): Pick<Member, 'kind'> {
  // A read replica that was promoted has a new certificate as a voter. It may lead before this node learns of that.
  if (role === 'voter') return { kind: 'voter' };
  return member ?? { kind: role === undefined ? 'voter' : 'replica' };
}

/** Whether a node may take part in Raft with this one. */
export function takesPart(
  member: Pick<Member, 'kind'> | undefined,
  role: string | undefined,
): boolean {
  return hasRight(kindOf(member, role), 'raft');
}

/**
 * Whether a read replica accepts the log from this source. Members of the Raft group write the log, so they may. With
 * no more than its disk, another replica could invent entries, or hide that a token was revoked. So a replica must
 * prove that it is unsealed.
 *
 * A replica that is sealed itself cannot check that proof, but serves nobody. The entries that it gets meanwhile are
 * compared with the next source.
 */
export function mayFeed(
  { node, role, challenge, keyProof }: ProvenSource,
  member: Pick<Member, 'kind'> | undefined,
  own: { readonly node: number; readonly keys: Pick<KeyProof, 'of'> },
): boolean {
  const wanted = own.keys.of({ as: 'asked', node, to: own.node, challenge })();
  const hasKeys = wanted === undefined || equalBytes(wanted, keyProof);
  return hasRight(kindOf(member, role), 'feed-others', hasKeys);
}
