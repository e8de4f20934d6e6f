import { sleep } from '../../src/lib/index.ts';
import { whyBehind } from '../environments/observation.ts';
import type { Injection } from './fault.ts';

const HEALTHY_MS = 120_000;
const POLL_MS = 100;

/**
 * Resolves when a leader is known and these nodes are unsealed, in a healthy role, and have applied what was committed
 * at the call. Faults that change one node after another wait for this in between, as an operator would. Resolves at
 * once if the fault is over.
 * @throws Error after two minutes.
 */
export async function untilHealthy(
  { cluster, signal }: Pick<Injection, 'cluster' | 'signal'>,
  nodes: readonly string[],
): Promise<void> {
  const deadline = cluster.clock.monotonicMs() + HEALTHY_MS;
  const { commit } = await cluster.observe();
  while (!signal.aborted) {
    const seen = await cluster.observe();
    if (nodes.every((node) => whyBehind(seen, node, commit) === undefined)) return;
    if (cluster.clock.monotonicMs() > deadline)
      throw new Error(`${nodes.join(', ')}: not healthy within ${HEALTHY_MS} ms`);
    await sleep(cluster.clock, POLL_MS, signal);
  }
}
