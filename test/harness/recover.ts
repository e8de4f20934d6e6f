import { inProcess } from '../promises/in-process.ts';
import { insist, type TestCluster } from './cluster.ts';

/** Runs the command that an operator types on the machine of a node. */
export function recover(cluster: TestCluster, node: number, ...args: readonly string[]) {
  const run = inProcess({ STRONGROOM_FORMAT: 'json' });
  return run(['operator', 'recover', '-c', cluster.node(node).configFile, ...args], '', {});
}

/** Recovers on a node. It retries, because just after its loss a node still counts as the leader. */
export const writeOff = (cluster: TestCluster, node: number) =>
  insist(async (): Promise<unknown> => {
    const { status, text } = await recover(cluster, node, '--yes');
    if (status !== 0) throw new Error(text);
    return JSON.parse(text);
  }, `node ${node} goes on`);
