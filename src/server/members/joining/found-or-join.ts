import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join as joinPath } from 'node:path';
import {
  type Cancellation,
  type Clock,
  StrongroomError,
  sleep,
  withTimeout,
  writeAtomically,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { clusterAt, hostOf } from '../../cluster/certificates/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { removedFolder } from '../removal/rejoin.ts';
import { isResolvable, unlistedHosts, wantedMembersFile } from '../wanted-members.ts';

/** How long to look for an existing cluster. Nodes that start at the same time may answer a little later. */
const QUERY_MS = 15_000;
const PAUSE_MS = 1_000;
const CALL_MS = 5_000;

type Options = { readonly clock: Clock; readonly log: Logger; readonly signal: Cancellation };
type Response = { readonly address: string; readonly clusterId: string | undefined };

/**
 * Whether a node without an identity founds a cluster. The node asks the configured addresses first, because its
 * cluster may still exist while its own volume came back empty.
 *
 * @throws StrongroomError `cluster.join-refused` if there is a cluster and no join token.
 */
export async function founds(config: NodeConfig, options: Options): Promise<boolean> {
  const { bootstrap, join, name, dataDir } = config;
  if (!bootstrap || join === undefined) return bootstrap;
  // A node that was removed from a cluster would found a second one at the same addresses.
  if (existsSync(removedFolder(dataDir))) return false;
  const { log } = options;
  // An orchestrator restarts the node by itself, and by then the members may be silent or no longer listed.
  const isMarked = wantedMembersFile() !== undefined;
  const marker = joinPath(dataDir, 'existing-cluster');
  let found = isMarked && existsSync(marker) ? await readFile(marker, 'utf8') : undefined;
  if (found === undefined) {
    log.info(
      { addresses: join.addresses },
      'Checking whether there is a cluster before bootstrapping one',
    );
    const other =
      join.keyFile === undefined
        ? await findClusterInTime(join.addresses, options)
        : await findClusterAmongAll(config, join.addresses, options);
    if (other === undefined) return true;
    found = `${other.address} belongs to cluster ${other.clusterId}`;
    if (isMarked) await writeAtomically(marker, found, 0o600);
  }
  const startOver = isMarked
    ? `. If that cluster is gone for good, delete ${marker} and restart this node to bootstrap an empty one`
    : '';
  log.warn(
    { found },
    `A cluster already exists: joining it instead of bootstrapping one${startOver}`,
  );
  if (join.keyFile !== undefined || existsSync(join.tokenFile)) return false;
  throw new StrongroomError(
    'cluster.join-refused',
    `Cannot start node "${name}": its data directory is empty, and ${found}, so it does not bootstrap a new cluster. Remove its old member from that cluster, create a join token there, and put it into ${join.tokenFile}${startOver}`,
  );
}

async function findClusterInTime(addresses: readonly string[], { clock, signal }: Options) {
  const untilMs = clock.monotonicMs() + QUERY_MS;
  do {
    const found = (await clustersAt(addresses, signal)).find(hasCluster);
    if (found !== undefined) return found;
    await sleep(clock, PAUSE_MS, signal);
    signal.throwIfAborted();
  } while (clock.monotonicMs() < untilMs);
  return undefined;
}

/** Waits until every other node answers, because a silent one may belong to the cluster whose data this node has lost. */
async function findClusterAmongAll(
  { api }: NodeConfig,
  addresses: readonly string[],
  { clock, log, signal }: Options,
) {
  const own = api.advertise ?? api.listen;
  const others = addresses.filter((address) => address !== own);
  for (let logged = ''; ; ) {
    const listed = await clustersAt(others, signal);
    const isUnanimous = listed.every(({ clusterId }) => clusterId === '');
    const responses = isUnanimous ? await unlistedClusters(own, signal) : listed;
    const found = responses.find(hasCluster);
    const silent = responses.flatMap(({ address, clusterId }) =>
      clusterId === undefined ? [address] : [],
    );
    if (found !== undefined || silent.length === 0) return found;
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

/** Asks the nodes that an orchestrator no longer wants. A silent one counts only if its name resolves. */
async function unlistedClusters(own: string, signal: Cancellation): Promise<Response[]> {
  const hosts = await unlistedHosts();
  if (hosts.length === 0) return [];
  // A failed lookup means nothing while even this node's own name fails.
  if (isIP(hostOf(own)) === 0 && !(await isResolvable(hostOf(own))))
    return [{ address: own, clusterId: undefined }];
  const port = own.slice(own.lastIndexOf(':'));
  const queries = hosts.map(async (host) => {
    const exists = await isResolvable(host);
    const responses = exists || isIP(host) === 4 ? await clustersAt([host + port], signal) : [];
    return exists ? responses : responses.filter(hasCluster);
  });
  return (await Promise.all(queries)).flat();
}

const hasCluster = ({ clusterId = '' }: Response) => clusterId !== '';

async function clustersAt(addresses: readonly string[], signal: Cancellation) {
  using limit = withTimeout(signal, CALL_MS);
  return await Promise.all(
    addresses.map(async (address) => ({ address, clusterId: await clusterAt(address, limit) })),
  );
}
