import { readFile } from 'node:fs/promises';
import { LocalCluster, Loopback, type NodeProcess, type TcpProxy } from '../chaos/index.ts';
import {
  requireResponse,
  VaultHttp,
  type VaultHttpRequest,
} from '../src/client/vault-http/index.ts';

export const ROUND_TRIP_MS = 160;
export const SOCKETS_MAX = 64;
export const LOG_KEEP_BYTES = 4 * 1024 * 1024;

const NAMES = ['east-1', 'east-2', 'asia-1', 'west-1', 'west-2'] as const;
export type NodeName = (typeof NAMES)[number];
type Region = 'asia' | 'west';

interface ResponseBody {
  readonly data?: Readonly<Record<string, unknown>>;
  readonly auth?: { readonly client_token: string };
}

/**
 * Five processes with a proxy between each pair. The leader and a voter are in the east, and the third voter in Asia.
 * The west has two replicas: the second follows the first, and serves through a worker.
 */
export class ThreeRegions implements AsyncDisposable {
  readonly cluster: LocalCluster;
  readonly #site: Loopback;
  readonly #ca: string;
  readonly #clients = new Map<NodeName, VaultHttp>();

  private constructor(cluster: LocalCluster, site: Loopback, ca: string) {
    this.cluster = cluster;
    this.#site = site;
    this.#ca = ca;
  }

  static async start(): Promise<ThreeRegions> {
    const site = new Loopback(1);
    const cluster = await LocalCluster.start({
      voters: 3,
      voterRegions: ['east', 'east', 'asia'],
      replicas: ['west', 'west'],
      names: NAMES,
      site,
      // All nodes share this machine's processors, and a pause of the leader must not move it to another region.
      config: { raft: { logKeepBytes: LOG_KEEP_BYTES, electionTicks: 40 } },
      equip: async ({ name }) =>
        name === 'west-2' ? { environment: { STRONGROOM_TEST_THROUGH_WORKER: '1' } } : {},
      ended: () => site[Symbol.asyncDispose](),
    });
    return new ThreeRegions(cluster, site, await readFile(cluster.caFile, 'utf8'));
  }

  node(name: NodeName): NodeProcess {
    return this.cluster.node(NAMES.indexOf(name) + 1);
  }

  /** Sends one request of Vault's API, without retries: a POST if it has a body. @throws StrongroomError if refused */
  async send(
    name: NodeName,
    path: string,
    request: Partial<VaultHttpRequest> = {},
  ): Promise<ResponseBody> {
    const client =
      this.#clients.get(name) ??
      new VaultHttp({
        addresses: [`https://${this.node(name).ready.apiAddress}`],
        ca: this.#ca,
        token: this.cluster.rootToken,
        retriesMax: 0,
        socketsMax: SOCKETS_MAX,
      });
    this.#clients.set(name, client);
    const method = request.body === undefined ? 'GET' : 'POST';
    const response = await client.send({ method, path, ...request });
    return requireResponse(response, `${path} at ${name}`).body ?? {};
  }

  /** Connects a region to the others. The rate limits each connection by itself. */
  connect(region: Region, bytesPerSecond = Number.POSITIVE_INFINITY): void {
    const shape = {
      delayMs: ROUND_TRIP_MS / 2,
      jitterMs: 0,
      lossRatio: 0,
      corruptRatio: 0,
      bytesPerSecond,
    };
    for (const link of this.#linksOf(region)) link.set({ kind: 'shaped', ...shape });
  }

  /** Cuts a region off: with resets (`cut`), or silently (`stall`). */
  disconnect(region: Region, kind: 'cut' | 'stall'): void {
    for (const link of this.#linksOf(region)) link.set({ kind });
  }

  /** The bytes that a node has exchanged with other regions. */
  remoteBytes(name: NodeName): number {
    const remote = NAMES.filter((other) => other.split('-')[0] !== name.split('-')[0]);
    return remote
      .flatMap((other) => [this.#site.proxy(name, other), this.#site.proxy(other, name)])
      .reduce((sum, { traffic }) => sum + traffic.bytes, 0);
  }

  resetConnections(region: Region): void {
    for (const link of this.#linksOf(region)) link.resetConnections();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const client of this.#clients.values()) client[Symbol.dispose]();
    await this.cluster[Symbol.asyncDispose]();
  }

  #linksOf(region: Region): readonly TcpProxy[] {
    return NAMES.flatMap((from) =>
      NAMES.filter((to) => from.startsWith(region) !== to.startsWith(region)).map((to) =>
        this.#site.proxy(from, to),
      ),
    );
  }
}
