import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type Clock,
  errorMessage,
  hasCode,
  InvariantError,
  SeededRandom,
} from '../../../src/lib/index.ts';
import type { NodeId } from '../../../src/raft/index.ts';
import type { ClusterShape, PlannedNode } from '../../scenario/scenario.ts';
import { Checker } from '../../simulation/checker.ts';
import { Scheduler } from '../../simulation/scheduler.ts';
import type { DiskOutcome, DiskOutcomes } from '../../simulation/simulated-disk.ts';
import { SimulatedNetwork } from '../../simulation/simulated-network.ts';
import { type NodeWorld, SimulatedNode } from '../../simulation/simulated-node.ts';
import type { Cluster, VaultClient, VaultClientOptions } from '../environment.ts';
import type { FaultControls } from '../fault-controls.ts';
import { type NodeObservation, type Observation, observationOf } from '../observation.ts';
import { KvHistory } from './kv-history.ts';
import { ClockLayers, ProcessSwitch, SyncLayers } from './node-controls.ts';
import { SimulatedClient } from './simulated-client.ts';
import { SimulatedInstruments } from './simulated-instruments.ts';
import { SimulatedLinks } from './simulated-links.ts';
import { SimulatedVault } from './simulated-vault.ts';

/** Typical network delays for a cluster in one data centre. */
const NETWORK = {
  delayMsMean: 0.4,
  lossPerMille: 0,
  duplicatePerMille: 0,
  encodes: true,
  passesOn: true,
  handshakeMs: 0,
};
const DISK_MS_MEAN = 0.3;
/** Maximum simulated time between two checks whether the run is over. */
const STRIDE_MS = 250;

/** The classes that make up a cluster. Tests can replace them. */
export interface SimulationParts {
  readonly Node: typeof SimulatedNode;
  readonly Vault: typeof SimulatedVault;
}

/** Production Raft drivers with a simulated clock, disks and network. One seed determines everything. */
export class SimulationCluster implements Cluster {
  readonly nodes: readonly PlannedNode[];
  readonly clock: Clock;
  readonly controls: FaultControls;
  readonly instruments: SimulatedInstruments;
  readonly #network: SimulatedNetwork;
  readonly #scheduler = new Scheduler();
  readonly #checker = new Checker();
  readonly #kv = new KvHistory();
  readonly #random: SeededRandom;
  readonly #machines = new Map<string, SimulatedNode>();
  readonly #links: SimulatedLinks;
  readonly #syncs = new SyncLayers();
  readonly #clocks: ClockLayers;
  readonly #switches: ProcessSwitch;
  readonly #vault: SimulatedVault;
  #clients = 0;
  #broken: string | undefined;
  #isOver = false;
  #pumping: Promise<void> = Promise.resolve();

