import { seesLeader } from '../../api/doctor/queries/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { resolveTarget } from './target.ts';

type ClusterStatus = ResponseOf<'cluster.status'>;

/** A node needs a second to find that another one is unreachable. */
const OTHER_VIEW_MS = 5_000;

/**
 * Replaces a status without a leader by that of another address of the command, if one sees a leader. To an isolated
 * node, the healthy majority looks unreachable.
 */
export async function bestView(cli: Cli, first: ClusterStatus): Promise<ClusterStatus> {
  if (seesLeader(first)) return first;
  const { addresses } = resolveTarget(cli.io, cli.options);
  if (addresses.length < 2) return first;
  const client = await cli.client();
  const views = addresses.map(async (address) => {
    const options = { address, attemptsMax: 1, timeoutMs: OTHER_VIEW_MS, signal: cli.io.signal };
    const view = await client.call('cluster.status', {}, options);
    if (seesLeader(view)) return view;
    throw new Error(`${address} sees no leader`);
  });
  return Promise.any(views).catch(() => first);
}

/** The status to print. Warns if it is the view of a node that may be cut off. */
export async function clusterStatus(cli: Cli): Promise<ClusterStatus> {
  const status = await bestView(cli, await cli.call('cluster.status', {}));
  const own = status.members.find(({ node }) => node === status.node);
  if (own !== undefined && !seesLeader(status)) {
    const warning = `This is the view of ${own.name}, which reaches no leader. Nodes that it cannot reach may be healthy`;
    cli.warn({ warnings: [warning] });
  }
  return status;
}
