import { backoffMs, type Clock, hasCode, type Reach, sleep } from '../../../lib/index.ts';
import { type JobDeps, runGuarded } from '../../../lib/jobs/index.ts';
import { openStore } from './open-store.ts';
import { storeKind } from './store-kinds.ts';
import { StoreFailure } from './store-requests.ts';
import type { Destination, SecretLocation } from './sync-records.ts';
import { type SyncDeps, SyncPostponed, syncSecret } from './sync-secret.ts';
import type { StoreKind, SyncStore } from './sync-store.ts';

/** Pauses after failures in a row. */
const STORE_PAUSE = { minMs: 1_000, maxMs: 5 * 60_000 };
const SECRET_PAUSE = { minMs: 30_000, maxMs: 3_600_000 };
/** The pause of each secret while all copies are stopped. */
const STOPPED_MS = 30_000;
const JOB = 'copies';

/** The result of copying one secret. `ended`: the association doesn't exist any more. */
export type Attempt = 'done' | 'failed' | 'ended';

interface Waiting {
  readonly location: SecretLocation;
  isCheck: boolean;
  /** Whether the secret has changed since its last attempt. */
  isChanged: boolean;
  /** The earliest time of the next attempt, on the monotonic clock. */
  notBeforeMs: number;
  failures: number;
}

export interface QueueDeps extends SyncDeps, JobDeps {
  /** Called for each attempt, because the tenant's profile can change. */
  readonly reach: () => Reach;
  readonly settings: () => { readonly isDisabled: boolean; readonly queueCapacity: number };
  /** Called after each attempt. */
  readonly attempted: (location: SecretLocation, result: Attempt) => void;
}

/**
 * The secrets that have to be copied to one destination, one after the other. Each destination has its own queue, so a
 * slow store delays no other.
 */
export class DestinationQueue {
  readonly #deps: QueueDeps;
  /** The destination's type and name, such as "gh/shop". */
  readonly #destination: string;
  readonly #waiting = new Map<string, Waiting>();
  #isRunning = false;
  #failures = 0;
  #pausedUntilMs = 0;
  /** Whether the store itself has asked for the pause. */
  #isBusy = false;
  /** Whether the pause follows a refusal. That may concern a single name, so secrets that change are still tried. */
  #isRefused = false;
  #wake: AbortController = new AbortController();
  /** The open store. It is reused while the settings stay the same, because it may have cached a token or key. */
  #store: { readonly settings: string; readonly open: SyncStore } | undefined;

  constructor(deps: QueueDeps, destination: string) {
    this.#deps = deps;
    this.#destination = destination;
  }

  get isIdle(): boolean {
    return !this.#isRunning;
  }

