import { watchClock } from '../cluster/clock/watch-clock.ts';
import type { PeerCalls } from '../cluster/peers/peer-exchange.ts';
import type { Foundation } from './foundation.ts';

/** Compares this node's clock with those of the voters. */
export function openClockWatch(
  foundation: Foundation,
  calls: Pick<PeerCalls, 'report'>,
): AsyncDisposable {
  const { participation, members, identity, config, clock } = foundation;
  const { raft } = participation;
  // Raft's list counts, because a node that joins is recorded as a voter before it can answer.
  const voters = (): readonly number[] =>
    raft?.status().membership.voters ??
    members.all().flatMap(({ kind, node }) => (kind === 'voter' ? [node] : []));
  clock.voters = () => {
    const all = voters();
    return { count: all.length, includesSelf: all.includes(identity.node) };
  };
  return watchClock({
    ...foundation,
    dataDir: config.dataDir,
    raft,
    otherVoters: () => voters().filter((node) => node !== identity.node),
    query: (node, signal) => calls.report(node, signal),
  });
}
