/**
 * The scrub removes destroyed and overwritten records from a node's files, twice a day and on request.
 *
 * Each node scrubs by itself, and proposes nothing. So it needs no keys, no leader and no new data format, and it works
 * while the node is sealed or cut off. It changes no record and no request id, so nodes that scrub at different times,
 * or never, still apply every entry alike. It is safe with
 *
 * - a lost disk, because a node that needs removed entries gets a snapshot. The log, and the states that were set
 *   aside, are removed only after the state has passed a check.
 * - a replaced leader, because only applied entries are removed. A confirmation names a revision, not a leader.
 * - a wrong clock, which decides only when a scrub runs (`scrub-schedule.ts`).
 * - a restore in progress, whose entries are ordinary writes. The scrub waits until its staged copy is gone.
 */
import {
  type Cancellation,
  CancelSource,
  errorMessage,
  hasCode,
  invariant,
  StrongroomError,
  sleep,
  withTimeout,
} from '../../../lib/index.ts';
import { BackgroundJob, runGuarded } from '../../../lib/jobs/index.ts';
import { historyLimits } from '../../../store/index.ts';
import type { IntegrityWatch } from '../integrity/integrity-watch.ts';
import { passPauses, SHORT_YIELD_MS } from '../integrity/pass-pauses.ts';
import type { Needs } from '../needs.ts';
import type { NodeProgress } from '../peers/peer-request.ts';
import { deleteSetAside, deleteTemporaryCopies, hasFiles, temporaryCopies } from './leftovers.ts';
import { RecentRevisions } from './recent-revisions.ts';
import { ScrubSchedule } from './scrub-schedule.ts';

const LOOK_MS = 60_000;
const POLL_MS = 50;
/** How long a request for the progress waits for the end. */
const RESPONSE_MS = 2_000;
/** How long a requested scrub waits for this node, and for those that it feeds, to catch up. */
const CATCH_UP_MS = 10_000;
/** The share of the interval that a scheduled scrub waits for nodes that are catching up: three hours. */
const WAIT_SHARE = 1 / 4;
/** The share of the interval after which a failed scrub is repeated: half an hour. */
const RETRY_SHARE = 1 / 24;
/** How long a restarted node may need the log to recognise a retry: see `recallRequests`. */
const RECALL_MS = 60_000;
const SCRUB_MS_MAX = 6 * 3_600_000;

type ScrubberDeps = Needs<'store' | 'participation' | 'end'> & {
  readonly integrity: Pick<IntegrityWatch, 'checks'>;
  /** Scrubs the workers' copies of the state. */
  readonly scrubWorkers: (
    order: { revision: number; receiptsUpTo: number },
    signal: Cancellation,
  ) => Promise<void> | undefined;
};

export class Scrubber implements AsyncDisposable {
  readonly #deps: ScrubberDeps;
  readonly #schedule: ScrubSchedule;
  readonly #recent: RecentRevisions;
  readonly #job: BackgroundJob;
  readonly #receiptJob: BackgroundJob;
  /** The interval, shortened at random, so that the voters' disks are not all busy at once. */
  readonly #everyMs: number;
  #retryAtMs = Number.NEGATIVE_INFINITY;
  /** The revision of a requested scrub that has not begun. */
  #requested: number | undefined;
  /** The step of the scrub that is running. */
  #step: string | undefined;
  #scrubbedUpTo = 0;
  #failure: string | undefined;

