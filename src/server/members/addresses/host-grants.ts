import { StrongroomError } from '../../../lib/index.ts';
import { type GuardedAction, type Permit, permits } from '../../../vault/index.ts';
import {
  checkHostNames,
  hostOf,
  JoinKey,
  namesForHosts,
} from '../../cluster/certificates/index.ts';
import type { ClusterParts } from '../../cluster/needs.ts';
import { grantedHosts, grantedHostsRecord } from '../../cluster/records/members.ts';
import { encodeJson } from '../../cluster/records/system-records.ts';
import { type NodeConfig, readNamedFile } from '../../config/index.ts';
import { moreHosts } from '../member-actions.ts';

const WRITE_MS = 30_000;

export interface HostGrantsDeps extends Pick<ClusterParts, 'records' | 'members'> {
  readonly clusterId: string;
  /** Reads the join key for each request, because its file may be replaced. */
  readonly joinKey?: () => Promise<JoinKey | undefined>;
  /**
   * The permit for a node's own request; undefined without dual control.
   * @throws StrongroomError `seal.consent-needed`, `seal.sealed`, `seal.uninitialized`
   */
  readonly permitFor?: (operation: string, action: GuardedAction) => Promise<Permit> | undefined;
}

/** On the leader: records the hosts that members may have in their certificates without answering there. */
export class HostGrants {
  readonly #deps: HostGrantsDeps;

  constructor(deps: HostGrantsDeps) {
    this.#deps = deps;
  }

  /** Lets a member have these hosts in its certificate, such as the name of a load balancer. */
  async allow(node: number, hosts: readonly string[]): Promise<void> {
    const all = [
      ...new Set([
        ...grantedHosts(this.#deps.records, node),
        ...hosts.map((host) => host.toLowerCase()),
      ]),
    ];
    const member = this.#deps.members.get(node);
    const own = member === undefined ? [] : [member.apiAddress, member.peerAddress].map(hostOf);
    // All names are checked together, because with too many the member could never renew its certificate.
    checkHostNames(namesForHosts([...own, ...all]));
    const changes = new Map([[grantedHostsRecord(node), encodeJson(all)]]);
    await this.#deps.records.write(changes, new Map(), AbortSignal.timeout(WRITE_MS));
  }

  /**
   * Allows the hosts that a member requests with the join key, with which it could have joined with them.
   * @throws StrongroomError `cluster.change-refused`
   */
  async allowByKey(node: number, hosts: readonly string[], proof: string): Promise<void> {
    const key = await this.#deps.joinKey?.();
    if (key?.isProofOfHosts(proof, { clusterId: this.#deps.clusterId, node }, hosts) !== true) {
      throw new StrongroomError(
        'cluster.change-refused',
        `Cannot allow the hosts in join.hosts of node ${node}: the leader has another join key, or none`,
      );
    }
    const action = moreHosts(
      this.#deps.records,
      { node, name: this.#deps.members.get(node)?.name ?? '' },
      hosts,
    );
    const permit = action && (await this.#deps.permitFor?.('cluster.allowHosts', action));
    await permits.run(permit, () => this.allow(node, hosts));
  }
}

export async function readJoinKey({ join }: NodeConfig): Promise<JoinKey | undefined> {
  const file = join?.keyFile;
  return file === undefined
    ? undefined
    : new JoinKey(await readNamedFile(file, 'the join key'), file);
}
