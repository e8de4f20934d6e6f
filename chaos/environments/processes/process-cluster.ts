import { appendFile, copyFile, mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { StrongroomClient } from '../../../src/client/index.ts';
import type { HealPlan } from '../../heal/heal-plan.ts';
import type { PlannedNode } from '../../scenario/scenario.ts';
import type { Cluster, VaultClient, VaultClientOptions } from '../environment.ts';
import type { FaultControls } from '../fault-controls.ts';
import { callOnly, type Instruments } from '../instruments.ts';
import { machineClock } from '../machine-clock.ts';
import { type NodeObservation, type Observation, observationOf } from '../observation.ts';
import { observeNode } from '../observe-node.ts';
import type { ChaosAgent } from './agent.ts';
import type { ClusterNetwork } from './cluster-network.ts';
import type { ChaosDatabase } from './database.ts';
import { DiskFaults } from './disk-faults.ts';
import type { Interposers } from './interposers.ts';
import type { LocalCluster } from './local-cluster.ts';
import { Membership } from './membership.ts';
import type { NodeProcess } from './node-process.ts';
import type { ChaosPlugins } from './plugins.ts';
import { processControl } from './process-control.ts';

interface ClusterParts {
  readonly local: LocalCluster;
  readonly network: ClusterNetwork;
  readonly interposers: Interposers;
  readonly healPlan: HealPlan;
  /** Starts a second cluster. Absent if the environment can only have one. */
  readonly startSecond?: NonNullable<Cluster['startSecond']>;
  readonly database?: ChaosDatabase;
  readonly agent?: ChaosAgent;
  readonly plugins?: ChaosPlugins;
}

/** A cluster of processes whose files are on this machine, with the interface for the runner and the faults. */
export class ProcessCluster implements Cluster {
  readonly clock = machineClock;
  readonly nodes: readonly PlannedNode[];
  readonly controls: FaultControls;
  readonly instruments: Instruments;
  readonly startSecond?: NonNullable<Cluster['startSecond']>;
  readonly #local: LocalCluster;
  readonly #network: ClusterNetwork;
  readonly #healPlan: HealPlan;
  readonly #interposers: Interposers;
  readonly #membership: Membership;
  readonly #database: ChaosDatabase | undefined;
  readonly #agent: ChaosAgent | undefined;
  readonly #plugins: ChaosPlugins | undefined;
  #observer: StrongroomClient | undefined;
  /** The latest count of the reads that workers have answered, by the id of their main process. */
  readonly #workerReads = new Map<number, number>();

  constructor(nodes: readonly PlannedNode[], parts: ClusterParts) {
    const { local, network, interposers, healPlan, startSecond, database, agent, plugins } = parts;
    this.#plugins = plugins;
    this.#database = database;
    this.#agent = agent;
    this.nodes = nodes;
    if (startSecond !== undefined) this.startSecond = startSecond;
    this.#local = local;
    this.#healPlan = healPlan;
    this.#network = network;
    this.#interposers = interposers;
    this.#membership = new Membership(local);
    const { faults, hsm, space, backups } = interposers;
    const node = (name: string) => this.#node(name);
    this.instruments = {
      callAt: (name) => callOnly(() => this.#observerClient(), node(name).ready.apiAddress),
      traffic: () => network.traffic(nodes.map(({ name }) => name)),
      ...(database === undefined ? {} : { database }),
      ...(agent === undefined ? {} : { agent }),
    };
    this.controls = {
      process: processControl(node, local.folder),
      network: this.#network,
      clock: { ...faults.clock, pass: (ms) => interposers.passTime(ms) },
      audit: faults.audit,
      disk: new DiskFaults({ local, faults, space, node }),
      membership: this.#membership,
      ...(hsm === undefined ? {} : { hsm }),
      ...(backups === undefined ? {} : { backups }),
      ...(database === undefined ? {} : { database }),
      ...(agent === undefined ? {} : { agent }),
      ...(plugins === undefined ? {} : { plugins }),
    };
  }

  async client(options: VaultClientOptions = {}): Promise<VaultClient> {
    const { prefer, region, token } = options;
    const first = prefer === undefined ? [] : [this.#node(prefer).ready.apiAddress];
    const others = this.#local.addresses.filter((address) => !first.includes(address));
    return this.#local.client({
      addresses: [...first, ...others],
      ...(region === undefined ? {} : { region }),
      ...(token === undefined ? {} : { token }),
    });
  }

  trusted(): Promise<string> {
    return readFile(this.#local.caFile, 'utf8');
  }

  async trust(pem: string): Promise<void> {
    await appendFile(this.#local.caFile, pem);
    this.#observer = undefined;
  }

  async observe(
    only: readonly string[] = this.nodes.map(({ name }) => name),
  ): Promise<Observation> {
    const observer = await this.#observerClient();
    return observationOf(await Promise.all(only.map((name) => this.#observeNode(observer, name))));
  }

  async workerReads(): Promise<number> {
    const running = this.#local.nodes.filter((node) => node.running);
    await Promise.allSettled(
      running.map(async (node) => this.#workerReads.set(node.pid, await node.workerReads())),
    );
    return [...this.#workerReads.values()].reduce((sum, reads) => sum + reads, 0);
  }

  auditFiles(node: string): Promise<readonly string[]> {
    const { dataDir } = this.#membership.visitors.get(node) ?? this.#node(node);
    return Promise.resolve([join(dataDir, 'audit.log')]);
  }

  async logSince(node: string, mark: number) {
    const log = await readFile(this.#node(node).logFile).catch(() => Buffer.alloc(0));
    return { text: log.subarray(mark).toString(), length: log.length };
  }

  broken(): string | undefined {
    const found = this.#local.nodes.find((node) => node.hasBrokenInvariant);
    return found && `${found.name} ended on a broken invariant, as its log shows`;
  }

  visitors(): readonly string[] {
    return [...this.#membership.visitors.keys()];
  }

  async heal(): Promise<void> {
    await this.#network.removeFaults();
    await this.#interposers.heal();
    const nodes = this.nodes.map((node) => this.#node(node.name));
    await Promise.all(nodes.map((node) => node.signal('SIGCONT')));
    await Promise.all(nodes.map((node) => node.ensureStarted()));
    await this.#membership.removeAll();
    await this.#database?.connect();
    await this.#database?.start();
    await this.#agent?.heal();
  }

  async collect(folder: string): Promise<void> {
    await mkdir(folder, { recursive: true });
    await Promise.all(
      this.#local.nodes.map((node) => copyFile(node.logFile, join(folder, `${node.name}.log`))),
    );
    if (this.#agent !== undefined) await copyFile(this.#agent.logFile, join(folder, 'agent.log'));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#agent?.[Symbol.asyncDispose]();
    await this.#database?.[Symbol.asyncDispose]();
    await this.#plugins?.[Symbol.asyncDispose]();
    await this.#local[Symbol.asyncDispose]();
    this.#healPlan.remove('processes');
    this.#healPlan.remove('folder');
  }

  async #observerClient(): Promise<StrongroomClient> {
    this.#observer ??= await this.#local.client();
    return this.#observer;
  }

  async #observeNode(observer: StrongroomClient, name: string): Promise<NodeObservation> {
    const process = this.#node(name);
    const canRespond = process.running && !(await process.isPaused());
    return observeNode(observer, name, canRespond ? process.ready.apiAddress : undefined);
  }

  /** Ids follow the order of joining, which is the order in the plan. */
  #id(name: string): number {
    return this.nodes.findIndex((node) => node.name === name) + 1;
  }

  #node(name: string): NodeProcess {
    return this.#local.node(this.#id(name));
  }
}
