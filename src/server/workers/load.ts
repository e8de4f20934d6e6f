import { availableParallelism, cpus, freemem } from 'node:os';
import { performance } from 'node:perf_hooks';
import { unusedBytes } from '../memory/memory-metrics.ts';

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

/** Counters of this process and its machine. Times are in milliseconds. */
export interface LoadSample {
  readonly loop: { readonly idle: number; readonly active: number };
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

  /** How many processes of this node can work at the same time. */
  static get processesMax(): number {
    return availableParallelism();
  }

  /** Whether another worker should be started. Call it once a second. */
  needsWorker(now: LoadSample): boolean {
    const isHelpful = this.#before !== undefined && wouldHelp(this.#before, now);
    this.#before = now;
    this.#busyRounds = isHelpful ? this.#busyRounds + 1 : 0;
    if (this.#busyRounds < ROUNDS || now.freeBytes < MEMORY_BYTES_MIN) return false;
    this.#busyRounds = 0;
    return true;
  }
}

function wouldHelp(before: LoadSample, now: LoadSample): boolean {
  const activeMs = now.loop.active - before.loop.active;
  const allMs = activeMs + now.loop.idle - before.loop.idle;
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
