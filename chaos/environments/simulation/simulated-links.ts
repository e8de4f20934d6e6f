import type { LinkShape, NetworkControl } from '../fault-controls.ts';

/** The combined effect of all layers of a link. */
export interface LinkCondition {
  readonly isBlocked: boolean;
  /** The sender learns at once that nothing arrives. */
  readonly isRefused: boolean;
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly lossRatio: number;
  readonly duplicateRatio: number;
  readonly reorderRatio: number;
}

/** Layers on the links between simulated nodes, with separate control of each direction. */
export class SimulatedLinks implements NetworkControl {
  readonly #layers = new Map<string, ReadonlyMap<string, LinkShape>>();
  /**
   * The state of each link with at least one layer. It is computed when a layer changes, because it is needed for every
   * message.
   */
  #conditions = new Map<string, LinkCondition>();
  readonly #nature: (from: string, to: string) => LinkShape | undefined;
  readonly #names: readonly string[];

  /** @param nature returns the normal properties of a link. */
  constructor(
    names: readonly string[],
    nature: (from: string, to: string) => LinkShape | undefined,
  ) {
    this.#names = names;
    this.#nature = nature;
    this.#workOut();
  }

  addLayer(
    layer: string,
    changes: readonly { readonly from: string; readonly to: string; readonly shape: LinkShape }[],
  ): Promise<void> {
    this.#layers.set(
      layer,
      new Map(changes.map(({ from, to, shape }) => [linkName(from, to), shape])),
    );
    this.#workOut();
    return Promise.resolve();
  }

  removeLayer(layer: string): Promise<void> {
    if (this.#layers.delete(layer)) this.#workOut();
    return Promise.resolve();
  }

  removeLayers(): void {
    this.#layers.clear();
    this.#workOut();
  }

  /** Returns the combined faults of a link, or undefined if it has none. */
  of(from: string, to: string): LinkCondition | undefined {
    return this.#conditions.get(linkName(from, to));
  }

  #workOut(): void {
    this.#conditions = new Map();
    for (const from of this.#names) {
      for (const to of this.#names) {
        if (from === to) continue;
        const name = linkName(from, to);
        const shapes = [...this.#layers.values()].flatMap((layer) => layer.get(name) ?? []);
        const nature = this.#nature(from, to);
        const all = nature === undefined ? shapes : [nature, ...shapes];
        if (all.length > 0) this.#conditions.set(name, together(all));
      }
    }
  }
}

const linkName = (from: string, to: string) => `${from}>${to}`;

function together(shapes: readonly LinkShape[]): LinkCondition {
  const sum = (of: (shape: LinkShape) => number | undefined) =>
    shapes.reduce((total, shape) => total + (of(shape) ?? 0), 0);
  // Combines independent probabilities.
  const either = (of: (shape: LinkShape) => number | undefined) =>
    1 - shapes.reduce((clear, shape) => clear * (1 - (of(shape) ?? 0)), 1);
  return {
    isBlocked: shapes.some((shape) => shape.blocked !== undefined),
    isRefused: shapes.some((shape) => shape.blocked === 'refuse'),
    delayMs: sum((shape) => shape.delayMs),
    jitterMs: sum((shape) => shape.jitterMs),
    lossRatio: either((shape) => shape.lossRatio),
    duplicateRatio: either((shape) => shape.duplicateRatio),
    reorderRatio: either((shape) => shape.reorderRatio),
  };
}
