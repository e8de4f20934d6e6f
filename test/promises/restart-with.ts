import type { NodeProcess } from '../../chaos/index.ts';
import type { TestCluster } from '../harness/cluster.ts';

/** One step of a rolling update or a rollback. */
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

/** The upgrade from a release before the previous one. */
export async function restartAllWith(cluster: TestCluster, program: string): Promise<void> {
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  for (const node of cluster.nodes) node.useProgram(program);
  await Promise.all(cluster.nodes.map((node) => node.start()));
  await cluster.untilSettled();
}
