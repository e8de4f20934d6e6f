import { availableParallelism, cpus, freemem } from 'node:os';
import { performance } from 'node:perf_hooks';

/** Above this share of its time, the main process is busy. */
const BUSY = 0.75;
/** If less of the machine's processor time is idle, it has no capacity for another process. */
const IDLE_MIN = 0.2;
/** Free memory required for another worker, which needs a third of this, and more for a large state. */
const MEMORY_BYTES_MIN = 512 * 1024 * 1024;
/** How many checks in a row the main process must be busy before a worker is added. */
const ROUNDS = 10;

/** Finds out whether one more process would help: this one is busy all the time, and the machine is not. */
export class Load {
  #loop = performance.eventLoopUtilization();
  #machine = machineTimes();
  #busyRounds = 0;

  /** How many processes of this node can work at the same time. */
  static get processesMax(): number {
    return availableParallelism();
  }

  /** Whether another worker should be started. Call it once a second. */
  needsWorker(): boolean {
    const loop = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(loop, this.#loop);
    this.#loop = loop;
    const machine = machineTimes();
    const idle = (machine.idle - this.#machine.idle) / Math.max(1, machine.all - this.#machine.all);
    this.#machine = machine;
    this.#busyRounds = utilization > BUSY && idle > IDLE_MIN ? this.#busyRounds + 1 : 0;
    if (this.#busyRounds < ROUNDS || freeMemory() < MEMORY_BYTES_MIN) return false;
    this.#busyRounds = 0;
    return true;
  }
}

/** The memory that this process may still allocate, also considering its container's limit. */
function freeMemory(): number {
  return process.availableMemory?.() ?? freemem();
}

function machineTimes(): { readonly idle: number; readonly all: number } {
  let [idle, all] = [0, 0];
  for (const { times } of cpus()) {
    idle += times.idle;
    all += times.user + times.nice + times.sys + times.idle + times.irq;
  }
  return { idle, all };
}
