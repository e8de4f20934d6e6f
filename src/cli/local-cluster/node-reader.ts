import { requireResponse, VaultHttp } from '../../client/vault-http/index.ts';
import { trustedBy } from './clients.ts';
import type { LocalCluster, LocalNode } from './layout.ts';
import type { MemberState, ReadOptions } from './member-state.ts';
import { lastReady } from './start-node.ts';

/** Reads the state that a node reports about itself without a token. */
export class NodeReader implements Disposable {
  readonly #node: LocalNode;
  readonly #http: VaultHttp;

  constructor(node: LocalNode, cluster: LocalCluster) {
    const { insecurePlaintext } = cluster.options;
    this.#node = node;
    this.#http = new VaultHttp({
      addresses: [`${insecurePlaintext ? 'http' : 'https'}://${node.apiAddress}`],
      ...(insecurePlaintext ? {} : { ca: trustedBy(cluster) }),
    });
  }

  /** @throws StrongroomError if the node does not answer. */
  async read(options: ReadOptions): Promise<MemberState> {
    const [seal, raft] = await Promise.all([
      this.#get('sys/seal-status', options),
      this.#get('sys/leader', options),
    ]);
    const isSealed = seal.get('sealed') !== false;
    const role = this.#roleIn(raft);
    const reason = isSealed ? 'it is sealed' : role === 'candidate' ? 'it has no leader' : '';
    return {
      ...this.#known(),
      role,
      applied: Number(raft.get('raft_applied_index')),
      sealState: isSealed ? 'sealed' : 'unsealed',
      healthy: reason === '',
      reason,
    };
  }

  /** The state of the node if it does not answer. */
  unreachable(reason: string): MemberState {
    const state = { role: 'unreachable', applied: 0, sealState: 'unknown', healthy: false };
    return { ...this.#known(), ...state, reason };
  }

  #known() {
    const { name, region, apiAddress } = this.#node;
    return { node: lastReady(this.#node)?.node ?? 0, name, region, apiAddress, term: 0 };
  }

  #roleIn(raft: ReadonlyMap<string, unknown>): string {
    if (this.#node.kind === 'replica') return 'replica';
    if (raft.get('is_self') === true) return 'leader';
    return raft.get('leader_address') === '' ? 'candidate' : 'follower';
  }

  async #get(path: string, options: ReadOptions): Promise<ReadonlyMap<string, unknown>> {
    const response = await this.#http.send({ method: 'GET', path, ...options });
    const { body } = requireResponse(response, `Cannot read ${path} of node ${this.#node.name}`);
    return new Map(Object.entries(body ?? {}));
  }

  [Symbol.dispose](): void {
    this.#http[Symbol.dispose]();
  }
}
