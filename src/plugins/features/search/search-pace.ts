import type { Uuid } from '../../../barrier/index.ts';
import { type Clock, equalBytes, restMsFor } from '../../../lib/index.ts';
import {
  BackgroundJob,
  type JobDeps,
  type NextRound,
  runGuarded,
} from '../../../lib/jobs/index.ts';
import { ROOT_NAMESPACE, type VaultBackend } from '../../../vault/index.ts';
import { BusyWrites } from './busy-writes.ts';
import { type NamesUse, SearchedNames } from './searched-names.ts';

/** Delay before indexing begins, because other work is more important just after a start. */
const FIRST_MS = 5_000;
/** Pause between two steps. */
const PAUSE_MS = 40;
/** The share of a core for reading all names, and for following changes. */
const SHARE = { reading: 1 / 5, following: 1 / 20 };
/** The most work in one step of reading, which takes several turns of the event loop. */
const STEP_WORK_MS_MAX = 15;
/** Pause if more than `MUCH` names wait, which is more than a busy vault lets wait. */
const SHORT_PAUSE_MS = 4;
const MUCH = 32_768;
/** How often to check whether changed names can still wait. */
const WAIT_MS = 1_000;
/** Minimum time for the first search after such a wait, or in a namespace, so that all names can be indexed. */
const WAITED_MS = 1_000;
const JOB = 'search-index';

/** Indexes the names for searches in the background, and immediately before a search. */
export class SearchPace implements Disposable {
  readonly names: SearchedNames;
  readonly #deps: JobDeps & { readonly clock: Clock };
  readonly #clock: Clock;
  readonly #scans: VaultBackend['store']['scans'];
  readonly #busyWrites: BusyWrites;
  readonly #updateMetrics: () => void;
  #job: BackgroundJob | undefined;
  /** Whether the last step failed, because the node is sealed or something is wrong. */
  #hasFailed = false;
  /** Steps run one after the other. */
  #steps: Promise<void> = Promise.resolve();

  constructor(
    deps: ConstructorParameters<typeof SearchedNames>[0] & JobDeps & { readonly clock: Clock },
  ) {
    this.#deps = deps;
    this.#clock = deps.clock;
    this.#scans = deps.backend.store.scans;
    this.#busyWrites = new BusyWrites(deps.clock);
    this.names = new SearchedNames(deps, () => this.#wake());
    const size = deps.metrics.gauge({
      name: 'strongroom_search_index_bytes',
      help: 'Names and tags of secrets that this node holds in memory for searching.',
    });
    this.#updateMetrics = () => size.set(this.names.bytes);
  }

  start(): void {
    this.#job ??= new BackgroundJob(this.#deps, {
      name: JOB,
      everyMs: FIRST_MS,
      first: 'again',
      run: () => this.#round(),
    });
  }

  /** Catches up before a search. Names are indexed promptly for a while afterwards, because more searches will follow. */
  catchUp(namespace: Uuid, forMs: number): Promise<void> {
    const done = this.catchUpOnce(namespace, forMs, 'search');
    this.#busyWrites.searched();
    return done;
  }

  /** Indexes the waiting names of a namespace for about `forMs`, or longer if many changes may have been waiting. */
  async catchUpOnce(namespace: Uuid, forMs: number, use: NamesUse = 'inventory'): Promise<void> {
    // Only the root's names are read before they are needed.
    const isFirst = !this.names.hasRead(namespace) && !equalBytes(namespace, ROOT_NAMESPACE);
    const isLonger = isFirst || (this.#busyWrites.hasWaited && this.names.isRead);
    const waitMs = isLonger ? Math.max(forMs, WAITED_MS) : forMs;
    this.names.need(namespace, use);
    // The background job reads what is left afterwards.
    if (this.names.waiting > 0) this.#wake();
    const mayGoOn = this.names.catchUpBudget(this.#clock, waitMs);
    while (this.names.stateOf(namespace) !== 'whole' && this.names.waiting > 0 && mayGoOn()) {
      await this.#step(namespace);
      if (this.#hasFailed) return;
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  [Symbol.dispose](): void {
    this.#job?.stop();
    this.names[Symbol.dispose]();
  }

  /** A round that is already due isn't moved up, so that it keeps its pause. */
  #wake(): void {
    if (this.#job?.isIdle === true) this.#job.wake(PAUSE_MS);
  }

  async #round(): Promise<NextRound> {
    if (this.names.isRead && this.#busyWrites.has(this.names)) return WAIT_MS;
    const startMs = this.#clock.monotonicMs();
    await this.#step();
    if (this.#hasFailed) return 'again';
    const { waiting, isRead } = this.names;
    if (waiting === 0) return 'done';
    if (waiting > MUCH) return SHORT_PAUSE_MS;
    const stepMs = this.#clock.monotonicMs() - startMs;
    return Math.max(
      PAUSE_MS,
      isRead ? restMsFor(stepMs, SHARE.following) : this.#restWhileReading(stepMs),
    );
  }

  #restWhileReading(stepMs: number): number {
    const promptMs = restMsFor(stepMs, SHARE.reading);
    if (this.#busyWrites.isSearching) return promptMs;
    return Math.max(promptMs, this.#scans.restMs(stepMs, STEP_WORK_MS_MAX));
  }

  /** Indexes the next names. Never rejects, because requests wait for it, too. */
  #step(wanted?: Uuid): Promise<void> {
    this.#steps = this.#steps.then(async () => {
      const isDone = await runGuarded(this.#deps, JOB, () => this.names.step(wanted));
      this.#hasFailed = isDone !== true;
      this.#updateMetrics();
    });
    return this.#steps;
  }
}
