import type { ClusterShape } from '../../scenario/scenario.ts';
import type { LinkChange, NetworkControl } from '../fault-controls.ts';
import type { LinkTraffic } from '../instruments.ts';

/** The network of a cluster that was started for the run. */
export interface ClusterNetwork extends NetworkControl {
  /** Removes all layers except `baseLayer`. */
  removeFaults(): Promise<void>;
  traffic(nodes: readonly string[]): Promise<readonly LinkTraffic[]>;
}

/** The layer with the network's normal properties, which are not faults. */
export const baseLayer = 'ground';

/** Returns the scenario's normal link properties between regions. */
export function linksBetweenRegions({
  nodes,
  betweenRegions,
}: ClusterShape): readonly LinkChange[] {
  if (betweenRegions === undefined) return [];
  return nodes.flatMap((from) =>
    nodes
      .filter((to) => to.region !== from.region)
      .map((to) => ({ from: from.name, to: to.name, shape: betweenRegions })),
  );
}