  constructor(
    shape: ClusterShape,
    seed: number,
    { Node = SimulatedNode, Vault = SimulatedVault }: Partial<SimulationParts> = {},
  ) {
    this.nodes = shape.nodes;
    this.#random = new SeededRandom(seed);
    const names = shape.nodes.map((node) => node.name);
    const nameOf = (id: NodeId) => names[id - 1] ?? '';
    const regionOf = (name: string) => shape.nodes.find((node) => node.name === name)?.region;
    this.#links = new SimulatedLinks(names, (from, to) =>
      regionOf(from) === regionOf(to) ? undefined : shape.betweenRegions,
    );
    const network = new SimulatedNetwork(
      this.#scheduler,
      this.#random,
      NETWORK,
      (message) => this.#guard(() => this.#checker.sent(message)),
      (from, to) => this.#links.of(nameOf(from), nameOf(to)),
    );
    this.#network = network;
    this.instruments = new SimulatedInstruments(names, this.#machines, () => this.clock);
    network.trafficOf = this.instruments.trafficOf;
    const voters = names.map((_, at) => (at + 1) as NodeId);
    const bootstrap = { voters, learners: [], removed: [] };
    for (const [at, name] of names.entries()) {
      const world = this.#worldOf(name, network);
      this.#machines.set(name, new Node((at + 1) as NodeId, world, bootstrap));
    }
    const machines = this.#machines;
    this.#clocks = new ClockLayers(machines);
    this.#switches = new ProcessSwitch(machines, this.#scheduler);
    this.clock = {
      monotonicMs: () => this.#scheduler.nowMs,
      wallMs: () => 1.7e12 + this.#scheduler.nowMs,
      after: (delayMs, callback) => {
        let isCancelled = false;
        this.#scheduler.after(delayMs, () => {
          if (!isCancelled) callback();
        });
        return {
          cancel: () => {
            isCancelled = true;
          },
        };
      },
    };
    this.controls = {
      process: this.#switches,
      network: this.#links,
      clock: this.#clocks,
      disk: this.#syncs,
    };
    this.#vault = new Vault({
      scheduler: this.#scheduler,
      checker: this.#checker,
      kv: this.#kv,
      nodes: machines,
      guard: (check) => this.#guard(check),
    });
  }

  /** Advances the simulated time in the background until the cluster is disposed. */
  begin(): void {
    for (const node of this.#machines.values()) node.start();
    this.#pumping = this.#pump();
  }

  client(options: VaultClientOptions = {}): Promise<VaultClient> {
    const target = options.prefer ?? this.nodes[0]?.name ?? '';
    this.#clients += 1;
    return Promise.resolve(new SimulatedClient(this.#vault, `c${this.#clients}`, target));
  }

  observe(): Promise<Observation> {
    const seen = this.nodes.map(({ name }) => this.#observeNode(name));
    const commit = Math.max(0, ...seen.map((node) => node.commit));
    return Promise.resolve(
      observationOf(seen.map((node) => ({ ...node, lagEntries: commit - node.applied }))),
    );
  }

  heal(): Promise<void> {
    this.#links.removeLayers();
    this.#syncs.removeLayers();
    this.#clocks.removeLayers();
    return this.#switches.healAll();
  }

  broken(): string | undefined {
    return this.#broken;
  }

  /** Copies nothing, because a replay of the seed shows more than logs would. */
  async collect(folder: string): Promise<void> {
    await writeFile(
      join(folder, '..', 'simulation.txt'),
      `${this.#scheduler.eventsRun} events in ${Math.round(this.#scheduler.nowMs)} simulated ms\n`,
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isOver = true;
    await this.#pumping;
  }

  async #pump(): Promise<void> {
    try {
      while (!this.#isOver)
        await this.#scheduler.runUntil(this.#scheduler.nowMs + STRIDE_MS, () => this.#isOver);
    } catch (error) {
      this.#broken ??= errorMessage(error);
    }
  }

  #worldOf(name: string, network: SimulatedNetwork): NodeWorld {
    const checker = this.#checker;
    return {
      scheduler: this.#scheduler,
      random: this.#random,
      // Timing stays at the product's defaults, so the measurements are meaningful.
      tuning: { logKeepBytes: 64 * 1024, persistBytes: 32 * 1024, segmentBytesMax: 32 * 1024 },
      transportOf: (node, time, incarnation) => network.transportOf(node, time, incarnation),
      diskFate: (operation) => this.#diskFate(name, operation),
      metrics: this.instruments.metricsOf(name),
      skewPercent: 0,
      onApply: (node, entry, digest) => {
        this.#kv.applied(entry);
        this.#guard(() => checker.applied(node, entry, digest));
      },
      onStarted: ({ raft }) => {
        if (raft !== undefined) this.#guard(() => checker.started(raft.status()));
      },
      onStatus: ({ raft }) => {
        if (raft !== undefined) this.#guard(() => checker.status(raft.status()));
      },
      onEnded: (_node, because) => {
        const isExpected = hasCode(because, 'raft.disk-failed', 'raft.stopped');
        if (because instanceof InvariantError || !isExpected)
          this.#broken ??= `${name} ended: ${errorMessage(because)}`;
      },
    };
  }

  #diskFate(name: string, operation: Parameters<DiskOutcomes['next']>[0]): DiskOutcome {
    const delayMs = -Math.log(1 - this.#random.float()) * DISK_MS_MEAN;
    if (operation !== 'sync') return { delayMs };
    const { fails, slowerMs } = this.#syncs.of(name);
    return fails ? { delayMs, error: 'EIO' } : { delayMs: delayMs + slowerMs };
  }

  #observeNode(name: string): NodeObservation {
    const node = this.#machines.get(name);
    const status = node?.raft?.status();
    const nothing = { role: 'unknown', term: 0, commit: 0, applied: 0, lagMs: 0, lagEntries: 0 };
    if (node === undefined || status === undefined || !node.answers)
      return { name, up: false, seal: 'unknown', ...nothing };
    const { role, term, commit, applied } = status;
    // A real node queries each member, which needs both directions of their link.
    const reaches = ({ id, answers }: SimulatedNode) =>
      answers && !this.#network.isCut(node.id, id) && !this.#network.isCut(id, node.id);
    const unreachable = [...this.#machines].flatMap(([peer, one]) => (reaches(one) ? [] : [peer]));
    return {
      name,
      up: true,
      role,
      term,
      commit,
      applied,
      lagMs: 0,
      lagEntries: 0,
      seal: 'unsealed',
      ...(unreachable.length === 0 ? {} : { unreachable }),
    };
  }

  #guard(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#broken ??= errorMessage(error);
    }
  }
}
