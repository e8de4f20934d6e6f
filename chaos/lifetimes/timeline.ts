import { sleep, waitingClock } from '../../src/lib/index.ts';
import type { Period } from './judge.ts';

/** Shorter than the time that a consumer has in reserve with the shortest TTL. */
const STALL_MS = 700;
/** For this long after a fault, an election or a lost request may still slow the cluster. */
export const SETTLE_MS = 10_000;
const RETRY = { pauseMs: 500, forMs: 90_000 };

/** The time of one seed, and what happened to all its consumers. */
export class Timeline {
  readonly outages: Period[] = [];
  readonly signal: AbortSignal;
  readonly #onStory: (line: string) => void;
  readonly #startedAtMs = performance.now();
  readonly #slow: (Period & { readonly needsServer: boolean })[] = [];

  constructor(signal: AbortSignal, onStory: (line: string) => void) {
    this.signal = signal;
    this.#onStory = onStory;
  }

  get nowMs(): number {
    return Math.round(performance.now() - this.#startedAtMs);
  }

  /** The slow steps that no fault explains, joined where they overlap. */
  get stalls(): readonly Period[] {
    const joined: { fromMs: number; toMs: number }[] = [];
    for (const { fromMs, toMs, needsServer } of this.#slow.toSorted(
      (a, b) => a.fromMs - b.fromMs,
    )) {
      if (
        needsServer &&
        this.outages.some((one) => one.fromMs < toMs && toMs < one.toMs + SETTLE_MS)
      )
        continue;
      const last = joined.at(-1);
      if (last !== undefined && fromMs <= last.toMs) last.toMs = Math.max(last.toMs, toMs);
      else joined.push({ fromMs, toMs });
    }
    return joined;
  }

  note(text: string): void {
    this.#onStory(`${new Date().toISOString()} ${(this.nowMs / 1_000).toFixed(1)} s: ${text}`);
  }

  /** Records a stall if the timer is late. @throws if the seed has ended. */
  async wait(ms: number): Promise<void> {
    const dueMs = this.nowMs + ms;
    await sleep(waitingClock, ms, this.signal);
    this.signal.throwIfAborted();
    this.#record(dueMs, false);
  }

  /** Records a stall if a step that takes milliseconds on a quiet machine is slow. */
  async timed<T>(
    step: () => Promise<T>,
    { needsServer }: { readonly needsServer: boolean },
  ): Promise<T> {
    const fromMs = this.nowMs;
    return await step().finally(() => this.#record(fromMs, needsServer));
  }

  /** Repeats an operator's step through an outage. */
  async repeat<T>(step: () => Promise<T>): Promise<T> {
    for (const deadlineMs = this.nowMs + RETRY.forMs; ; await this.wait(RETRY.pauseMs)) {
      try {
        return await step();
      } catch (error) {
        if (this.nowMs > deadlineMs) throw error;
      }
    }
  }

  #record(fromMs: number, needsServer: boolean): void {
    if (this.nowMs - fromMs > STALL_MS) this.#slow.push({ fromMs, toMs: this.nowMs, needsServer });
  }
}
