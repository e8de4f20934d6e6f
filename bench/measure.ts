import { existsSync, readFileSync } from 'node:fs';

const CLOCK_TICKS_PER_SECOND = 100;

/** Processor time (user and system) that a process has used so far, from /proc. */
export function cpuMicroseconds(pid: number): number {
  return microsecondsIn(`/proc/${pid}/stat`);
}

/** The same for its main thread alone. */
export function threadMicroseconds(pid: number): number {
  return microsecondsIn(`/proc/${pid}/task/${pid}/stat`);
}

function microsecondsIn(path: string): number {
  const stat = readFileSync(path, 'utf8');
  // The command name may contain spaces and brackets, so fields are counted from its closing one.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const ticks = Number(fields[11]) + Number(fields[12]);
  return (ticks / CLOCK_TICKS_PER_SECOND) * 1e6;
}

/** The process and all its descendants, because a node's workers and HSM agents count as part of it. */
export function cpuMicrosecondsOfTree(pids: readonly number[]): number {
  return pids.reduce(
    (sum, pid) => sum + cpuMicroseconds(pid) + cpuMicrosecondsOfTree(childrenOf(pid)),
    0,
  );
}

/** The processes that the main thread has started. */
function childrenOf(pid: number): readonly number[] {
  const list = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
  return list.split(' ').filter(Boolean).map(Number);
}

export function quantiles(values: readonly number[]): {
  readonly p50: number;
  readonly p99: number;
} {
  const sorted = Float64Array.from(values).sort();
  const at = (q: number) => sorted[Math.min(sorted.length - 1, Math.floor(q * sorted.length))] ?? 0;
  return { p50: at(0.5), p99: at(0.99) };
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? 0;
}

/** The median, and the quartiles after it. */
export function spread(values: readonly number[]): string {
  const sorted = [...values].sort((a, b) => a - b);
  const [low, high] = [0.25, 0.75].map((share) =>
    (sorted[Math.floor(share * (sorted.length - 1))] ?? Number.NaN).toFixed(2),
  );
  return `${median(values).toFixed(2)} (${low} to ${high})`;
}

/** The memory of a process without mapped files, which the system can reclaim. */
export function privateMegabytes(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  // The line is missing for a process that has just exited.
  return Number(/^RssAnon:\s+(\d+)/m.exec(status)?.[1] ?? 0) / 1024;
}

/** The same with its descendants, such as a node's workers and HSM processes. */
export function privateMegabytesOfTree(pid: number): number {
  try {
    return childrenOf(pid).reduce(
      (sum, child) => sum + privateMegabytesOfTree(child),
      privateMegabytes(pid),
    );
  } catch (error) {
    // The process has ended since its parent listed it.
    if (existsSync(`/proc/${pid}/status`)) throw error;
    return 0;
  }
}

const PEAK_LOOK_MS = 50;

/** Samples the private memory of processes until it is disposed. */
export class PeakMemory implements Disposable {
  /** The most that each process has had. */
  megabytes: readonly number[] = [];
  readonly #timer: NodeJS.Timeout;

  constructor(pids: readonly number[], measure = privateMegabytes) {
    this.#timer = setInterval(() => {
      this.megabytes = pids.map((pid, at) => Math.max(measure(pid), this.megabytes[at] ?? 0));
    }, PEAK_LOOK_MS);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }
}
