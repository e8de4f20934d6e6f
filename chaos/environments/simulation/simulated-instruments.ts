import type { Clock } from '../../../src/lib/index.ts';
import { type Metrics, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import type { SimulatedNode } from '../../simulation/simulated-node.ts';
import { type Instruments, noTraffic, type Timing, type Traffic } from '../instruments.ts';

/** Reads from simulated nodes and their network what real ones would report. */
export class SimulatedInstruments implements Instruments {
  readonly #machines: ReadonlyMap<string, SimulatedNode>;
  readonly #clock: () => Clock;
  readonly #syncs = new Map<string, Timing>();
  readonly #links: readonly (readonly (Traffic & { from: string; to: string })[])[];

  constructor(
    names: readonly string[],
    machines: ReadonlyMap<string, SimulatedNode>,
    clock: () => Clock,
  ) {
    this.#machines = machines;
    this.#clock = clock;
    this.#links = names.map((from) => names.map((to) => ({ from, to, ...noTraffic() })));
  }

  /** The counters of the link between the nodes with these ids. */
  readonly trafficOf = (from: number, to: number) => this.#links[from - 1]?.[to - 1];

  readonly traffic = () => Promise.resolve(structuredClone(this.#links.flat()));

  readonly syncsOf = (node: string): Timing => this.#syncs.get(node) ?? { count: 0, totalMs: 0 };

  readonly clockOf = (node: string) => {
    const machine = this.#machines.get(node);
    if (machine?.answers !== true) throw new Error(`${node} did not respond`);
    const gainMs = machine.monotonicMs() - this.#clock().monotonicMs();
    return { gainMs, offsetMs: machine.wallMs() - this.#clock().wallMs() - gainMs };
  };

  /** Metrics for a node's Raft driver, which only record how long its syncs take. */
  metricsOf(node: string): Metrics {
    const observe = (seconds: number) => {
      const { count, totalMs } = this.syncsOf(node);
      this.#syncs.set(node, { count: count + 1, totalMs: totalMs + seconds * 1_000 });
    };
    return {
      ...quietMetrics,
      histogram: (options) => ({
        ...quietMetrics.histogram(options),
        ...(options.name === 'strongroom_raft_fsync_seconds' ? { observe } : {}),
      }),
    };
  }
}
