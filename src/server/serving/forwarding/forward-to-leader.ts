import { hasCode } from '../../../lib/index.ts';
import type { Participation } from '../../cluster/consensus/participation.ts';

/**
 * Forwards a request that only the leader can answer. A node that does not lead any more, or is cut off, has done
 * nothing, so the request goes on to the next node that may know the leader.
 * @returns undefined if this node has to answer itself.
 */
export async function forwardToLeader<Answer>(
  { anotherWay, forwardFailed }: Pick<Participation, 'anotherWay' | 'forwardFailed'>,
  { first, self }: { readonly first: number; readonly self: number },
  send: (node: number) => Promise<Answer>,
): Promise<Answer | undefined> {
  const tried = new Set<number>();
  let next = first;
  while (next !== self) {
    try {
      return await send(next);
    } catch (error) {
      tried.add(next);
      forwardFailed?.(next, error);
      const other = wasRefused(error) ? anotherWay(tried) : undefined;
      if (other === undefined) throw error;
      next = other;
    }
  }
  return undefined;
}

function wasRefused(error: unknown): boolean {
  // With this detail, only an earlier attempt has an unknown outcome.
  if (hasCode(error, 'replication.outcome-unknown')) return error.details['mayBeApplied'] === true;
  return hasCode(error, 'raft.no-leader', 'raft.not-leader', 'replication.unreachable');
}
