import {
  type Cancellation,
  type Clock,
  errorMessage,
  hasCode,
  StrongroomError,
  sleep,
} from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import type { Logger, Metrics } from '../../../lib/telemetry/index.ts';
import type { Store } from '../../../store/index.ts';
import type { NodeProgress } from '../peers/peer-request.ts';
import { type IntegrityMetrics, integrityMetrics } from './integrity-metrics.ts';
import { passPauses, SHORT_YIELD_MS } from './pass-pauses.ts';

/** The first check waits this long, so that it does not slow down the start. */
const FIRST_REST_MS = 2_000;
const LOOK_MS = 60_000;
/** The passes that a leader starts replace those of the node's own schedule, which therefore waits a little longer. */
const SCHEDULE_SLACK = 1.25;
/** How long a request for the progress waits for the end. */
const RESPONSE_MS = 2_000;
const POLL_MS = 20;

export interface OwnChecksOptions {
  readonly store: Store;
  readonly settings: { readonly verifyEveryMs: number; readonly verifyRecordsPerSecondMax: number };
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Takes the node out of service. It must neither serve nor vote until its state is rebuilt. */
  readonly outOfService: (because: StrongroomError) => void;
}

type Pause = ReturnType<typeof passPauses>;

/** Checks a state after the start, on a schedule and on request. It needs no keys, no leader and no other node. */
export class OwnChecks implements AsyncDisposable {
  readonly #options: OwnChecksOptions;
  readonly #metrics: IntegrityMetrics;
  readonly #job: BackgroundJob;
  #dueAtMs = 0;
  #hurries = 0;
  #isOver = false;
  /** The number of requests, and how many of them came before the last finished check began. */
  #requests = 0;
  #answered = 0;
  #failure: string | undefined = 'It was restarted, or has rebuilt its state';

  constructor(options: OwnChecksOptions) {
    this.#options = options;
    this.#metrics = integrityMetrics(options.metrics);
    // No pass has read this state yet, so its condition is unknown.
    this.#metrics.verifyOk.set(Number.NaN);
    this.#metrics.verifyTime.set(Number.NaN);
    this.#job = new BackgroundJob(options, {
      name: 'state-check',
      everyMs: Math.min(LOOK_MS, options.settings.verifyEveryMs / 4 || LOOK_MS),
      first: FIRST_REST_MS,
      run: (signal) => this.#round(signal),
    });
  }

  get #isRequested(): boolean {
    return this.#answered < this.#requests;
  }

  /** Lets the checks that are running continue at full speed. */
  hurry(): void {
    this.#hurries++;
  }

  /** Starts a check at full speed, after hurrying those that are running. */
  request(): void {
    this.#requests++;
    this.#job.wake();
  }

  /** Hurries the first check, and resolves once it has passed. */
  async whenChecked(signal: Cancellation): Promise<void> {
    const { store, clock } = this.#options;
    if (store.checkedAtMs === undefined) this.#job.wake();
    while (store.checkedAtMs === undefined) {
      signal.throwIfAborted();
      if (this.#isOver)
        throw new StrongroomError(
          'node.stopping',
          'The node stops before its state has passed a check',
        );
      this.hurry();
      await sleep(clock, POLL_MS, signal);
    }
  }

  /** Reports the result of the requested check. With `start`, it requests one first. */
  async progress({ start }: { readonly start: boolean }): Promise<NodeProgress> {
    if (start) this.request();
    for (let waitedMs = 0; this.#isRequested; waitedMs += POLL_MS) {
      if (waitedMs >= RESPONSE_MS) return { state: 'running', reason: 'reading its state' };
      await sleep(this.#options.clock, POLL_MS);
    }
    return { state: this.#failure === undefined ? 'done' : 'failed', reason: this.#failure ?? '' };
  }

  /** Runs a read that checks the whole state, and acts on its result. @returns why it failed, if it did */
  async pass(
    read: (pause: Pause) => Promise<{ readonly records: number }>,
    signal: Cancellation,
  ): Promise<string | undefined> {
    const { store, settings, clock, log } = this.#options;
    const { revision } = store;
    const startMs = clock.monotonicMs();
    try {
      const { records } = await read(this.#pauses(signal));
      this.#dueAtMs =
        startMs + (settings.verifyEveryMs || Number.POSITIVE_INFINITY) * SCHEDULE_SLACK;
      const durationMs = clock.monotonicMs() - startMs;
      this.#metrics.verifyDuration.set(durationMs / 1000);
      const file = store.removedFile();
      this.#note(file === undefined ? 1 : 0);
      // The node stays in service, because its open files may be the last copy of the data.
      if (file !== undefined) {
        const failure = `${file} was removed, so the state will not survive a restart. Save a snapshot from this node, then move its state folder aside and restart it`;
        log.error({ error: failure }, 'A file of the state is gone');
        return failure;
      }
      log.info({ revision, records, durationMs }, 'Read the whole state: it is intact');
      return undefined;
    } catch (error) {
      if (!signal.aborted) this.#failed(error);
      return errorMessage(error);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    return this.#job[Symbol.asyncDispose]();
  }

  async #round(signal: Cancellation): Promise<void> {
    const { store, clock } = this.#options;
    const requests = this.#requests;
    if (!this.#isRequested && clock.monotonicMs() < this.#dueAtMs) return;
    const failure = await this.pass((pause) => store.verify(signal, pause), signal);
    if (requests > this.#answered) this.#failure = failure;
    this.#answered = requests;
  }

  #pauses(signal: Cancellation): Pause {
    const { store, settings, clock } = this.#options;
    const isFirst = store.checkedAtMs === undefined;
    const limits = {
      isFirst,
      recordsPerSecondMax: settings.verifyRecordsPerSecondMax,
      yieldsForMs: isFirst ? SHORT_YIELD_MS : settings.verifyEveryMs / 2,
    };
    const pause = passPauses({ clock, scans: store.scans }, limits, signal);
    const hurries = this.#hurries;
    return (records) =>
      this.#isRequested || this.#hurries > hurries ? Promise.resolve() : pause(records);
  }

  #failed(error: unknown): void {
    const { outOfService, log } = this.#options;
    if (hasCode(error, 'store.corrupt')) {
      this.#isOver = true;
      this.#note(0);
    }
    // A disk that refuses a read does not prove damage, but the node is not healthy either.
    if (hasCode(error, 'store.corrupt', 'store.disk-failed')) outOfService(error);
    // A snapshot can contain the order for a pass over a state that was never on this node.
    else if (!hasCode(error, 'store.compacted'))
      log.error({ error: String(error) }, 'Could not finish a check of the whole state');
  }

  #note(result: 0 | 1): void {
    this.#metrics.verifyOk.set(result);
    this.#metrics.verifyTime.set(this.#options.clock.wallMs() / 1000);
  }
}
