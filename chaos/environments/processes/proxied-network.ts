import type { LinkChange, LinkShape } from '../fault-controls.ts';
import { type LinkTraffic, noTraffic } from '../instruments.ts';
import { baseLayer, type ClusterNetwork } from './cluster-network.ts';
import type { LinkState } from './link-state.ts';
import type { TcpProxy } from './tcp-proxy.ts';

/** Links between nodes as proxies. There is one proxy for each ordered pair of nodes. */
export class ProxiedNetwork implements ClusterNetwork {
  readonly #proxy: (from: string, to: string) => TcpProxy;
  readonly #layers = new Map<string, readonly LinkChange[]>();

  constructor(proxy: (from: string, to: string) => TcpProxy) {
    this.#proxy = proxy;
  }

  addLayer(layer: string, changes: readonly LinkChange[]): Promise<void> {
    const before = this.#layers.get(layer) ?? [];
    this.#layers.set(layer, changes);
    this.#apply([...before, ...changes]);
    // Packets from before the network had its normal properties would distort what is usual.
    if (layer === baseLayer)
      for (const { from, to } of changes) Object.assign(this.#proxy(from, to).traffic, noTraffic());
    return Promise.resolve();
  }

  removeLayer(layer: string): Promise<void> {
    const before = this.#layers.get(layer) ?? [];
    this.#layers.delete(layer);
    this.#apply(before);
    return Promise.resolve();
  }

  async removeFaults(): Promise<void> {
    for (const layer of this.#layers.keys()) if (layer !== baseLayer) await this.removeLayer(layer);
  }

  traffic(nodes: readonly string[]): Promise<readonly LinkTraffic[]> {
    const links = nodes.flatMap((from) =>
      nodes
        .filter((to) => to !== from)
        .map((to) => ({ from, to, ...this.#proxy(from, to).traffic })),
    );
    return Promise.resolve(links);
  }

  /** Each direction uses two proxies, because a node sends requests through one and responses through the other. */
  #apply(touched: readonly LinkChange[]): void {
    const directions = new Map(touched.map((one) => [`${one.from} ${one.to}`, one]));
    for (const { from, to } of directions.values()) {
      const shapes = [...this.#layers.values()]
        .flat()
        .filter((one) => one.from === from && one.to === to)
        .map((one) => one.shape);
      const state = stateOf(shapes);
      this.#proxy(from, to).set(state, 'forth');
      this.#proxy(to, from).set(state, 'back');
    }
  }
}

/** Combines all layers of one direction. */
function stateOf(shapes: readonly LinkShape[]): LinkState {
  if (shapes.some((shape) => shape.blocked === 'refuse')) return { kind: 'cut' };
  if (shapes.some((shape) => shape.blocked === 'drop')) return { kind: 'stall' };
  if (shapes.length === 0) return { kind: 'pass' };
  const sum = (pick: (shape: LinkShape) => number | undefined) =>
    shapes.reduce((total, shape) => total + (pick(shape) ?? 0), 0);
  /** Combines independent probabilities. */
  const either = (pick: (shape: LinkShape) => number | undefined) =>
    1 - shapes.reduce((stored, shape) => stored * (1 - (pick(shape) ?? 0)), 1);
  return {
    kind: 'shaped',
    delayMs: sum((shape) => shape.delayMs),
    jitterMs: sum((shape) => shape.jitterMs),
    lossRatio: either((shape) => shape.lossRatio),
    corruptRatio: either((shape) => shape.corruptRatio),
    bytesPerSecond: Math.min(
      ...shapes.map((one) => one.bytesPerSecond ?? Number.POSITIVE_INFINITY),
    ),
  };
}
