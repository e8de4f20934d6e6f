import type { Cancellation, Clock } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { RaftNode } from '../../../raft/index.ts';
import type { NodeReport } from '../peers/peer-request.ts';
import { type BuildReport, isNewerBuild } from '../upgrades/newer-build.ts';
import { isFit, opensSealWrapped } from './fitness.ts';

/** How long a leader of an older build may stay, so a newer node has time to start and the operator to act. */
const GRACE_MS = 10_000;
/**
 * How long it may stay if the newer build has never led, or most voters run an older one. That is probably an update,
 * which restarts the leader last, or a rollback, in which the operator wants the older build to lead.
 */
const UPDATE_MS = 600_000;
/** The pause after asking for a hand-over. It doubles, because a leader that keeps returning has another cause. */
const PAUSE_MS = 60_000;
const PAUSE_MS_MAX = 3_600_000;

export interface OlderLeaderDeps {
  readonly raft: Pick<RaftNode, 'status' | 'requestLeadership'>;
  readonly own: BuildReport;
  readonly query: (node: number) => Promise<NodeReport>;
  /** The report of every node. */
  readonly reports: (signal: Cancellation) => Promise<Iterable<NodeReport | undefined>>;
  /** Whether a node of this build has led the cluster before. */
  readonly hasBuildLed: () => boolean;
  readonly clock: Clock;
  readonly log: Logger;
}

/**
 * A leader of an older build refuses requests that it does not know, for the whole cluster. So a voter with the newest
 * build asks it to hand over. The newer node decides, because the older one may have been built before this rule.
 *
 * @returns a function that checks once, and has to be called repeatedly.
 */
export function replaceOlderLeader(deps: OlderLeaderDeps): (signal: Cancellation) => Promise<void> {
  const { raft, clock, log } = deps;
  /** The leader's report, cached because its build cannot change within a term. */
  let known: { readonly term: number; readonly report: NodeReport } | undefined;
  let olderSinceMs: number | undefined;
  let nextAtMs = 0;
  let pauseMs = PAUSE_MS;

  /** The report of the leader if it is another node with an older build. */
  const olderLeader = async (): Promise<NodeReport | undefined> => {
    const { node, term, leader, membership } = raft.status();
    if (leader === undefined || leader === node || !membership.voters.includes(node)) return;
    if (known?.term !== term) {
      const report = await deps.query(leader).catch(() => undefined);
      if (report === undefined) return;
      known = { term, report };
    }
    return isNewerBuild(deps.own, known.report) ? known.report : undefined;
  };

  return async (signal) => {
    const leader = await olderLeader();
    const nowMs = clock.monotonicMs();
    if (leader === undefined) {
      olderSinceMs = undefined;
      if (nowMs - nextAtMs > PAUSE_MS_MAX) pauseMs = PAUSE_MS;
      return;
    }
    olderSinceMs ??= nowMs;
    const graceMs = deps.hasBuildLed() ? GRACE_MS : UPDATE_MS;
    if (nowMs - olderSinceMs < graceMs || nowMs < nextAtMs) return;
    const reports = [...(await deps.reports(signal))];
    const { node, term, membership } = raft.status();
    if (nowMs - olderSinceMs < UPDATE_MS && areMostOlder(reports, membership.voters, deps.own))
      return;
    if (term !== known?.term || nextLeader(reports, membership.voters, leader) !== node) return;
    nextAtMs = nowMs + pauseMs;
    pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
    log.warn(
      { leader: leader.node, itsBuild: leader.version, build: deps.own.version },
      'The leader runs an older build, which refuses newer requests: asking it to transfer leadership to this node. Install the same build on all nodes',
    );
    raft.requestLeadership();
  };
}

function areMostOlder(
  reports: readonly (NodeReport | undefined)[],
  voters: readonly number[],
  own: BuildReport,
): boolean {
  const older = reports.filter(
    (report) => report !== undefined && voters.includes(report.node) && isNewerBuild(own, report),
  );
  return 2 * older.length > voters.length;
}

/**
 * The fit voter with the newest build. If there are several, all nodes choose the same, so only one of them asks to
 * lead.
 */
function nextLeader(
  reports: Iterable<NodeReport | undefined>,
  voters: readonly number[],
  leader: NodeReport,
): number | undefined {
  const fit = [...reports].filter(
    (report): report is NodeReport =>
      report !== undefined &&
      voters.includes(report.node) &&
      isFit(report) &&
      (opensSealWrapped(report) || !opensSealWrapped(leader)) &&
      isNewerBuild(report, leader),
  );
  const newest = fit.filter((candidate) => !fit.some((other) => isNewerBuild(other, candidate)));
  return newest.length === 0 ? undefined : Math.min(...newest.map(({ node }) => node));
}
