/**
 * A leader outside the preferred region hands over to a voter there, once that voter has been fit for the hold-down
 * time. This is Raft's ordinary transfer, and elections are unchanged, so a lost region delays no failover.
 *
 * A voter with a lost disk is not fit until it has caught up. A replaced leader cannot transfer anything. All times are
 * monotonic. Nothing moves during a restore, which a new leader would interrupt.
 */
import * as z from 'zod';
import { type Cancellation, type Clock, jsonObjectIn, utf8Text } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { NodeId, RaftNode } from '../../../raft/index.ts';
import type { NodeReport } from '../peers/peer-request.ts';
import type { Members } from '../records/members.ts';
import type { SystemRecords } from '../records/system-records.ts';
import { bestOf, isFit, opensSealWrapped } from './fitness.ts';

/** It describes the members, so a restore retains it. Older releases ignore it. */
export const PREFERENCE_RECORD = 'cluster/preferred-region';
export const HOLD_DOWN = { minMs: 1_000, defaultMs: 30_000, maxMs: 3_600_000 };
/** A region that has led for this many hold-down times is stable. */
const STABLE_HOLD_DOWNS = 10;

const preferenceSchema = z.object({ region: z.string(), holdDownMs: z.number() });
type Preference = z.infer<typeof preferenceSchema>;

export interface PreferredRegionDeps {
  readonly raft: Pick<RaftNode, 'status' | 'transferLeadership'>;
  readonly preference: () => Preference | undefined;
  readonly regionOf: (node: number) => string | undefined;
  readonly own: () => NodeReport;
  readonly query: (node: number, signal: Cancellation) => Promise<NodeReport>;
  readonly isRestoring: () => boolean;
  readonly clock: Clock;
  readonly log: Logger;
}

export function readPreference(records: Pick<SystemRecords, 'get'>): Preference | undefined {
  const record = records.get(PREFERENCE_RECORD);
  return record && preferenceSchema.safeParse(jsonObjectIn(utf8Text(record.value))).data;
}

/** The ids of the members in the preferred region. */
export function preferredNodes(deps: {
  readonly records: Pick<SystemRecords, 'get'>;
  readonly members: Pick<Members, 'all'>;
}): readonly number[] {
  const preferred = readPreference(deps.records)?.region;
  if (preferred === undefined) return [];
  return deps.members.all().flatMap(({ node, region }) => (region === preferred ? [node] : []));
}

/** Runs on every voter, so that whichever leads next knows how often the region has failed. */
export class PreferredRegion {
  readonly #deps: PreferredRegionDeps;
  #preference: Preference | undefined;
  #fitSinceMs = new Map<number, number>();
  /** Since when the preferred region leads. */
  #leadsSinceMs: number | undefined;
  /** Failed transfers and short leaderships in a row. Each doubles the hold-down time. */
  #failures = 0;
  /** The commit index at the previous check. A voter that lacks it would delay writes during a transfer. */
  #commit = 0;

  constructor(deps: PreferredRegionDeps) {
    this.#deps = deps;
  }

  /** Call it repeatedly. */
  async check(signal: Cancellation): Promise<void> {
    const { raft, log } = this.#deps;
    const preference = this.#observe();
    if (preference === undefined) return;
    const { term } = raft.status();
    const next = await this.#nextLeader(preference, signal);
    // Anything may have changed during the wait for the reports.
    if (next === undefined || this.#observe() !== preference || raft.status().term !== term) return;
    this.#fitSinceMs.clear();
    log.info(
      { to: next.node, region: preference.region },
      'Transferring leadership to the preferred region',
    );
    try {
      await raft.transferLeadership(next.node as NodeId);
      this.#leadsSinceMs = this.#deps.clock.monotonicMs();
    } catch (error) {
      this.#failures += 1;
      throw error;
    }
  }

  /** Follows the setting and the leader. @returns the preference, if this node should hand over. */
  #observe(): Preference | undefined {
    const { raft, regionOf, isRestoring } = this.#deps;
    const stored = this.#deps.preference();
    if (JSON.stringify(stored) !== JSON.stringify(this.#preference)) {
      this.#preference = stored;
      this.#failures = 0;
      this.#leadsSinceMs = undefined;
    }
    if (stored !== undefined) {
      const { leader, role, settled } = raft.status();
      const isPreferred = leader !== undefined && regionOf(leader) === stored.region;
      if (leader !== undefined) this.#countFailures(isPreferred, stored);
      if (role === 'leader' && !isPreferred && settled && !isRestoring()) return this.#preference;
    }
    this.#fitSinceMs.clear();
    return undefined;
  }

  #countFailures(isPreferred: boolean, { holdDownMs }: Preference): void {
    const nowMs = this.#deps.clock.monotonicMs();
    if (isPreferred) this.#leadsSinceMs ??= nowMs;
    else if (this.#leadsSinceMs !== undefined) {
      const wasStable = nowMs - this.#leadsSinceMs >= STABLE_HOLD_DOWNS * holdDownMs;
      this.#failures = wasStable ? 0 : this.#failures + 1;
      this.#leadsSinceMs = undefined;
    }
  }

  async #nextLeader(preference: Preference, signal: Cancellation): Promise<NodeReport | undefined> {
    const { raft, regionOf, query, clock } = this.#deps;
    const { membership, commit } = raft.status();
    const voters = membership.voters.filter((node) => regionOf(node) === preference.region);
    if (voters.length === 0) return undefined;
    const reports = await Promise.all(voters.map((node) => query(node, signal).catch(() => {})));
    const own = this.#deps.own();
    const fit = reports.flatMap((report) => (report && mayTakeOver(report, own) ? [report] : []));
    const nowMs = clock.monotonicMs();
    const sinceMs = (node: number) => this.#fitSinceMs.get(node) ?? nowMs;
    this.#fitSinceMs = new Map(fit.map(({ node }) => [node, sinceMs(node)]));
    const waitMs = Math.min(preference.holdDownMs * 2 ** this.#failures, HOLD_DOWN.maxMs);
    const ready = fit.filter(
      ({ node, applied }) => nowMs - sinceMs(node) >= waitMs && applied >= this.#commit,
    );
    this.#commit = commit;
    return bestOf(ready, voters, own.node);
  }
}

/**
 * Whether no other rule would move leadership away from the voter again. Between different builds,
 * `replaceOlderLeader` and the operator decide.
 */
function mayTakeOver(voter: NodeReport, leader: NodeReport): boolean {
  return (
    isFit(voter) &&
    voter.lagMs === 0 &&
    voter.version === leader.version &&
    (opensSealWrapped(voter) || !opensSealWrapped(leader))
  );
}