  private constructor(deps: ScrubberDeps, schedule: ScrubSchedule) {
    const { config, clock, random, store } = deps;
    this.#deps = deps;
    this.#schedule = schedule;
    this.#everyMs = config.integrity.scrubEveryMs * (1 - random.below(100) / 1_000);
    this.#recent = new RecentRevisions(clock);
    this.#receiptJob = new BackgroundJob(deps, {
      name: 'receipt-expiry',
      everyMs: LOOK_MS,
      run: () => store.expireReceipts(this.#recent.note(store.revision)),
    });
    this.#job = new BackgroundJob(deps, {
      name: 'scrub',
      everyMs: Math.min(LOOK_MS, this.#everyMs / 4),
      first: 'again',
      run: (signal) => this.#round(signal),
    });
  }

  static async open(deps: ScrubberDeps): Promise<Scrubber> {
    await runGuarded(deps, 'scrub', () => deleteTemporaryCopies(deps.config));
    return new Scrubber(deps, await ScrubSchedule.open(deps.config.dataDir, deps.clock));
  }

  /** Reports whether all that was destroyed up to a revision is gone. With `start`, it begins a scrub first. */
  async progress({ upTo, start }: { upTo: number; start: boolean }): Promise<NodeProgress> {
    if (start) {
      this.#requested = Math.max(upTo, this.#requested ?? 0);
      this.#job.wake();
    }
    // A scrub waits for the views of running checks.
    this.#deps.integrity.checks.hurry();
    const isRunning = () => this.#requested !== undefined || this.#step !== undefined;
    if (await this.#waitWhile(isRunning, RESPONSE_MS, new CancelSource()))
      return { state: 'running', reason: this.#step ?? 'starting' };
    if (this.#failure === undefined && this.#scrubbedUpTo >= upTo)
      return { state: 'done', reason: '' };
    return {
      state: 'failed',
      reason: this.#failure ?? 'It was restarted, or has missed the request',
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.#job[Symbol.asyncDispose](), this.#receiptJob[Symbol.asyncDispose]()]);
  }

  async #round(signal: Cancellation): Promise<void> {
    const { clock, log, end } = this.#deps;
    await this.#schedule.save();
    const startMs = clock.monotonicMs();
    const requested = this.#requested;
    const isDue = this.#schedule.ageMs >= this.#everyMs && startMs >= this.#retryAtMs;
    if (requested === undefined && !isDue) return;
    this.#requested = undefined;
    using limit = withTimeout(signal, SCRUB_MS_MAX);
    try {
      this.#scrubbedUpTo = await this.#scrub(requested, limit);
      this.#failure = undefined;
      const durationMs = Math.round(clock.monotonicMs() - startMs);
      this.#schedule.scrubbed(durationMs);
      await this.#schedule.save();
      log.info({ revision: this.#scrubbedUpTo, durationMs }, 'Scrubbed the log and the state');
    } catch (error) {
      this.#failure = errorMessage(error);
      this.#retryAtMs = clock.monotonicMs() + this.#everyMs * RETRY_SHARE;
      if (hasCode(error, 'store.corrupt')) end(error);
      throw error;
    } finally {
      this.#step = undefined;
    }
  }

  /** @returns the revision up to which all that was destroyed is gone. */
  async #scrub(requested: number | undefined, signal: Cancellation): Promise<number> {
    const { store, config, participation, scrubWorkers } = this.#deps;
    invariant(this.#step === undefined, 'A node runs one scrub at a time');
    this.#step = 'catching up';
    if (await this.#waitWhile(() => store.revision < (requested ?? 0), CATCH_UP_MS, signal)) {
      throw new StrongroomError(
        'replication.behind',
        `Cannot scrub up to revision ${requested}: the node has only reached ${store.revision}`,
      );
    }
    // The log goes first, because that frees the space which the state needs.
    this.#step = 'removing the log';
    const revision = await this.#scrubLog(requested !== undefined, signal);
    invariant(revision <= store.revision, 'A scrub confirms only applied entries', { revision });
    this.#step = 'rewriting the state, once running backups and checks have read it';
    const receiptsUpTo = this.#recent.note(store.revision);
    await store.expireReceipts(receiptsUpTo);
    await store.scrub(signal);
    this.#step = 'checking the rewritten state';
    await this.#verify(requested !== undefined, signal);
    this.#step = "rewriting the workers' copies";
    await scrubWorkers({ revision, receiptsUpTo }, signal);
    await deleteSetAside(config.dataDir, participation.raft?.status().role === 'recovering');
    for (const folder of temporaryCopies(config)) {
      this.#step = `waiting for the work that uses ${folder}`;
      await this.#waitWhile(() => hasFiles(folder), Number.POSITIVE_INFINITY, signal);
    }
    return revision;
  }

  async #scrubLog(isRequested: boolean, signal: Cancellation): Promise<number> {
    const { store, participation, clock } = this.#deps;
    const { raft } = participation;
    if (raft === undefined) return store.revision;
    return await raft.scrubLog(async (isNeeded) => {
      const isBusy = store.revision - this.#recent.oldest > historyLimits.requestRevisions / 2;
      if (isBusy) await sleep(clock, RECALL_MS, signal);
      const waitMs = isRequested ? CATCH_UP_MS : this.#everyMs * WAIT_SHARE;
      await this.#waitWhile(() => isNeeded() && this.#requested === undefined, waitMs, signal);
      await this.#verify(isRequested, signal);
    });
  }

  async #verify(isRequested: boolean, signal: Cancellation): Promise<void> {
    const { store, clock, config } = this.#deps;
    const limits = {
      recordsPerSecondMax: config.integrity.verifyRecordsPerSecondMax,
      yieldsForMs: SHORT_YIELD_MS,
    };
    const pause = passPauses({ clock, scans: store.scans }, limits, signal);
    await store.verify(signal, async (records) => {
      if (!isRequested && this.#requested === undefined) await pause(records);
    });
  }

  /** @returns whether the condition still holds after `ms`. */
  async #waitWhile(holds: () => boolean, ms: number, signal: Cancellation): Promise<boolean> {
    const { clock } = this.#deps;
    const deadlineMs = clock.monotonicMs() + ms;
    for (;;) {
      signal.throwIfAborted();
      if (!holds()) return false;
      if (clock.monotonicMs() >= deadlineMs) return true;
      await sleep(clock, POLL_MS, signal);
    }
  }
}
