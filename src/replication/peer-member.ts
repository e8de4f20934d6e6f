import { StrongroomError } from '../lib/index.ts';
import type { NodeId } from '../raft/index.ts';

/**
 * Rejects a node that is not a member. It is repeated while a stream lasts, because a removed node still has its
 * certificate.
 * @throws StrongroomError `cluster.unknown-member`
 */
export function requireMember(
  node: NodeId,
  isMember: ((node: NodeId) => boolean) | undefined,
): void {
  if (isMember === undefined || isMember(node)) return;
  throw new StrongroomError(
    'cluster.unknown-member',
    `Cannot serve node ${node}: it is not a member of the cluster, or not known here yet`,
  );
}
