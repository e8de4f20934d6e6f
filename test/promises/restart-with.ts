import type { NodeProcess } from '../../chaos/index.ts';
import type { TestCluster } from '../harness/cluster.ts';

/** One step of an upgrade or a rollback. */
export async function restartWith(
  cluster: TestCluster,
  node: NodeProcess,
  program: string,
): Promise<void> {
  await node.stop();
  node.useProgram(program);
  await node.start();
  await cluster.untilSettled();
}
