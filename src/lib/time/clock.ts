/** A timer that can be cancelled. Cancelling it twice, or after it fired, does nothing. */
export interface Timer {
  cancel(): void;
}

/** A jump of the wall time that may be a mistake. */
export interface ClockJump {
  /** What the time would be now without the jump. */
  readonly steadyMs: number;
  /** The time right after the jump. */
  readonly landedAtMs: number;
}

/** A forward jump of the machine's clock that the voters have not judged. */
export interface UndecidedJump {
  /** The part that `wallMs` does not follow yet. */
  readonly aheadMs: number;
  /** The monotonic time at which it was noticed. */
  readonly sinceMs: number;
}

/** The only source of time, so that a whole cluster can run on simulated time. */
export interface Clock {
  /** Milliseconds on a clock that never goes back. Only differences mean anything. */
  monotonicMs(): number;
  /** Milliseconds since the Unix epoch. May jump: use it for what people read and for deadlines
   * that outlive a process, never for timeouts. */
  wallMs(): number;
  /** Runs `callback` once, `delayMs` from now. */
  after(delayMs: number, callback: () => void): Timer;
  /** The last jump of `wallMs`, while it is in doubt. Only a node's clock notices jumps. */
  jump?(): ClockJump | undefined;
  undecidedJump?(): UndecidedJump | undefined;
}

/** The earliest time that it may be. Use it for whatever cannot be undone, such as deleting by age. */
export function earliestMs(clock: Pick<Clock, 'wallMs' | 'jump'>): number {
  // The clock is read twice, because it may jump or come back between two calls.
  return Math.min(
    clock.wallMs(),
    clock.jump?.()?.steadyMs ?? Number.POSITIVE_INFINITY,
    clock.wallMs(),
  );
}

/** The latest time that it may be. */
export function latestMs(clock: Pick<Clock, 'wallMs' | 'jump'>): number {
  return Math.max(clock.wallMs(), clock.jump?.()?.steadyMs ?? 0);
}

/** The machine's own clock. Its timers do not keep the process alive. */
export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  after(delayMs, callback) {
    const handle = setTimeout(callback, delayMs);
    handle.unref();
    return { cancel: () => clearTimeout(handle) };
  },
};

/** The machine's clock with timers that keep the process alive, for a program that only waits. */
export const waitingClock: Clock = {
  ...systemClock,
  after(delayMs, callback) {
    const handle = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
};
