import type { Clock } from '../../lib/index.ts';

/** What the leader knows about its link to a region. */
export interface RegionLink {
  /** The time since a node there last confirmed that it is current; infinite if none has to this leader. */
  readonly silentMs: number;
  /** For how long the region has been connected without a break; undefined while it is cut off. */
  readonly connectedMs: number | undefined;
}

/** A region counts as cut off if none of its nodes has confirmed for this long. They are polled every second or two. */
const SILENCE_MS_MAX = 5_000;

/**
 * On the leader: since when each region has been connected. Nothing is stored. A new leader doesn't know what happened
 * before, so it takes its first contact for the end of an outage, as does one that was sealed or suspended.
 */
export class RegionLinks {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #links = new Map<string, { readonly sinceMs: number; readonly lastMs: number }>();
  #unwatchedAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Call it while nobody is polled. If this node serves as the leader, the first rule doesn't count as healing. */
  reset({ isServing }: { readonly isServing: boolean }): void {
    this.#links.clear();
    this.#unwatchedAtMs = isServing ? this.#clock.monotonicMs() : Number.NEGATIVE_INFINITY;
  }

  confirm(region: string): void {
    const nowMs = this.#clock.monotonicMs();
    this.#links.set(region, { sinceMs: nowMs - (this.to(region).connectedMs ?? 0), lastMs: nowMs });
  }

  to(region: string): RegionLink {
    const nowMs = this.#clock.monotonicMs();
    const { sinceMs = Number.NEGATIVE_INFINITY, lastMs = Number.NEGATIVE_INFINITY } =
      this.#links.get(region) ?? {};
    const isConnected = nowMs - Math.max(lastMs, this.#unwatchedAtMs) <= SILENCE_MS_MAX;
    return { silentMs: nowMs - lastMs, connectedMs: isConnected ? nowMs - sinceMs : undefined };
  }
}