  /**
   * @param isCheck also looks whether somebody else has changed the copies.
   * @param isChanged the secret has changed, so earlier failures say nothing about it.
   */
  offer(location: SecretLocation, { isCheck = false, isChanged = false } = {}): void {
    const key = `${location.mountId}/${location.path}`;
    const known = this.#waiting.get(key);
    if (known === undefined) {
      // A secret that doesn't fit into the queue is added by the next full scan.
      if (this.#waiting.size >= this.#deps.settings().queueCapacity) return;
      this.#waiting.set(key, { location, isCheck, isChanged, notBeforeMs: 0, failures: 0 });
    } else {
      known.isCheck ||= isCheck;
      known.isChanged ||= isChanged;
      if (isChanged) known.notBeforeMs = 0;
    }
    this.#wake.abort();
    if (this.#isRunning) return;
    this.#isRunning = true;
    void this.#run();
  }

  /**
   * Ends the pauses after failures, because a person has changed something, or because the queue was stopped. A pause
   * that the store wants stays.
   */
  hurry(): void {
    if (!this.#isBusy) this.#pausedUntilMs = 0;
    for (const job of this.#waiting.values()) job.notBeforeMs = 0;
    this.#wake.abort();
  }

  /** Works through the queue. Never rejects, because nobody waits for it. */
  async #run(): Promise<void> {
    const { clock, signal } = this.#deps;
    for (let next = this.#next(); next !== undefined && !signal.aborted; next = this.#next()) {
      const [key, job] = next;
      const pauseMs = this.#dueMs(job) - clock.monotonicMs();
      if (pauseMs > 0) await this.#pause(clock, pauseMs);
      else await runGuarded(this.#deps, JOB, () => this.#copy(key, job), signal);
    }
    this.#isRunning = false;
  }

  /** The first secret that may be tried now, or else the one with the shortest pause. */
  #next(): readonly [string, Waiting] | undefined {
    const nowMs = this.#deps.clock.monotonicMs();
    let soonest: readonly [string, Waiting] | undefined;
    for (const entry of this.#waiting) {
      if (this.#dueMs(entry[1]) <= nowMs) return entry;
      if (soonest === undefined || this.#dueMs(entry[1]) < this.#dueMs(soonest[1])) soonest = entry;
    }
    return soonest;
  }

  #dueMs({ isChanged, notBeforeMs }: Waiting): number {
    return isChanged && this.#isRefused ? notBeforeMs : Math.max(this.#pausedUntilMs, notBeforeMs);
  }

  async #pause(clock: Clock, ms: number): Promise<void> {
    this.#wake = new AbortController();
    await sleep(clock, ms, this.#wake.signal);
  }

  async #copy(key: string, job: Waiting): Promise<void> {
    const { location, isCheck } = job;
    // A change from now on queues the secret again.
    this.#waiting.delete(key);
    try {
      if (this.#deps.settings().isDisabled) throw new SyncPostponed(STOPPED_MS);
      const kind = await storeKind(this.#destination.split('/')[0] ?? '');
      const result = await syncSecret(this.#deps, {
        location,
        destination: this.#destination,
        kind,
        open: (destination) => this.#open(kind, destination),
        isCheck,
      });
      this.#failures = 0;
      this.#isBusy = false;
      this.#deps.attempted(location, result);
    } catch (error) {
      // The namespace was deleted, and its parent has taken over its copies.
      if (hasCode(error, 'barrier.no-namespace-key')) return;
      this.#again(key, job, error);
      if (error instanceof SyncPostponed) return;
      this.#deps.attempted(location, 'failed');
      // The reason is in the status of the association.
      if (!(error instanceof StoreFailure)) throw error;
    }
  }

  #again(key: string, job: Waiting, error: unknown): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const isOfSecret = error instanceof StoreFailure && error.isOfCopy;
    let notBeforeMs = nowMs;
    if (error instanceof SyncPostponed) notBeforeMs += error.pauseMs;
    else if (isOfSecret) notBeforeMs += backoffMs(SECRET_PAUSE, job.failures + 1);
    else {
      const requestedMs = error instanceof StoreFailure ? error.pauseMs : 0;
      this.#failures++;
      this.#isBusy = requestedMs > 0;
      this.#isRefused = error instanceof StoreFailure && error.kind === 'refused';
      this.#pausedUntilMs = nowMs + Math.max(requestedMs, backoffMs(STORE_PAUSE, this.#failures));
    }
    // If the secret has changed in the meantime, it is already waiting again.
    if (this.#waiting.has(key)) return;
    const failures = job.failures + (isOfSecret ? 1 : 0);
    const isChanged = job.isChanged && error instanceof SyncPostponed;
    this.#waiting.set(key, { ...job, isChanged, notBeforeMs, failures });
  }

  #open(kind: StoreKind, destination: Destination): SyncStore {
    const reach = this.#deps.reach();
    const settings = JSON.stringify([destination, reach.id]);
    if (this.#store?.settings === settings) return this.#store.open;
    const open = openStore(
      { ...this.#deps, reach },
      this.#destination.split('/')[0] ?? '',
      kind,
      destination,
    );
    this.#store = { settings, open };
    return open;
  }
}
