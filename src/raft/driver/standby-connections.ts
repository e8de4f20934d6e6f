import type { NodeId } from '../core/index.ts';
import type { TransportLink } from './transport/transport.ts';

/**
 * Holds connections open between all voters. They normally talk only to their leader, but if it fails they need each
 * other at once, and opening a connection can take longer than an election allows.
 */
export class StandbyConnections {
  readonly #self: NodeId;
  readonly #everyTicks: number;
  #ticks = 0;

  constructor(self: NodeId, everyTicks: number) {
    this.#self = self;
    this.#everyTicks = everyTicks;
  }

  tick(link: Pick<TransportLink, 'prepare'>, voters: readonly NodeId[]): void {
    this.#ticks += 1;
    if (this.#ticks % this.#everyTicks !== 0 || !voters.includes(this.#self)) return;
    for (const voter of voters) if (voter !== this.#self) link.prepare?.(voter);
  }
}
