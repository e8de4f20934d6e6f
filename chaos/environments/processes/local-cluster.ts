import { copyFile, mkdtemp, readFile, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  eventually,
  initialise,
  inviteNode,
  membersFrom,
  nodeConfig,
  nodeFiles,
  removeMember,
  untilSettled,
  writeSecret,
} from '../../../src/cli/local-cluster/index.ts';
import { connect, type StrongroomClient } from '../../../src/client/index.ts';
import type { NodeConfigInput } from '../../../src/server/config/index.ts';
import { empty } from './data-copies.ts';
import { Loopback } from './loopback.ts';
import { NodeProcess } from './node-process.ts';
import type { Site } from './site.ts';

type Slots = NodeConfigInput['seal']['slots'];

export interface LocalClusterOptions {
  readonly voters: number;
  /** Region of each read replica. */
  readonly replicas?: readonly string[];
  /** The seal slots; by default the embedded development seal. A function gets the cluster's folder. */
  readonly slots?: Slots | ((folder: string) => Promise<Slots>);
  readonly environment?: Readonly<Record<string, string>>;
  readonly config?: Partial<NodeConfigInput>;
  /** The nodes' names in the order of joining, voters first. The default is n1, n2 and so on. */
  readonly names?: readonly string[];
  /** Regions of the voters, in their order. The default is "local" for all. */
  readonly voterRegions?: readonly string[];
  /** Called with the cluster's folder before anything is started in it. */
  readonly created?: (folder: string) => void | Promise<void>;
  /** Called on disposal, when all processes have exited and the folder still exists. */
  readonly ended?: () => Promise<void>;
  /** Returns the equipment of one node. Called before its first start. */
  readonly equip?: (node: {
    readonly name: string;
    readonly dataDir: string;
  }) => Promise<Equipment>;
  /** The main module that the nodes run. The default is that of this build. */
  readonly program?: string | undefined;
  /** Where the nodes run. The default is processes on loopback. */
  readonly site?: Site;
}

/** Settings that connect a node to the layers that disturb it. */
export interface Equipment {
  readonly environment?: Readonly<Record<string, string>>;
  readonly slots?: Slots;
  readonly hsms?: NonNullable<NodeConfigInput['hsms']>;
  /** Only for this build, because an older one may not know its fields. */
  readonly audit?: NonNullable<NodeConfigInput['audit']>;
}

interface Placement {
  readonly kind: 'voter' | 'replica';
  readonly region: string;
}

/** Timeout for the cluster to become healthy. It only guards against hanging. */
const SETTLE_MS = 180_000;

/**
 * A real cluster for fault tests, in a folder that is deleted on disposal. Its setup is the same as that of `strongroom
 * up`.
 */
export class LocalCluster implements AsyncDisposable {
  readonly folder: string;
  readonly nodes: NodeProcess[] = [];
  rootToken = '';
  readonly #options: LocalClusterOptions;
  readonly #site: Site;
  readonly #clients: StrongroomClient[] = [];
  /** Nodes that were removed, or whose join was refused. */
  readonly #removed = new Set<NodeProcess>();
  #slots: Slots = [];
  #ending: Promise<void> | undefined;

  private constructor(folder: string, options: LocalClusterOptions) {
    this.folder = folder;
    this.#options = options;
    this.#site = options.site ?? new Loopback();
  }

