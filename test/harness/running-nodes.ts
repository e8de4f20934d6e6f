import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

const NODES_PER_CORE = 4;
const POLL_MS = 200;
/** Workers with short files queue behind each other again and again, so each of their files would take a whole poll. */
const QUEUE_POLL_MS = 5;

/** A cluster, or a waiting worker if it has no nodes. Its file is named TIME-PID-NODES. */
interface Entry {
  readonly name: string;
  readonly pid: number;
  readonly nodes: number;
}

/**
 * Counts the nodes of all workers in a shared folder, so that tests can wait while too many run.
 *
 * No deadlock is possible, because a worker that has nodes never waits, and entries of dead workers don't count. In
 * return, a test that has begun may exceed the limit.
 */
export class RunningNodes {
  readonly #folder: string;
  readonly #nodesMax: number;
  readonly #own = new Set<string>();
  /** Whether this worker has started nodes since the last `reset`. */
  hasStarted = false;

  constructor(folder: string, nodesMax: number) {
    this.#folder = folder;
    this.#nodesMax = nodesMax;
  }

  /** Counts nodes until the result is disposed of. */
  add(nodes: number): Disposable {
    const name = this.#write(nodes);
    this.#own.add(name);
    this.hasStarted = true;
    return { [Symbol.dispose]: () => this.#remove(name) };
  }

  /** Stops counting this worker's nodes, so that a cluster that was never disposed of blocks nobody. */
  reset(): void {
    for (const name of this.#own) this.#remove(name);
    this.hasStarted = false;
  }

  /** Waits until the limit is kept. Workers continue in the order in which they began to wait. */
  async untilWithinLimit(): Promise<void> {
    const ticket = this.#write(0);
    try {
      while (this.#own.size === 0) {
        const waitMs = this.#waitMs(ticket);
        if (waitMs === 0) return;
        await pause(waitMs);
      }
    } finally {
      this.#remove(ticket);
    }
  }

  #waitMs(ticket: string): number {
    const entries = readdirSync(this.#folder).map(parseEntry).filter(isAlive);
    const running = entries.reduce((sum, { nodes }) => sum + nodes, 0);
    const isBehind = entries.some(({ name, nodes }) => nodes === 0 && name < ticket);
    if (running > this.#nodesMax) return POLL_MS;
    return isBehind ? QUEUE_POLL_MS : 0;
  }

  #write(nodes: number): string {
    // All processes of a machine share the monotonic clock.
    const name = `${String(process.hrtime.bigint()).padStart(20, '0')}-${process.pid}-${nodes}`;
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(join(this.#folder, name), '');
    return name;
  }

  #remove(name: string): void {
    this.#own.delete(name);
    rmSync(join(this.#folder, name), { force: true });
  }
}

/** The nodes of this run, which has a temporary folder of its own. */
export const runningNodes = new RunningNodes(
  join(tmpdir(), 'running-nodes'),
  NODES_PER_CORE * availableParallelism(),
);

function parseEntry(name: string): Entry {
  const [, pid, nodes] = name.split('-');
  return { name, pid: Number(pid), nodes: Number(nodes) };
}

function isAlive({ pid }: Entry): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
