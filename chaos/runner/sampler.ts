import { sleep } from '../../src/lib/index.ts';
import type { Cluster } from '../environments/environment.ts';
import { machineClock } from '../environments/machine-clock.ts';
import type { Entry, History } from '../history/history.ts';
import { processorTimes } from './busy-machine.ts';
import type { ProcessorTimes, Sample } from './record.ts';
import { statsOf } from './statistics.ts';

const EVERY_MS = 500;

/** Regularly samples the state of the cluster and its clients. */
export class Sampler {
  readonly samples: Sample[] = [];
  readonly #cluster: Cluster;
  readonly #histories: readonly History[];
  readonly #now: () => number;
  /** Number of entries of each history that were already counted. */
  readonly #counted: number[];
  #lastAt: number;
  /** The runner's processor times. Undefined in the simulation, whose time doesn't depend on the machine. */
  #processorTimes: ProcessorTimes | undefined;

  constructor(cluster: Cluster, histories: readonly History[], now: () => number) {
    this.#cluster = cluster;
    this.#histories = histories;
    this.#now = now;
    this.#counted = histories.map(() => 0);
    this.#lastAt = now();
    this.#processorTimes = cluster.clock === machineClock ? processorTimes() : undefined;
  }

  /** Takes samples and reports each of them until the signal is aborted. */
  async run(signal: AbortSignal, onSample: (sample: Sample) => void): Promise<void> {
    while (!signal.aborted) {
      const began = this.#now();
      const sample = await this.#take();
      this.samples.push(sample);
      onSample(sample);
      await sleep(this.#cluster.clock, EVERY_MS - (this.#now() - began), signal);
    }
  }

  async #take(): Promise<Sample> {
    const observation = await this.#cluster.observe();
    const at = this.#now();
    const entries = this.#fresh();
    const elapsedMs = at - this.#lastAt;
    this.#lastAt = at;
    const of = (effect: Entry['effect']) =>
      statsOf(
        entries.filter((entry) => entry.effect === effect),
        elapsedMs,
      );
    const processor = this.#processor();
    return {
      at,
      observation,
      writes: of('write'),
      reads: of('read'),
      ...(processor === undefined ? {} : { processor }),
    };
  }

  #processor(): ProcessorTimes | undefined {
    const before = this.#processorTimes;
    if (before === undefined) return undefined;
    this.#processorTimes = processorTimes();
    if (this.#processorTimes === undefined) return undefined;
    const { usedMs, waitedMs } = this.#processorTimes;
    return { usedMs: usedMs - before.usedMs, waitedMs: waitedMs - before.waitedMs };
  }

  #fresh(): readonly Entry[] {
    return this.#histories.flatMap((history, at) => {
      const from = this.#counted[at] ?? 0;
      this.#counted[at] = history.entries.length;
      return history.entries.slice(from);
    });
  }
}
