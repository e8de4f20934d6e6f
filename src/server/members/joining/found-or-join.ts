import { existsSync } from 'node:fs';
import {
  type Cancellation,
  type Clock,
  StrongroomError,
  sleep,
  withTimeout,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { clusterAt } from '../../cluster/certificates/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { removedFolder } from '../removal/rejoin.ts';

/** How long to look for an existing cluster. Nodes that start at the same time may answer a little later. */
const QUERY_MS = 15_000;
const PAUSE_MS = 1_000;
const CALL_MS = 5_000;

/**
 * Whether a node without an identity founds a cluster. The node asks the configured addresses first, because its
 * cluster may still exist while its own volume came back empty.
 *
 * @throws StrongroomError `cluster.join-refused` if there is a cluster and no join token.
 */
export async function founds(
  config: NodeConfig,
  options: { readonly clock: Clock; readonly log: Logger; readonly signal: Cancellation },
): Promise<boolean> {
  const { bootstrap, join, name } = config;
  if (!bootstrap || join === undefined) return bootstrap;
  // A node that was removed from a cluster would found a second one at the same addresses.
  if (existsSync(removedFolder(config.dataDir))) return false;
  const { clock, log, signal } = options;
  log.info(
    { addresses: join.addresses },
    'Checking whether there is a cluster before bootstrapping one',
  );
  if (join.keyFile !== undefined) return await foundsWithOthers(config, join.addresses, options);
  const untilMs = clock.monotonicMs() + QUERY_MS;
  do {
    const found = await findCluster(join.addresses, signal);
    if (found !== undefined) {
      log.warn(found, 'A cluster already exists: joining it instead of bootstrapping one');
      if (existsSync(join.tokenFile)) return false;
      throw new StrongroomError(
        'cluster.join-refused',
        `Cannot start node "${name}": its data directory is empty, and ${found.address} belongs to cluster ${found.clusterId}, so it does not bootstrap a new cluster. Remove its old member from that cluster, create a join token there, and put it into ${join.tokenFile}`,
      );
    }
    await sleep(clock, PAUSE_MS, signal);
    signal.throwIfAborted();
  } while (clock.monotonicMs() < untilMs);
  return true;
}

/**
 * Whether a node with a join key founds the cluster. It waits until every other node answers, because a silent one may
 * belong to the cluster whose data this node has lost.
 */
async function foundsWithOthers(
  { api }: NodeConfig,
  addresses: readonly string[],
  { clock, log, signal }: Parameters<typeof founds>[1],
): Promise<boolean> {
  const own = api.advertise ?? api.listen;
  const others = addresses.filter((address) => address !== own);
  for (let logged = ''; ; ) {
    const responses = await clustersAt(others, signal);
    const found = responses.find(({ clusterId = '' }) => clusterId !== '');
    if (found !== undefined) {
      log.warn(found, 'A cluster already exists: joining it instead of bootstrapping one');
      return false;
    }
    const silent = responses.flatMap(({ address, clusterId }) =>
      clusterId === undefined ? [address] : [],
    );
    if (silent.length === 0) return true;
    if (silent.join() !== logged)
      log.info(
        { silent },
        'Bootstrapping a cluster as soon as all other nodes respond that they have none',
      );
    logged = silent.join();
    await sleep(clock, PAUSE_MS, signal);
    signal.throwIfAborted();
  }
}

async function findCluster(addresses: readonly string[], signal: Cancellation) {
  const responses = await clustersAt(addresses, signal);
  return responses.find(({ clusterId = '' }) => clusterId !== '');
}

async function clustersAt(addresses: readonly string[], signal: Cancellation) {
  using limit = withTimeout(signal, CALL_MS);
  return await Promise.all(
    addresses.map(async (address) => ({ address, clusterId: await clusterAt(address, limit) })),
  );
}
