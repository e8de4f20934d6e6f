import {
  asAbortSignal,
  type Cancellation,
  hasCode,
  StrongroomError,
  sleep,
} from '../../lib/index.ts';
import { BackgroundJob, type JobDeps } from '../../lib/jobs/index.ts';
import type { Participation } from '../cluster/consensus/participation.ts';
import type { Unfitness } from '../cluster/leadership/fitness.ts';
import type { NodeReport } from '../cluster/peers/peer-request.ts';
import { RESTORING_RECORD } from '../cluster/records/system-records.ts';
import { AWAITS_MIGRATION } from './data-of-0.2.0.ts';
import { migrate, needsMigration, type StepDeps } from './steps.ts';

const LOOK_MS = 500;
const POLL_MS = 20;
/** The pause after asking for the leadership. It doubles, because each attempt that fails holds up the writes. */
const PAUSE_MS = 5_000;
const PAUSE_MS_MAX = 3_600_000;
const FAILED =
  'The migration failed and will be retried. If you cannot remove the cause, the previous release can run the cluster (docs/guides/operations/upgrade.md)';

interface MigrationDeps extends StepDeps, JobDeps {
  readonly gate: { readonly awaitsMigration: boolean };
  readonly participation: Pick<Participation, 'raft' | 'isLeader' | 'onLeading' | 'freshen'>;
  /** Whether this node could serve as the leader, apart from the migration. */
  readonly isFit: () => boolean;
  readonly query: (node: number) => Promise<NodeReport>;
}

/** Runs the migration on the leader. While the state is closed, it also finds a leader that can do that. */
export class Migration implements AsyncDisposable {
  readonly #deps: MigrationDeps;
  readonly #job: BackgroundJob;
  readonly #stops: readonly (() => void)[];
  #term = new AbortController();
  /** The code of the error that ended the last attempt. */
  #failure: string | undefined;
  #asksAtMs = 0;
  #pauseMs = PAUSE_MS;

  constructor(deps: MigrationDeps) {
    this.#deps = deps;
    this.#job = new BackgroundJob(deps, {
      name: 'migration',
      everyMs: LOOK_MS,
      run: (signal) => this.#round(signal),
    });
    this.#stops = [
      // A restore opens a new barrier, too.
      deps.keyring.onBarrier(() => this.#job.wake()),
      deps.participation.onLeading((leads) => {
        this.#term.abort();
        this.#term = new AbortController();
        if (leads) this.#failure = undefined;
        this.#job.wake();
      }),
    ];
  }

  /** Whether the state is closed, and this node is about to open it. */
  isInCharge(): boolean {
    const { gate, participation } = this.#deps;
    if (!gate.awaitsMigration || this.#failure !== undefined) return false;
    return participation.raft?.status().role === 'leader';
  }

  /** Resolves once this node has opened the state, has failed to, or has lost the leadership. */
  async untilOver(signal: Cancellation): Promise<void> {
    while (this.isInCharge() && !this.#isRestoring())
      await sleep(this.#deps.clock, POLL_MS, signal);
  }

  /** Why the migration keeps this node from serving; empty if it does not. */
  obstacle(): string {
    if (!this.#deps.gate.awaitsMigration) return '';
    if (this.#failure === undefined) return AWAITS_MIGRATION;
    return `it could not migrate its data (${this.#failure}), and its log says why`;
  }

  /** After a failure, a voter of the previous release should lead, because it serves the state as it is. */
  unfitness(): Unfitness | undefined {
    const hasFailed = this.#deps.gate.awaitsMigration && this.#failure !== undefined;
    return hasFailed ? { because: this.obstacle(), graceMs: 0 } : undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const stop of this.#stops) stop();
    await this.#job[Symbol.asyncDispose]();
  }

  async #round(signal: Cancellation): Promise<'again' | 'done'> {
    const { keyring, participation, gate } = this.#deps;
    if (keyring.barrier() === undefined || !needsMigration(this.#deps)) return 'done';
    if (participation.isLeader()) {
      if (!this.#isRestoring()) await this.#migrate(signal);
    } else if (gate.awaitsMigration) await this.#askToLead(signal);
    else return 'done';
    return 'again';
  }

  async #migrate(stopping: Cancellation): Promise<void> {
    const { log } = this.#deps;
    const signal = AbortSignal.any([asAbortSignal(stopping), this.#term.signal]);
    log.info({}, 'Migrating the data of an earlier release');
    try {
      await migrate(this.#deps, signal);
    } catch (error) {
      if (signal.aborted) return;
      if (hasCode(error, 'store.conflict', 'raft.not-leader', 'raft.outcome-unknown')) throw error;
      if (this.#failure === undefined) log.error({ error: String(error) }, FAILED);
      this.#failure = error instanceof StrongroomError ? error.code : 'node.internal';
      throw error;
    }
    this.#failure = undefined;
    log.info({}, 'Migrated the data');
  }

  /** Replaces a leader that is sealed, has failed, or runs the previous release. */
  async #askToLead(signal: Cancellation): Promise<void> {
    const { participation, gate, clock, log } = this.#deps;
    const { raft } = participation;
    if (raft === undefined || clock.monotonicMs() < this.#asksAtMs || !this.#deps.isFit()) return;
    // The check comes first, because writes would wait for it afterwards.
    await this.#deps.whenChecked(signal);
    // The cluster may be migrated already, while this node is behind.
    await participation.freshen({ kind: 'linearizable' }, signal);
    const { node, leader, membership } = raft.status();
    if (leader === undefined || leader === node || !membership.voters.includes(node)) return;
    const { details, seal } = await this.#deps.query(leader);
    if (details.isMigrating === true || !gate.awaitsMigration) return;
    // A leader of the previous release may be in the middle of that restore. A sealed one could not repeat it.
    if (this.#isRestoring() && seal.state === 'unsealed') return;
    this.#asksAtMs = clock.monotonicMs() + this.#pauseMs;
    this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MS_MAX);
    log.warn({ leader }, 'The leader cannot migrate the data: asking it to transfer leadership');
    raft.requestLeadership();
  }

  #isRestoring(): boolean {
    return this.#deps.records.get(RESTORING_RECORD) !== undefined;
  }
}
