import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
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
    ...(insecurePlaintext ? { insecurePlaintext } : { ca: trustedBy(cluster) }),
    ...(existsSync(tokenFile) ? { token: readFileSync(tokenFile, 'utf8').trim() } : {}),
  });
}

/** The cluster's CA, and the temporary certificates of nodes whose own have expired. */
export function trustedBy({ options, nodes }: LocalCluster): string {
  const temporary = nodes.map(({ dataDir }) => {
    try {
      return readFileSync(join(dataDir, 'tls', 'temporary.pem'), 'utf8');
    } catch {
      // The node's own certificate is valid.
      return '';
    }
  });
  return [readFileSync(caFileOf(options.data), 'utf8'), ...temporary].join('');
}
