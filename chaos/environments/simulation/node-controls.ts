import type { Scheduler } from '../../simulation/scheduler.ts';
import type { SimulatedNode } from '../../simulation/simulated-node.ts';
import type {
  ClockChange,
  ClockControl,
  DiskControl,
  ProcessControl,
  SyncChange,
} from '../fault-controls.ts';

const START_POLL_MS = 10;

type Machines = ReadonlyMap<string, SimulatedNode>;

/** Kills, starts, pauses and resumes simulated processes. */
export class ProcessSwitch implements ProcessControl {
  readonly #machines: Machines;
  readonly #scheduler: Scheduler;

  constructor(machines: Machines, scheduler: Scheduler) {
    this.#machines = machines;
    this.#scheduler = scheduler;
  }

  kill(node: string): Promise<void> {
    this.#of(node).kill();
    return Promise.resolve();
  }

  cutPower(node: string): Promise<void> {
    this.#of(node).powerCut();
    return Promise.resolve();
  }

  /** Resolves when the node serves or has exited. `healAll` starts nodes that exited during their start. */
  async start(node: string): Promise<void> {
    const machine = this.#of(node);
    // A start that began earlier may fail because of a fault that has been healed since.
    if (machine.phase === 'starting') await this.#untilStarted(machine);
    machine.start();
    await this.#untilStarted(machine);
  }

  async #untilStarted(machine: SimulatedNode): Promise<void> {
    while (machine.phase === 'starting')
      await new Promise<void>((resolve) => this.#scheduler.after(START_POLL_MS, resolve));
  }

  pause(node: string): Promise<void> {
    this.#of(node).freeze();
    return Promise.resolve();
  }

  resume(node: string): Promise<void> {
    this.#of(node).thaw();
    return Promise.resolve();
  }

  async healAll(): Promise<void> {
    for (const name of this.#machines.keys()) {
      await this.resume(name);
      await this.start(name);
    }
  }

  #of(name: string): SimulatedNode {
    const node = this.#machines.get(name);
    if (node === undefined) throw new Error(`The simulation has no node ${name}`);
    return node;
  }
}

interface Laid<Change> {
  readonly nodes: readonly string[];
  readonly change: Change;
}

/** Faults of the nodes' clocks. */
export class ClockLayers implements ClockControl {
  readonly #machines: Machines;
  readonly #layers = new Map<string, Laid<ClockChange>>();

  constructor(machines: Machines) {
    this.#machines = machines;
  }

  addLayer(layer: string, nodes: readonly string[], change: ClockChange): Promise<void> {
    this.#layers.set(layer, { nodes, change });
    this.#apply();
    return Promise.resolve();
  }

  removeLayer(layer: string): Promise<void> {
    if (this.#layers.delete(layer)) this.#apply();
    return Promise.resolve();
  }

  removeLayers(): void {
    this.#layers.clear();
    this.#apply();
  }

  #apply(): void {
    for (const [name, machine] of this.#machines) {
      const mine = [...this.#layers.values()].filter(({ nodes }) => nodes.includes(name));
      const drift = mine.reduce((sum, { change }) => sum + (change.drift ?? 0), 0);
      const offsetMs = mine.reduce((sum, { change }) => sum + (change.offsetMs ?? 0), 0);
      machine.setClock(drift, offsetMs);
    }
  }
}

/** Faults of fsync. This environment does not damage files, because `chaos/simulation` does that by itself. */
export class SyncLayers implements DiskControl {
  readonly #layers = new Map<string, Laid<SyncChange>>();

  addSyncLayer(layer: string, nodes: readonly string[], change: SyncChange): Promise<void> {
    this.#layers.set(layer, { nodes, change });
    return Promise.resolve();
  }

  removeSyncLayer(layer: string): Promise<void> {
    this.#layers.delete(layer);
    return Promise.resolve();
  }

  removeLayers(): void {
    this.#layers.clear();
  }

  of(node: string): { readonly fails: boolean; readonly slowerMs: number } {
    const mine = [...this.#layers.values()].filter(({ nodes }) => nodes.includes(node));
    return {
      fails: mine.some(({ change }) => change.fails === true),
      slowerMs: mine.reduce((sum, { change }) => sum + (change.delayMs ?? 0), 0),
    };
  }

  limit = unsupported;
  unlimit = unsupported;
  copyDisk = unsupported;
  restoreDisk = unsupported;
  forget = unsupported;
  flipBits = unsupported;
  cutTail = unsupported;
  replace = unsupported;
}

/** No fault calls this, because the environment does not list the capability. */
function unsupported(): Promise<never> {
  return Promise.reject(new Error('The simulation has no such control'));
}
