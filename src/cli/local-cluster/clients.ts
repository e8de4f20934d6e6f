import { existsSync, readFileSync } from 'node:fs';
import { connect, type StrongroomClient } from '../../client/index.ts';
import { caFileOf, type LocalCluster, type LocalNode, rootTokenFile } from './layout.ts';

/** Returns a client with the root token. It connects to `nodes`, or to all voters by default. */
export function clientOf(
  cluster: LocalCluster,
  nodes: readonly LocalNode[] = cluster.nodes.filter((node) => node.kind === 'voter'),
): Promise<StrongroomClient> {
  const { data, insecurePlaintext } = cluster.options;
  const tokenFile = rootTokenFile(data);
  return connect({
    addresses: nodes.map((node) => node.apiAddress),
    discoversEarly: false,
    ...(insecurePlaintext ? { insecurePlaintext } : { ca: readFileSync(caFileOf(data), 'utf8') }),
    ...(existsSync(tokenFile) ? { token: readFileSync(tokenFile, 'utf8').trim() } : {}),
  });
}
