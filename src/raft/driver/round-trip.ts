/** Rounds that never take less than this cross a long distance. */
const DISTANT_MS = 20;

/**
 * Estimates how much of a round's time is distance. The estimate falls at once and rises slowly, because a busy
 * processor delays some rounds, and distance delays all. It only decides when rounds start, never what they prove.
 */
export class RoundTrip {
  #ms: number | undefined;

  get ms(): number {
    return this.#ms ?? 0;
  }

  get isDistant(): boolean {
    return this.ms >= DISTANT_MS;
  }

  observe(tookMs: number): void {
    this.#ms = Math.min(tookMs, (this.#ms ?? tookMs) * 1.25 + 0.5);
  }
}
