import { StrongroomError } from '../../../lib/index.ts';
import type { Member } from '../records/member.ts';
import type { PeerRequest } from './peer-request.ts';

/** Everything that one node may request from another, receive from it, or report to it. */
export type PeerAccess =
  | PeerRequest['kind']
  | 'raft'
  | 'feed'
  | 'feed-others'
  | 'client-request'
  | 'client-facts'
  | 'client-token'
  | 'api-address';

/**
 * `by-certificate`: the certificate is enough, so a stolen disk is enough, too, because the key lies there. `unsealed`:
 * the node must prove that it is unsealed (see `KeyProof`). Such a node can read all that is stored, so it gains
 * nothing more if others trust its reports.
 */
type Right = Readonly<Record<Member['kind'], 'by-certificate' | 'unsealed' | 'never'>>;

const rightOf = (inRaft: Right['voter'], replica: Right['replica']): Right => ({
  voter: inRaft,
  learner: inRaft,
  replica,
});
const always = rightOf('by-certificate', 'by-certificate');
const unsealed = rightOf('unsealed', 'unsealed');

/**
 * The rights of members at other nodes. A stolen disk holds the key of one member, so each has only the rights that its
 * role needs, and can write only about itself. `docs/guides/operations/members.md` describes this for operators.
 */
export const peerRights: Readonly<Record<PeerAccess, Right>> = {
  /** The right to vote, lead and write the log. */
  raft: rightOf('by-certificate', 'never'),
  /** The right to receive the committed log, as ciphertext. */
  feed: always,
  /** The right to send read replicas the committed log, and how fresh it is. */
  'feed-others': rightOf('by-certificate', 'unsealed'),
  /** The right to do what a client's own token allows, as on any API. */
  'client-request': always,
  /** The right to vouch for a client's address and certificate, and for the wrapping of its response. */
  'client-facts': unsealed,
  /** The right to receive a client's token, if its request goes to several nodes or to one that need not lead. */
  'client-token': unsealed,
  report: always,
  /** The right to make a node sync its state, as its leader. */
  confirm: rightOf('by-certificate', 'never'),
  /** The right to make a node compute digests of its state, as its leader. */
  digests: rightOf('by-certificate', 'never'),
  /** The right to make a node scrub its files, as its leader. A sealed node could not check a proof of the keys. */
  scrub: rightOf('by-certificate', 'never'),
  /** The right to make a node check its state, as its leader. */
  verify: rightOf('by-certificate', 'never'),
  /** The right to learn the revisions of records, which the log has anyway. */
  witness: rightOf('by-certificate', 'never'),
  /** The right to submit heads of the member's own audit chains. */
  'audit-head': always,
  /** The right to report the member's own observations, for which it must be able to read the state. */
  'rule-uses': unsealed,
  deliveries: unsealed,
  logins: unsealed,
  /** The right to have traces stored. A member knows only the ids of requests that it has forwarded. */
  'keep-traces': unsealed,
  /** The right to learn whether a node's HSM opens an envelope. */
  'try-envelope': rightOf('unsealed', 'never'),
  alive: always,
  'show-keys': always,
  authority: always,
  /** The right to renew the member's own certificate, for its own key. */
  'renew-certificate': always,
  /** The right to get more hosts in the member's own certificate. The request must prove the join key. */
  'allow-hosts': always,
  /** The right to announce the member's peer address and version. */
  advertise: always,
  /** The right to change the address to which clients are sent with their tokens. */
  'api-address': unsealed,
  'here-i-am': always,
  /** The right to make backups, which are sealed under the root key, and to report their results. */
  'backup-begin': unsealed,
  'backup-beat': unsealed,
  'backup-end': unsealed,
  /** The right to write the records that the member needs to unseal itself: see `allowedOfMember`. */
  'seal-records': always,
};

/** Whether this member has the right. A node without a member record has none. */
export function hasRight(
  member: Pick<Member, 'kind'> | undefined,
  access: PeerAccess,
  hasKeys = false,
): boolean {
  const right = member === undefined ? 'never' : peerRights[access][member.kind];
  return right === 'by-certificate' || (right === 'unsealed' && hasKeys);
}

/** @throws StrongroomError `auth.permission-denied`; `seal.sealed` if it has the right once it is unsealed. */
export function requireRight(
  member: Pick<Member, 'kind' | 'node'> | undefined,
  access: PeerAccess,
  hasKeys: boolean,
): void {
  if (hasRight(member, access, hasKeys)) return;
  const refused = `Cannot serve "${access}" for another node`;
  if (hasRight(member, access, true)) {
    throw new StrongroomError('seal.sealed', `${refused}: it did not prove that it is unsealed`);
  }
  const who = member === undefined ? 'a node that is not a member' : `a ${member.kind}`;
  throw new StrongroomError('auth.permission-denied', `${refused}: ${who} may not request it`);
}
