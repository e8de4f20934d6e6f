import type { VaultClient } from '../environments/environment.ts';
import type { Instruments, Timing } from '../environments/instruments.ts';
import { finding, type Observed, type Probe } from './evidence.ts';

/** @throws Error if the environment does not have it. */
export function instrument<Name extends keyof Instruments>(
  cluster: Observed,
  name: Name,
): NonNullable<Instruments[Name]> {
  const found = cluster.instruments?.[name];
  if (found === undefined) throw new Error(`the ground has no instrument "${name}"`);
  return found;
}

/** Returns a function that calls one node, without retries. */
export const callAt = (cluster: Observed, node: string): VaultClient['call'] =>
  instrument(cluster, 'callAt')(node);

/** The same for the leader, or for another unsealed node while there is none. */
export async function callAtLeader(cluster: Observed): Promise<VaultClient['call']> {
  const { leader, nodes } = await cluster.observe();
  const node = leader ?? nodes.find(({ seal }) => seal === 'unsealed')?.name;
  if (node === undefined) throw new Error('no unsealed node responded');
  return callAt(cluster, node);
}

/** Runs `use` with a client like those of the workloads. */
export async function withClient<Result>(
  cluster: Observed,
  use: (client: VaultClient) => Promise<Result>,
): Promise<Result> {
  const client = await cluster.client();
  try {
    return await use(client);
  } finally {
    await client.close();
  }
}

/** The metrics of one node at one moment. */
export class NodeMetrics {
  readonly #lines: readonly string[];

  /** Reads all metrics. The token of a running cluster may not be allowed to, so its faults must use `ofStatus`. */
  static async read(cluster: Observed, node: string): Promise<NodeMetrics> {
    return new NodeMetrics((await callAt(cluster, node)('cluster.metrics', {})).text);
  }

  /** Reads the start time and the metrics of audit sinks and HSM calls, which every token of a game day may do. */
  static async ofStatus(cluster: Observed, node: string): Promise<NodeMetrics> {
    return new NodeMetrics((await callAt(cluster, node)('cluster.statusMetrics', {})).text);
  }

  private constructor(text: string) {
    this.#lines = text.split('\n');
  }

  /** Changes when the node restarts, which resets its counters. */
  get startedAt(): number {
    return this.sum('process_start_time_seconds');
  }

  /** The values of a metric, by the text of their labels. */
  series(name: string): ReadonlyMap<string, number> {
    const own = this.#lines.filter(
      (line) => line.startsWith(`${name} `) || line.startsWith(`${name}{`),
    );
    return new Map(
      own.map((line) => {
        const space = line.lastIndexOf(' ');
        return [line.slice(name.length, space), Number(line.slice(space))];
      }),
    );
  }

  /** @param label selects series, such as `port="api"`. */
  sum(name: string, label = ''): number {
    const selected = [...this.series(name)].filter(([labels]) => labels.includes(label));
    return selected.reduce((total, [, value]) => total + value, 0);
  }

  /** The totals of a histogram of seconds. */
  timing(name: string, label = ''): Timing {
    const totalMs = this.sum(`${name}_sum`, label) * 1_000;
    return { count: this.sum(`${name}_count`, label), totalMs };
  }
}

/** Returns a probe for a line that the node logs from now on. */
export async function logs(cluster: Observed, node: string, pattern: RegExp): Promise<Probe> {
  const mark = (await cluster.logSince?.(node, Number.MAX_SAFE_INTEGER))?.length ?? 0;
  return async () => {
    const [text] = pattern.exec((await cluster.logSince?.(node, mark))?.text ?? '') ?? [];
    return finding(text !== undefined, `${node} logged "${text}"`, `${node} logged nothing of it`);
  };
}
