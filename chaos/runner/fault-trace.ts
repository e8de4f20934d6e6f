import { sleep } from '../../src/lib/index.ts';
import type { Cluster } from '../environments/environment.ts';
import type { Fault } from '../faults/fault.ts';

const LOOK_MS = 250;

/**
 * Checks in the nodes' logs whether they felt a fault. A fault that left no trace may have had no effect, and then its
 * run proves nothing.
 */
export class FaultTrace {
  readonly #cluster: Cluster;
  readonly #pattern: RegExp | undefined;
  readonly #marks = new Map<string, number>();

  constructor(cluster: Cluster, { felt }: Fault) {
    this.#cluster = cluster;
    this.#pattern = cluster.logSince === undefined ? undefined : felt;
  }

  /**
   * Marks the current end of the logs. Must be called before the fault is injected.
   * @param nodes the affected nodes; empty for all.
   */
  async begin(nodes: readonly string[]): Promise<void> {
    if (this.#pattern === undefined) return;
    const named = nodes.length > 0 ? nodes : this.#cluster.nodes.map(({ name }) => name);
    for (const node of named) this.#marks.set(node, (await this.#logSince(node, 0)).length);
  }

  /**
   * Waits for the trace until the time is up or `signal` is aborted.
   * @returns undefined if such a fault leaves no trace or the environment has no logs.
   */
  async wasFelt(waitMs: number, signal: AbortSignal): Promise<boolean | undefined> {
    if (this.#pattern === undefined || this.#marks.size === 0) return undefined;
    const { clock } = this.#cluster;
    const until = clock.monotonicMs() + waitMs;
    for (;;) {
      if (await this.#isLogged(this.#pattern)) return true;
      if (signal.aborted || clock.monotonicMs() >= until) return false;
      await sleep(clock, LOOK_MS, signal);
    }
  }

  async #isLogged(pattern: RegExp): Promise<boolean> {
    for (const [node, mark] of this.#marks)
      if (pattern.test((await this.#logSince(node, mark)).text)) return true;
    return false;
  }

  async #logSince(node: string, mark: number) {
    return (await this.#cluster.logSince?.(node, mark)) ?? { text: '', length: 0 };
  }
}
