import type { Clock, Timer } from '../../src/lib/index.ts';

interface Event {
  readonly atMs: number;
  readonly order: number;
  readonly run: () => void;
}

/** Limit for one seed. No normal run needs as many events, so reaching it indicates an endless loop. */
const EVENTS_MAX = 2_000_000;
/** A turn of the real event loop costs more than most events. */
const EVENTS_A_TURN = 500;

const afterTurn = (resolve: () => void) => void setImmediate(resolve);
/** Within a promise's callback, the next tick comes when no other such callback is left. */
const afterPromises = (resolve: () => void) => process.nextTick(resolve);

/**
 * Simulated time. Events run in the order of their time, or of their creation if the times are equal. All pending
 * promises settle between two events, so a run depends only on its seed.
 */
export class Scheduler {
  /** A binary heap with the earliest event first. */
  readonly #heap: Event[] = [];
  #nowMs = 0;
  #made = 0;
  #run = 0;

  get nowMs(): number {
    return this.#nowMs;
  }

  get eventsRun(): number {
    return this.#run;
  }

  after(delayMs: number, run: () => void): void {
    this.#made += 1;
    this.#push({ atMs: this.#nowMs + Math.max(0, delayMs), order: this.#made, run });
  }

  /** Runs events until `untilMs`, or until `isDone` returns true. */
  async runUntil(untilMs: number, isDone: () => boolean = () => false): Promise<void> {
    for (let step = 0; ; step++) {
      await new Promise<void>(step % EVENTS_A_TURN === 0 ? afterTurn : afterPromises);
      if (isDone()) return;
      const next = this.#heap[0];
      if (next === undefined || next.atMs > untilMs) break;
      this.#pop();
      this.#nowMs = next.atMs;
      this.#run += 1;
      if (this.#run > EVENTS_MAX) throw new Error(`More than ${EVENTS_MAX} events in one run`);
      next.run();
    }
    this.#nowMs = untilMs;
  }

  #push(event: Event): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >>> 1;
      const above = heap[parent];
      if (above === undefined || !isBefore(event, above)) break;
      heap[at] = above;
      at = parent;
    }
    heap[at] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      let below = heap[child];
      if (below === undefined) break;
      const right = heap[child + 1];
      if (right !== undefined && isBefore(right, below)) {
        child += 1;
        below = right;
      }
      if (!isBefore(below, last)) break;
      heap[at] = below;
      at = child;
    }
    heap[at] = last;
  }
}

function isBefore(a: Event, b: Event): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

/** The time of one process. It may run fast or slow, pause, and end with the process. */
export class ProcessTime {
  readonly clock: Clock;
  readonly #scheduler: Scheduler;
  #rate: number;
  /** The clock's value at its last change of rate, and the simulated time of that change. */
  #reportedMs: number;
  #sinceMs: number;
  #wallOffsetMs = 0;
  /** Callbacks that wait while the process is frozen. */
  #held: (() => void)[] | undefined;
  #isAlive = true;

  constructor(scheduler: Scheduler, rate: number) {
    this.#scheduler = scheduler;
    this.#rate = rate;
    this.#reportedMs = scheduler.nowMs;
    this.#sinceMs = scheduler.nowMs;
    this.clock = {
      monotonicMs: () => this.#monotonicMs(),
      wallMs: () => 1.7e12 + this.#wallOffsetMs + this.#monotonicMs(),
      after: (delayMs, callback) => this.#timer(delayMs / this.#rate, callback),
    };
  }

  /** Sets the clock's rate from now on. Timers that are already running are unaffected. */
  runAt(rate: number, wallOffsetMs: number): void {
    this.#reportedMs = this.#monotonicMs();
    this.#sinceMs = this.#scheduler.nowMs;
    this.#rate = rate;
    this.#wallOffsetMs = wallOffsetMs;
  }

  #monotonicMs(): number {
    return this.#reportedMs + (this.#scheduler.nowMs - this.#sinceMs) * this.#rate;
  }

  get rate(): number {
    return this.#rate;
  }

  soon = (callback: () => void): void => this.after(0, callback);

  /** Runs `callback` unless the process has ended by then. Waits if the process is paused. */
  after(delayMs: number, callback: () => void): void {
    this.#scheduler.after(delayMs, () => {
      if (!this.#isAlive) return;
      if (this.#held === undefined) callback();
      else this.#held.push(callback);
    });
  }

  /** Simulates SIGSTOP, until `thaw`. */
  freeze(): void {
    this.#held ??= [];
  }

  /** Runs the callbacks that became due in the meantime, in their order. */
  thaw(): void {
    const held = this.#held;
    this.#held = undefined;
    for (const callback of held ?? []) this.after(0, callback);
  }

  get isFrozen(): boolean {
    return this.#held !== undefined;
  }

  get isOver(): boolean {
    return !this.#isAlive;
  }

  end(): void {
    this.#isAlive = false;
  }

  #timer(delayMs: number, callback: () => void): Timer {
    let isCancelled = false;
    this.after(delayMs, () => {
      if (!isCancelled) callback();
    });
    return {
      cancel: () => {
        isCancelled = true;
      },
    };
  }
}
