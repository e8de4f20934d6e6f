import type {
  AuditChange,
  AuditControl,
  ClockChange,
  ClockControl,
  SyncChange,
} from '../fault-controls.ts';
import type { NodeShim, ShimState } from './fault-shim.ts';

interface Change {
  readonly clock?: ClockChange;
  readonly sync?: SyncChange;
  readonly audit?: AuditChange;
}

interface Layer {
  readonly nodes: readonly string[];
  readonly change: Change;
}

/** Layers of faults for the nodes' clocks, fsync calls and audit logs. All layers of a node apply together. */
export class NodeFaults {
  readonly #shim: (node: string) => NodeShim;
  readonly #layers = new Map<string, Layer>();

  constructor(shim: (node: string) => NodeShim) {
    this.#shim = shim;
  }

  get clock(): ClockControl {
    return {
      addLayer: (layer, nodes, clock) =>
        this.#addLayer(`clock ${layer}`, { nodes, change: { clock } }),
      removeLayer: (layer) => this.#removeLayer(`clock ${layer}`),
    };
  }

  get audit(): AuditControl {
    return {
      addLayer: (layer, nodes, audit) =>
        this.#addLayer(`audit ${layer}`, { nodes, change: { audit } }),
      removeLayer: (layer) => this.#removeLayer(`audit ${layer}`),
    };
  }

  addSyncLayer(layer: string, nodes: readonly string[], sync: SyncChange): Promise<void> {
    return this.#addLayer(`sync ${layer}`, { nodes, change: { sync } });
  }

  removeSyncLayer(layer: string): Promise<void> {
    return this.#removeLayer(`sync ${layer}`);
  }

  async removeLayers(): Promise<void> {
    for (const name of this.#layers.keys()) await this.#removeLayer(name);
  }

  async #addLayer(name: string, layer: Layer): Promise<void> {
    const before = this.#layers.get(name)?.nodes ?? [];
    this.#layers.set(name, layer);
    await this.#apply([...before, ...layer.nodes]);
  }

  async #removeLayer(name: string): Promise<void> {
    const before = this.#layers.get(name);
    this.#layers.delete(name);
    await this.#apply(before?.nodes ?? []);
  }

  async #apply(nodes: readonly string[]): Promise<void> {
    for (const node of new Set(nodes)) {
      const changes = [...this.#layers.values()]
        .filter((layer) => layer.nodes.includes(node))
        .map((layer) => layer.change);
      await this.#shim(node).set(stateOf(changes));
    }
  }
}

/** Combines all layers of one node. */
export function stateOf(changes: readonly Change[]): ShimState {
  const sum = (pick: (change: Change) => number | undefined) =>
    changes.reduce((total, change) => total + (pick(change) ?? 0), 0);
  const writes = changes.map((change) => change.audit?.writes);
  return {
    offsetMs: sum((change) => change.clock?.offsetMs),
    drift: sum((change) => change.clock?.drift),
    syncFails: changes.some((change) => change.sync?.fails === true),
    syncDelayMs: sum((change) => change.sync?.delayMs),
    audit: writes.includes('hanging') ? 'hanging' : writes.includes('full') ? 'full' : 'well',
  };
}
