import type { Clock, ClockJump, UndecidedJump } from '../../src/lib/index.ts';

/** A clock that only the test advances. Timers fire when it passes them. */
export class SteppedClock implements Clock {
  nowMs = Date.UTC(2026, 0, 1);
  /** Error of the wall clock. */
  wallErrorMs = 0;
  /** Set while the error of the wall clock is a jump that is in doubt. */
  landedAtMs: number | undefined;
  undecided: UndecidedJump | undefined;
  #timers: { readonly atMs: number; readonly callback: () => void }[] = [];

  monotonicMs(): number {
    return this.nowMs;
  }

  wallMs(): number {
    return this.nowMs + this.wallErrorMs;
  }

  jump(): ClockJump | undefined {
    const { nowMs: steadyMs, landedAtMs } = this;
    return landedAtMs === undefined ? undefined : { steadyMs, landedAtMs };
  }

  undecidedJump(): UndecidedJump | undefined {
    return this.undecided;
  }

  /** Lets the wall clock jump, in a way that a node doubts. With 0, the clock is right again. */
  jumpBy(errorMs: number): void {
    this.wallErrorMs = errorMs;
    this.landedAtMs = errorMs === 0 ? undefined : this.wallMs();
  }

  after(delayMs: number, callback: () => void) {
    const timer = { atMs: this.nowMs + delayMs, callback };
    this.#timers.push(timer);
    return {
      cancel: () => {
        this.#timers = this.#timers.filter((one) => one !== timer);
      },
    };
  }

  advance(byMs: number): void {
    this.nowMs += byMs;
    const due = this.#timers.filter((one) => one.atMs <= this.nowMs);
    this.#timers = this.#timers.filter((one) => one.atMs > this.nowMs);
    for (const timer of due) timer.callback();
  }
}
