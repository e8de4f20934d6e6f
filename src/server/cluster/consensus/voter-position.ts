import type { Clock } from '../../../lib/index.ts';
import { BackgroundJob, type JobDeps } from '../../../lib/jobs/index.ts';
import type { RaftStatus } from '../../../raft/index.ts';
import type { Freshness } from '../../../replication/index.ts';
import type { Position } from './participation.ts';

const LOOK_MS = 1_000;
/** The normal maximum age of a voter's state, which heartbeats confirm several times a second. */
const PUNCTUAL_MS = 3 * LOOK_MS;

export interface VoterPositionOptions extends JobDeps {
  readonly status: () => RaftStatus;
  readonly freshness: Pick<Freshness, 'stalenessMs' | 'confirmedIndex' | 'probe'>;
  readonly clock: Clock;
  /** A voter whose state can be older than this is not healthy. */
  readonly stalenessMaxMs: number;
}

/**
 * How far a voter is behind the commits that a majority has confirmed. Its own view is not enough, because a voter that
 * gets no more entries does not know what it lacks, and a silent leader reports no fault.
 */
export class VoterPosition implements Disposable {
  readonly #options: VoterPositionOptions;
  readonly #startedMs: number;
  readonly #entries;
  readonly #seconds;
  readonly #job: BackgroundJob;

  constructor(options: VoterPositionOptions) {
    this.#options = options;
    this.#startedMs = options.clock.monotonicMs();
    this.#entries = options.metrics.gauge({
      name: 'strongroom_raft_lag_entries',
      help: 'Entries that a majority has committed and this voter has not yet applied.',
    });
    this.#seconds = options.metrics.gauge({
      name: 'strongroom_raft_lag_seconds',
      help: "Maximum age of this voter's state; 0 while it is confirmed every second.",
    });
    this.#job = new BackgroundJob(options, {
      name: 'replication-lag',
      everyMs: LOOK_MS,
      run: () => this.#observe(),
    });
  }

  position(): Position {
    const status = this.#options.status();
    const { membership, node, role } = status;
    const commit = Math.max(status.commit, this.#options.freshness.confirmedIndex);
    const reason = this.#whyUnhealthy(status, commit);
    const completeAgoMs = this.#options.freshness.stalenessMs();
    return {
      role: role === 'follower' && membership.learners.includes(node) ? 'learner' : role,
      term: status.term,
      commit,
      applied: status.applied,
      lagMs: this.#lagMs(),
      completeAgoMs,
      healthy: reason === '',
      // The node serves, and asks the leader. But while it may lack something, no other voter should be stopped.
      reason: reason || (Number.isFinite(completeAgoMs) ? '' : UNPROVEN),
    };
  }

  [Symbol.dispose](): void {
    this.#job.stop();
  }

  #whyUnhealthy(status: RaftStatus, commit: number): string {
    const { role, leader, isCutOff, applied } = status;
    const known = reasons[role];
    if (known !== undefined) return known;
    if (leader === undefined) return isCutOff ? CUT_OFF : 'it knows of no leader';
    const lagMs = this.#lagMs();
    if (lagMs <= this.#options.stalenessMaxMs) return '';
    const since = `for ${Math.floor(lagMs / 1_000)} s`;
    return commit > applied
      ? `it has been behind ${since}, now by ${commit - applied} entries`
      : `nobody has confirmed ${since} that its state is up to date`;
  }

  /** Returns how far this voter is behind. Until the first confirmation, this is counted from the process's start. */
  #lagMs(): number {
    const { clock, freshness } = this.#options;
    const ms = Math.min(freshness.stalenessMs(), clock.monotonicMs() - this.#startedMs);
    return ms <= PUNCTUAL_MS ? 0 : Math.round(ms);
  }

  #observe(): void {
    const { commit, applied, lagMs } = this.position();
    this.#entries.set(Math.max(0, commit - applied));
    this.#seconds.set(lagMs / 1_000);
    const { freshness } = this.#options;
    // The leader's confirmations are late, or there is no leader.
    if (freshness.stalenessMs() > LOOK_MS) freshness.probe();
  }
}

const UNPROVEN = 'it has just started, and nobody has confirmed yet that its state is up to date';
const CUT_OFF = 'it cannot reach a majority of the voters';
const reasons: Readonly<Record<string, string>> = {
  recovering: 'its disk was lost or damaged; it is being caught up and does not vote meanwhile',
  stopped: 'its Raft node has stopped',
};
