import { availableParallelism, cpus, freemem } from 'node:os';
import { performance } from 'node:perf_hooks';
import { unusedBytes } from '../machine/memory/memory-metrics.ts';

/** Above this share of its time, the main process is busy. */
const BUSY = 0.75;
/** Unless a whole core is idle, a worker takes time from the main process, and helps only if that has no time left. */
const SATURATED = 0.95;
/** With less of a core idle, a worker gives little, and makes writes and single reads slower. */
const IDLE_CORES_MIN = 0.75;
/** If less of the machine's processor time is idle, it has no capacity for another process. */
const IDLE_MIN = 0.2;
/** Free memory required for another worker, which needs a third of this, and more for a large state. */
const MEMORY_BYTES_MIN = 512 * 1024 * 1024;
/** How many checks in a row the main process must be busy before a worker is added. */
const ROUNDS = 10;
/** A worker applies every write of the cluster and answers none, so it needs this many requests for each to pay off. */
const REQUESTS_PER_WRITE_MIN = 2;

/** Below this share of its time, a worker is quiet. */
const QUIET = 0.1;
/** How long it must be quiet on average before it can go. A new one would have to copy the state again. */
const QUIET_MS = 300_000;

/** How long the event loop of a process has waited and worked, in milliseconds. */
export interface LoopTimes {
  readonly idle: number;
  readonly active: number;
}

/** Counters of this process and its machine. Times are in milliseconds. */
export interface LoadSample {
  readonly loop: LoopTimes;
  readonly machine: { readonly idle: number; readonly all: number };
  readonly freeBytes: number;
  /** The requests that have arrived at this process. */
  readonly requests: number;
  /** The log entries that it has applied. */
  readonly writes: number;
}

export function sampleLoad(counts: Pick<LoadSample, 'requests' | 'writes'>): LoadSample {
  const loop = performance.eventLoopUtilization();
  return { ...counts, loop, machine: machineTimes(), freeBytes: freeMemory() };
}

/**
 * Finds out whether one more process would help: this one is busy all the time, mostly with requests that write
 * nothing, and the machine has capacity.
 */
export class Load {
  #before: LoadSample | undefined;
  #busyRounds = 0;
  #helpfulRounds = 0;

  /** How many processes of this node can work at the same time. */
  static get processesMax(): number {
    return availableParallelism();
  }

  /** Whether this process has been busy in the last checks, whatever the machine has left. */
  get isBusy(): boolean {
    return this.#busyRounds >= ROUNDS;
  }

  /** Whether another worker should be started. Call it once a second. */
  needsWorker(now: LoadSample): boolean {
    const before = this.#before ?? now;
    this.#before = now;
    const { activeMs, allMs } = spent(before.loop, now.loop);
    this.#busyRounds = activeMs > BUSY * allMs ? this.#busyRounds + 1 : 0;
    this.#helpfulRounds = wouldHelp(before, now) ? this.#helpfulRounds + 1 : 0;
    if (this.#helpfulRounds < ROUNDS || now.freeBytes < MEMORY_BYTES_MIN) return false;
    this.#helpfulRounds = 0;
    return true;
  }
}

/** Finds out whether a worker has had little to do. It takes an average, because an idle process has short peaks, too. */
export class QuietWatch {
  #start: LoopTimes | undefined;
  #wasQuiet = false;

  /** Whether the last period was quiet. */
  get wasQuiet(): boolean {
    return this.#wasQuiet;
  }

  note(now: LoopTimes): void {
    this.#start ??= now;
    const { activeMs, allMs } = spent(this.#start, now);
    // A period also ends as soon as it can no longer be quiet, so that the next one begins near the end of a burst.
    if (allMs < QUIET_MS && activeMs < QUIET * QUIET_MS) return;
    this.#start = now;
    this.#wasQuiet = activeMs < QUIET * allMs;
  }

  reset(): void {
    this.#start = undefined;
    this.#wasQuiet = false;
  }
}

function spent(before: LoopTimes, now: LoopTimes) {
  const activeMs = now.active - before.active;
  return { activeMs, allMs: activeMs + now.idle - before.idle };
}

function wouldHelp(before: LoadSample, now: LoadSample): boolean {
  const { activeMs, allMs } = spent(before.loop, now.loop);
  const idleMs = now.machine.idle - before.machine.idle;
  return (
    activeMs > (idleMs >= allMs ? BUSY : SATURATED) * allMs &&
    idleMs > IDLE_CORES_MIN * allMs &&
    idleMs > IDLE_MIN * (now.machine.all - before.machine.all) &&
    now.requests - before.requests > REQUESTS_PER_WRITE_MIN * (now.writes - before.writes)
  );
}

/** The memory that this process may still allocate, also considering its container's limit and its setting. */
function freeMemory(): number {
  return Math.min(process.availableMemory?.() ?? freemem(), unusedBytes());
}

function machineTimes(): { readonly idle: number; readonly all: number } {
  let [idle, all] = [0, 0];
  for (const { times } of cpus()) {
    idle += times.idle;
    all += times.user + times.nice + times.sys + times.idle + times.irq;
  }
  return { idle, all };
}
