import type { HsmControl, HsmLinkChange } from '../fault-controls.ts';
import type { HsmRoutes } from './hsm-routes.ts';
import type { ClusterToken } from './seal-slots.ts';

/** Faults of a cluster's token and of each node's connection to it. */
export class HsmFaults implements HsmControl {
  readonly #token: ClusterToken;
  readonly #routes: HsmRoutes;
  #isAway = false;

  constructor(token: ClusterToken, routes: HsmRoutes) {
    this.#token = token;
    this.#routes = routes;
  }

  addLayer(layer: string, nodes: readonly string[], change: HsmLinkChange): Promise<void> {
    return this.#routes.addLayer(layer, nodes, change);
  }

  removeLayer(layer: string): Promise<void> {
    return this.#routes.removeLayer(layer);
  }

  endSessions(nodes: readonly string[]): Promise<number> {
    return this.#routes.disconnect(nodes);
  }

  // The server forks a child for each connection, and the child keeps using what it has read. Each change of the token
  // therefore ends all connections.
  async removeToken(): Promise<void> {
    if (this.#isAway) return;
    await this.#token.remove();
    this.#isAway = true;
    await this.endSessions(this.#routes.nodes);
  }

  async returnToken(): Promise<void> {
    if (!this.#isAway) return;
    await this.#token.restoreDisk();
    this.#isAway = false;
    await this.endSessions(this.#routes.nodes);
  }

  async wrongPin(node: string, clusterId: string): Promise<void> {
    await this.#token.wrongPin(node, clusterId);
    await this.endSessions([node]);
  }

  async rightPin(node: string): Promise<void> {
    await this.#token.rightPin(node);
    await this.endSessions([node]);
  }

  async removeLayers(): Promise<void> {
    await this.#routes.removeLayers();
    await this.returnToken();
    for (const node of this.#routes.nodes) await this.#token.rightPin(node);
  }
}