  static async start(options: LocalClusterOptions): Promise<LocalCluster> {
    const folder = await realpath(await mkdtemp(join(tmpdir(), 'strongroom-cluster-')));
    const cluster = new LocalCluster(folder, options);
    try {
      await cluster.#startAll();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  /** The main module that the nodes run, or undefined for that of this build. */
  get program(): string | undefined {
    return this.#options.program;
  }

  /** The slots of every node that has no others. */
  get slots(): Slots {
    return this.#slots;
  }

  get caFile(): string {
    return join(this.folder, 'ca.pem');
  }

  /** The API addresses of all current members. */
  get addresses(): readonly string[] {
    return this.#members.filter((node) => node.wasReady).map((node) => node.ready.apiAddress);
  }

  get #members(): readonly NodeProcess[] {
    return this.nodes.filter((node) => !this.#removed.has(node));
  }

  /** Returns the node with this id. Ids start at 1, in the order of joining. */
  node(id: number): NodeProcess {
    const node = this.nodes[id - 1];
    if (node === undefined) throw new Error(`There is no node ${id}`);
    return node;
  }

  /** Returns a client with the root token or another one. It is closed with the cluster. */
  async client(
    options: {
      readonly token?: string;
      readonly addresses?: readonly string[];
      readonly region?: string;
    } = {},
  ): Promise<StrongroomClient> {
    const client = await connect({
      addresses: options.addresses ?? this.addresses,
      ca: await readFile(this.caFile, 'utf8'),
      token: options.token ?? this.rootToken,
      region: options.region,
      // Callers choose the nodes, and count their requests.
      discoversEarly: false,
      // Tests of upgrades fill the nodes of any release.
      ...(this.program !== undefined && { acceptsOldNodes: true }),
    });
    this.#clients.push(client);
    return client;
  }

  async #startAll(): Promise<void> {
    const { voters, replicas = [], voterRegions = [], slots, created } = this.#options;
    await created?.(this.folder);
    this.#slots = (typeof slots === 'function' ? await slots(this.folder) : slots) ?? [
      { name: 'dev', kind: 'dev', path: `${this.folder}/dev-seal.key` },
    ];
    const placements: readonly Placement[] = [
      ...Array.from({ length: voters }, (_, at) => ({
        kind: 'voter' as const,
        region: voterRegions[at] ?? 'local',
      })),
      ...replicas.map((region) => ({ kind: 'replica' as const, region })),
    ];
    const named = placements.map(({ region }, at) => ({ name: this.#nameOf(at + 1), region }));
    await this.#site.prepare(named);
    for (const placement of placements) {
      const node = await this.#layOut(placement);
      if (this.nodes.length > 1) await this.#invite(node, placement);
      await node.start();
      if (this.nodes.length === 1) await this.#found(node);
    }
    await this.untilSettled();
  }

  async #found(founder: NodeProcess): Promise<void> {
    // A copy is necessary, because the first node may lose its disk or leave.
    await copyFile(join(founder.dataDir, 'tls', 'ca.pem'), this.caFile);
    const { rootToken } = await initialise(await this.client(), { byShares: false });
    this.rootToken = rootToken;
  }

  async #invite(node: NodeProcess, { kind, region }: Placement): Promise<void> {
    const { name, tokenFile } = node;
    const others = this.#members.filter((one) => one !== node && one.running && one.wasReady);
    await using client = await this.client({
      addresses: others.map((one) => one.ready.apiAddress),
    });
    await inviteNode(client, { name, kind, region, tokenFile });
  }

  /** Adds and starts another node. */
  async add(placement: Placement): Promise<NodeProcess> {
    const node = await this.#layOutLate(placement);
    await this.#invite(node, placement);
    await node.start();
    return node;
  }

  /**
   * Starts another node with an existing join token.
   * @throws Error with the end of its log if the cluster refuses it.
   */
  async join(
    placement: Partial<Placement> & { readonly token: string; readonly program?: string },
  ): Promise<NodeProcess> {
    const { kind = 'voter', region = 'local', token, program } = placement;
    const node = await this.#layOutLate({ kind, region });
    if (program !== undefined) node.useProgram(program);
    writeSecret(node.tokenFile, token);
    try {
      await node.start();
    } catch (error) {
      this.#removed.add(node);
      throw error;
    }
    return node;
  }

  /**
   * Gives stopped nodes new addresses for their next start. Each node's configuration then points to the first of them,
   * in place of a DNS name that survives a change of addresses, because the nodes could not find each other otherwise.
   */
  async move(nodes: readonly NodeProcess[]): Promise<void> {
    const running = nodes.find((node) => node.running);
    if (running !== undefined) throw new Error(`${running.name} is not stopped`);
    await this.#site.prepare(
      nodes.map(({ name, config }) => ({ name, region: config.region ?? '' })),
    );
    const contact = this.#site.addressesOf(nodes[0]?.name ?? '').api.listen;
    for (const node of nodes) {
      const { join: ways, ...config } = { ...node.config, ...this.#site.addressesOf(node.name) };
      node.configure(
        ways === undefined ? config : { ...config, join: { ...ways, addresses: [contact] } },
      );
    }
  }

  /** Removes a member from the cluster and stops it. Does nothing if it was already removed. */
  async remove(node: NodeProcess): Promise<void> {
    if (this.#removed.has(node)) return;
    await removeMember(await this.client(), node.name);
    this.#removed.add(node);
    await node.stop('SIGKILL');
  }

  /**
   * Gives a stopped node an empty disk and lets it join under its name, replacing the previous member.
   * @throws Error with the end of its log if the cluster refuses it.
   */
  async replace(node: NodeProcess): Promise<void> {
    if (node.running) throw new Error(`${node.name} is not stopped`);
    const { bootstrap: _, kind = 'voter', region = 'local', ...rest } = node.config;
    await removeMember(await this.client(), node.name);
    await empty(node.dataDir);
    await this.#invite(node, { kind, region });
    const others = this.nodes.filter((one) => one !== node && one.running);
    const addresses = others.map((one) => one.ready.apiAddress);
    const { tokenFile } = node;
    node.configure({ ...rest, kind, region, join: { tokenFile, addresses, caFile: this.caFile } });
    await node.start();
  }

  /** Resolves when all members are healthy and unsealed, and every voter votes. */
  async untilSettled(): Promise<void> {
    const planned = this.#members.map(({ name, config }) => ({
      name,
      kind: config.kind ?? 'voter',
    }));
    await using client = await this.client();
    const { unsettled } = await untilSettled(membersFrom(client), planned, { settleMs: SETTLE_MS });
    if (unsettled !== '') throw new Error(`Not all is well in ${this.folder}: ${unsettled}`);
  }

  /** Resolves when every member has a worker that serves clients. */
  untilWorkersServe(): Promise<void> {
    return eventually(async () => {
      const serving = await Promise.all(this.#members.map((node) => node.hasServingWorker()));
      return serving.every(Boolean);
    }, 'each node has a worker that serves clients');
  }

  async #layOutLate(placement: Placement): Promise<NodeProcess> {
    const name = this.#nameOf(this.nodes.length + 1);
    await this.#site.prepare([{ name, region: placement.region }]);
    return this.#layOut(placement);
  }

  /** Prepares the next node for its first start. */
  async #layOut({ kind, region }: Placement): Promise<NodeProcess> {
    const { equip, environment, program, config } = this.#options;
    const name = this.#nameOf(this.nodes.length + 1);
    const folder = join(this.folder, name);
    const files = nodeFiles(folder);
    const { dataDir } = files;
    const equipment = (await equip?.({ name, dataDir })) ?? {};
    const contact = this.#members.find((node) => node.running) ?? this.nodes[0];
    const own = nodeConfig(files, {
      name,
      region,
      kind,
      addresses: this.#site.addressesOf(name),
      slots: equipment.slots ?? this.#slots,
      // The audit log is on the node's own disk, so faults of that disk affect it, too.
      auditFile: join(dataDir, 'audit.log'),
      join: contact && { addresses: [contact.ready.apiAddress], caFile: this.caFile },
    });
    const node = new NodeProcess(
      folder,
      {
        ...own,
        ...(equipment.audit === undefined || program !== undefined
          ? {}
          : { audit: equipment.audit }),
        ...config,
        ...(equipment.hsms === undefined ? {} : { hsms: equipment.hsms }),
      },
      { ...environment, ...equipment.environment },
      { program, launch: this.#site.launch(name) },
    );
    this.nodes.push(node);
    return node;
  }

  #nameOf(id: number): string {
    return this.#options.names?.[id - 1] ?? `n${id}`;
  }

  /** Stops the nodes and deletes their folder. Safe to call again. */
  [Symbol.asyncDispose](): Promise<void> {
    this.#ending ??= this.#end();
    return this.#ending;
  }

  async #end(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.close()));
    await Promise.all(this.nodes.map((node) => node.signal('SIGCONT')));
    await Promise.all(this.nodes.map((node) => node.stop('SIGKILL')));
    await this.#options.ended?.();
    await rm(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
