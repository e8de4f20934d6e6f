import type { TokenAddress } from '../../../src/hsm/index.ts';
import type { HsmLinkChange } from '../fault-controls.ts';
import type { ClusterToken } from './seal-slots.ts';

/** The connections of a cluster's nodes to its HSM. They can be shaped in layers and interrupted. */
export interface HsmRoutes extends AsyncDisposable {
  /** Nodes that have a connection. */
  readonly nodes: readonly string[];
  /** Creates a connection and returns the token's address for this node. */
  open(node: string): Promise<TokenAddress>;
  addLayer(layer: string, nodes: readonly string[], change: HsmLinkChange): Promise<void>;
  removeLayer(layer: string): Promise<void>;
  removeLayers(): Promise<void>;
  /**
   * Closes all connections. Nodes may reconnect at once.
   * @returns the number of closed connections.
   */
  disconnect(nodes: readonly string[]): Promise<number>;
}

/** Makes a token reachable only through such connections. */
export type ServeHsm = (token: ClusterToken) => Promise<HsmRoutes>;
