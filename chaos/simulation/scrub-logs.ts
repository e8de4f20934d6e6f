import { hasCode, invariant } from '../../src/lib/index.ts';
import { anyScale } from './draws.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';

const SCRUB_EVERY_MS = 500;

/** Makes random nodes remove all applied entries from their logs, even if a follower still needs them. */
export function keepScrubbingLogs(cluster: SimulatedCluster): void {
  cluster.every(
    () => SCRUB_EVERY_MS,
    () => void scrub(cluster),
  );
}

async function scrub(cluster: SimulatedCluster): Promise<void> {
  const raft = cluster.anyNode()?.raft;
  if (raft === undefined) return;
  const waitMs = anyScale(cluster.random, 0.1, 500);
  try {
    const index = await raft.scrubLog(
      () => new Promise((resolve) => cluster.scheduler.after(waitMs, () => resolve())),
    );
    const { node, firstIndex } = raft.status();
    invariant(firstIndex > index, 'A scrub has left applied entries', { node, firstIndex, index });
    cluster.count('states', 'scrubbed log');
    cluster.tell(`node ${node} has scrubbed its log up to ${index}`);
  } catch (error) {
    if (!hasCode(error, 'raft.stopped')) cluster.violation ??= error;
  }
}
