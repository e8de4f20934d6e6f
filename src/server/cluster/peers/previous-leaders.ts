import type { NodeId, RaftStatus } from '../../../raft/index.ts';
import type { PeerLinks } from './peer-links.ts';

/** A node that is alive answers within this time, unless its event loop is busy. */
const SIGN_OF_LIFE_MS = 300;

/**
 * A former leader that does not answer still holds the requests that were forwarded to it, and the network reports its
 * loss only after seconds. Its connection is dropped earlier, so that those requests can be repeated at the next leader
 * with the same request id.
 *
 * @param query resolves with any response of a node
 * @returns a function to call with each status of this node's Raft
 */
export function watchPreviousLeaders(
  links: Pick<PeerLinks, 'awaits' | 'drop'>,
  query: (node: NodeId, signal: AbortSignal) => Promise<unknown>,
): (status: Pick<RaftStatus, 'leader'>) => void {
  let last: NodeId | undefined;
  const dropIfSilent = async (node: NodeId) => {
    const signal = AbortSignal.timeout(SIGN_OF_LIFE_MS);
    await query(node, signal).catch(() => {
      // Any other failure is a response, too.
      if (signal.aborted) links.drop(node);
    });
  };
  return ({ leader }) => {
    if (leader === last) return;
    const previous = last;
    last = leader;
    if (previous !== undefined && links.awaits(previous)) void dropIfSilent(previous);
  };
}
