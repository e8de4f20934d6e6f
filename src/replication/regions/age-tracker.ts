import type { Clock, StateAge, Timer } from '../../lib/index.ts';

export interface AgeTrackerOptions {
  /** Its owner must request proofs regularly, also while the node is idle. */
  readonly freshness: { stalenessMs(): number; readonly failures: number };
  readonly store: { readonly revision: number };
  /** See `ClusterClock` for the two properties. */
  readonly clock: Clock & { readonly isIsolated?: boolean; readonly unjudgedMs?: number };
  /** A time that also advances while the machine is suspended. */
  readonly machineMs: () => number;
  readonly electionMs: number;
  /** Whether any read may rely on the age instead of a read index. */
  readonly readsLocally: () => boolean;
  /** Whether nothing may be served from the state, such as after it has diverged. */
  readonly isVoid?: () => boolean;
  /** Called before each result, so that the node's time can cover the same gaps as the age. */
  readonly onState?: (inOutage: boolean) => void;
}

const TICK_MS = 250;
/** A node counts as being in an outage after this long without a proof. */
export const OUTAGE_BEGINS_MS = 3_000;
/** A state is late at half the age of an outage. The other half is counted in ticks, which a stalled process misses. */
const LATE_TICKS = OUTAGE_BEGINS_MS / 2 / TICK_MS;
/** A node counts as cut off once its proofs have failed for this many election timeouts. */
const CUT_OFF_ELECTIONS = 4;
/** Smaller differences between the clocks are rounding. */
const JUMP_MS_MIN = 50;
/** How far the node's time may fall back in an outage. Beyond that, expired tokens would work again. */
const BEHIND_MS_MAX = 30_000;

/**
 * Knows the age of the state over hours and days, and whether the node is in an outage. It adds what the monotonic
 * clock of `Freshness` misses: suspensions and restarts. A wrong clock can only make the state count as older, unless
 * it hides such a gap. See docs/design/region-outages.md.
 */
export class AgeTracker implements Disposable {
  readonly #options: AgeTrackerOptions;
  #timer: Timer;
  #lateTicks = -LATE_TICKS;
  #failingTicks = 0;
  /** The machine's time minus the monotonic time, when it last changed. */
  #offsetMs: number;
  /** How far the machine's time has jumped ahead since the last proof, and when that was noticed. */
  #jump = { ms: 0, atMs: Number.NEGATIVE_INFINITY };
  /** The last proof, in monotonic time and in the node's time. */
  #proof = { atMs: Number.NEGATIVE_INFINITY, wallMs: 0 };
  /** The monotonic time of an earlier process's proof. */
  #resumedAtMs = Number.NEGATIVE_INFINITY;
  #acknowledged = { revision: 0, atMs: 0 };

  constructor(options: AgeTrackerOptions) {
    this.#options = options;
    this.#offsetMs = options.machineMs() - options.clock.monotonicMs();
    this.#timer = options.clock.after(TICK_MS, () => this.#tick());
  }

  state(): StateAge {
    const { freshness, clock, store, electionMs, isVoid } = this.#options;
    const nowMs = clock.monotonicMs();
    const provenMs = freshness.stalenessMs();
    const inOutage = provenMs > OUTAGE_BEGINS_MS && this.#lateTicks >= LATE_TICKS;
    const isFailing =
      freshness.failures > 0 && this.#failingTicks * TICK_MS >= CUT_OFF_ELECTIONS * electionMs;
    // The proof of an earlier process counts only in an outage, so a connected node catches up first.
    const atMs = Math.max(nowMs - provenMs, inOutage ? this.#resumedAtMs : -Infinity);
    const ageMs = nowMs - atMs + this.#jumpedSince(atMs, nowMs);
    this.#options.onState?.(inOutage);
    if (atMs > this.#proof.atMs + JUMP_MS_MIN)
      this.#proof = { atMs, wallMs: clock.wallMs() - ageMs };
    // An isolated clock follows every step ahead, so only the voters can set it back.
    const isClockBehind =
      clock.isIsolated !== true && clock.wallMs() < this.#proof.wallMs + ageMs - BEHIND_MS_MAX;
    const lacksWrite =
      store.revision < this.#acknowledged.revision &&
      atMs <= this.#acknowledged.atMs &&
      this.#options.readsLocally();
    const isUnknown = isClockBehind || lacksWrite || isVoid?.() === true;
    return {
      // A proof says nothing about the time, so the limits also bound how far that may be ahead.
      ageMs: isUnknown ? Number.POSITIVE_INFINITY : Math.max(ageMs, clock.unjudgedMs ?? 0),
      inOutage,
      isCutOff: inOutage && isFailing,
    };
  }

  /** Continues with the age that an earlier process has recorded, including the downtime. */
  resume(ageMs: number): void {
    const { clock, freshness } = this.#options;
    if (Number.isFinite(freshness.stalenessMs())) return;
    const nowMs = clock.monotonicMs();
    this.#resumedAtMs = nowMs - ageMs;
    // The downtime includes the jumps since this process started.
    this.#jumpedSince(nowMs, nowMs);
    this.#jump.ms = 0;
  }

  /** Makes the age unknown until the state has a write that this node is about to acknowledge. */
  requireRevision(revision: number): void {
    this.#acknowledged = {
      revision: Math.max(revision, this.#acknowledged.revision),
      atMs: this.#options.clock.monotonicMs(),
    };
  }

  [Symbol.dispose](): void {
    this.#timer.cancel();
  }

  #jumpedSince(provenAtMs: number, nowMs: number): number {
    if (provenAtMs > this.#jump.atMs) this.#jump.ms = 0;
    const changeMs = this.#options.machineMs() - nowMs - this.#offsetMs;
    if (Math.abs(changeMs) >= JUMP_MS_MIN) {
      this.#offsetMs += changeMs;
      if (changeMs > 0) this.#jump = { ms: this.#jump.ms + changeMs, atMs: nowMs };
    }
    return this.#jump.ms;
  }

  #tick(): void {
    const { freshness, clock } = this.#options;
    const isLate = freshness.stalenessMs() > OUTAGE_BEGINS_MS / 2;
    this.#lateTicks = isLate ? this.#lateTicks + 1 : 0;
    this.#failingTicks = freshness.failures > 0 ? this.#failingTicks + 1 : 0;
    // Notices jumps of the clock while no requests come.
    this.state();
    this.#timer = clock.after(TICK_MS, () => this.#tick());
  }
}
