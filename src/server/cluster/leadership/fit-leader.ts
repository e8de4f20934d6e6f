import type { Cancellation, Clock } from '../../../lib/index.ts';
import type { Logger, Metrics } from '../../../lib/telemetry/index.ts';
import type { NodeId, RaftNode } from '../../../raft/index.ts';
import type { NodeReport } from '../peers/peer-request.ts';
import { bestOf, opensSealWrapped, type Unfitness } from './fitness.ts';

/**
 * A voter that is sealed, or whose audit log cannot be written, stores and votes, but cannot answer requests. While it
 * leads, every write is refused, even if other voters could accept it. So it hands leadership to one of them, and lets
 * others go first in elections until it has recovered. If no other voter is fit, it leads anyway, so that the cluster's
 * own work continues. A voter that lacks only the key of seal-wrapped mounts hands over to one that has it, but does
 * not hold back in elections.
 *
 * @returns a function that checks once, and has to be called repeatedly.
 */
export function leadOnlyFit(parts: {
  readonly raft: Pick<RaftNode, 'status' | 'transferLeadership' | 'setReluctant'>;
  readonly unfitness: () => Unfitness | undefined;
  /** The report of every node. */
  readonly reports: (signal: Cancellation) => Promise<Iterable<NodeReport | undefined>>;
  /** The nodes of the preferred region. */
  readonly preferred?: () => readonly number[];
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
}): (signal: Cancellation) => Promise<void> {
  const { raft, clock, log } = parts;
  const fit = parts.metrics.gauge({
    name: 'strongroom_node_fit_to_lead',
    help: '0 while another node should lead, for example because this one is sealed or cannot write its audit log',
  });
  let since: { readonly atMs: number; readonly because: string } | undefined;

  /** Returns why this node cannot serve; undefined while it is fit, or may still recover by itself. */
  const unfit = (): Unfitness | undefined => {
    const found = parts.unfitness();
    fit.set(found === undefined ? 1 : 0);
    if (found === undefined) {
      since = undefined;
      return undefined;
    }
    if (since?.because !== found.because)
      since = { atMs: clock.monotonicMs(), because: found.because };
    return clock.monotonicMs() - since.atMs < found.graceMs ? undefined : found;
  };

  return async (signal) => {
    const found = unfit();
    raft.setReluctant(found !== undefined && found.isForSealWrap !== true);
    if (found === undefined || raft.status().role !== 'leader') return;
    const reports = await parts.reports(signal);
    const { node, role, membership } = raft.status();
    const better = bestOf(reports, membership.voters, node, parts.preferred?.());
    // This node may have recovered, or lost leadership, while it waited for the reports.
    if (better === undefined || role !== 'leader' || unfit() === undefined) return;
    if (found.isForSealWrap === true && !opensSealWrapped(better)) return;
    log.warn(
      { to: better.node, because: found.because },
      'This leader cannot serve clients: transferring leadership to a voter that can',
    );
    await raft.transferLeadership(better.node as NodeId);
  };
}
