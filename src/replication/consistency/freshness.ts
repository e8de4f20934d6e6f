import {
  type Cancellation,
  CancelSource,
  type Clock,
  LinkedCancel,
  StrongroomError,
  type Timer,
} from '../../lib/index.ts';
import type { Revision, Store } from '../../store/index.ts';
import { SharedRound } from '../shared-round.ts';

export interface FreshnessOptions {
  readonly store: Pick<Store, 'revision' | 'whenApplied'>;
  readonly clock: Clock;
  /** Returns an index that was committed after the call, confirmed by a quorum. */
  readonly requestReadIndex: (signal: Cancellation) => Promise<number>;
  /** How often to request an index regularly, so that bounded reads find a fresh state. */
  readonly probeIntervalMs?: number;
}

/** A round without a response after this time has failed, so waiting callers can try another node. */
const ROUND_TIMEOUT_MS = 2000;
/** The most rounds that may wait for their index; a further one replaces the newest. */
const CONFIRMED_MAX = 256;

/**
 * Knows how old the local state can be, without comparing clocks. A read index that was requested at the local time t
 * covers everything that was committed before t. So once it is applied, the state is not older than t. A quorum must
 * confirm the index, because a former leader that is cut off would consider old state fresh.
 */
export class Freshness implements AsyncDisposable {
  readonly #options: FreshnessOptions;
  readonly #round: SharedRound<number>;
  readonly #stop = new CancelSource();
  /** Rounds whose index may not be applied yet, oldest first. */
  readonly #confirmed: { readonly index: number; readonly startMs: number }[] = [];
  #asOfMs = Number.NEGATIVE_INFINITY;
  #confirmedIndex = 0;
  #failures = 0;
  #timer: Timer | undefined;
  #probing = false;

  constructor(options: FreshnessOptions) {
    this.#options = options;
    this.#round = new SharedRound(() => this.#query());
    if (options.probeIntervalMs !== undefined) this.#scheduleProbe(0);
  }

  /** How old the state can be; infinite if nothing was ever confirmed. */
  stalenessMs(): number {
    const { store, clock } = this.#options;
    let first = this.#confirmed[0];
    while (first !== undefined && first.index <= store.revision) {
      this.#asOfMs = Math.max(this.#asOfMs, first.startMs);
      this.#confirmed.shift();
      first = this.#confirmed[0];
    }
    return clock.monotonicMs() - this.#asOfMs;
  }

  /** The number of rounds that have failed since a quorum last confirmed an index. */
  get failures(): number {
    return this.#failures;
  }

  /** The highest index that a quorum has confirmed as committed, whether it is applied here or not. */
  get confirmedIndex(): number {
    return this.#confirmedIndex;
  }

  /**
   * Resolves when everything that was committed before the call is applied here. Callers share rounds.
   *
   * @throws any error of the read index request, and the reason of `signal`.
   */
  async renew(signal: Cancellation): Promise<void> {
    const { store } = this.#options;
    const index = await this.#round.join(signal);
    if (store.revision < index) await store.whenApplied(index as Revision, signal);
  }

  /** An index that was committed after the call; it uses the same rounds as `renew`. */
  confirmed(signal: Cancellation): Promise<number> {
    return this.#round.join(signal);
  }

  /** Reports a committed index that covers everything before `asOfMs`, confirmed by a quorum. */
  confirm(index: number, asOfMs: number): void {
    this.#confirmedIndex = Math.max(this.#confirmedIndex, index);
    this.#failures = 0;
    if (this.#confirmed.length === CONFIRMED_MAX) this.#confirmed.pop();
    this.#confirmed.push({ index, startMs: asOfMs });
  }

  /** Requests a read index for later callers, unless a request is in progress. A failure shows as growing staleness. */
  probe(): void {
    if (this.#probing) return;
    this.#probing = true;
    const done = (): void => {
      this.#probing = false;
    };
    this.#round.join(this.#stop).then(done, done);
  }

  /** Drops all proofs of freshness, because the state was replaced or found to be wrong. */
  forget(): void {
    this.#asOfMs = Number.NEGATIVE_INFINITY;
    this.#confirmed.length = 0;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#timer?.cancel();
    this.#stop.abort(new StrongroomError('node.stopping', 'The node is stopping'));
  }

  async #query(): Promise<number> {
    const { requestReadIndex, clock } = this.#options;
    const startMs = clock.monotonicMs();
    using timeout = new LinkedCancel(this.#stop);
    const timer = clock.after(ROUND_TIMEOUT_MS, () =>
      timeout.abort(
        new StrongroomError(
          'replication.stale',
          'Cannot confirm how fresh the state is: no response',
        ),
      ),
    );
    try {
      const index = await requestReadIndex(timeout);
      this.confirm(index, startMs);
      return index;
    } catch (error) {
      this.#failures++;
      throw error;
    } finally {
      timer.cancel();
    }
  }

  #scheduleProbe(delayMs: number): void {
    const { clock, probeIntervalMs } = this.#options;
    if (this.#stop.aborted || probeIntervalMs === undefined) return;
    this.#timer = clock.after(delayMs, () => {
      this.#scheduleProbe(probeIntervalMs);
      this.probe();
    });
  }
}
