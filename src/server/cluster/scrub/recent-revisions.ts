import type { Clock } from '../../../lib/index.ts';

/** How long the response to a write is stored for a retry. Clients retry for a minute. */
const RECEIPT_MS = 5 * 60_000;

/** The revisions of the last minutes, by the monotonic clock. After a restart, all earlier ones count as new. */
export class RecentRevisions {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #marks: { readonly revision: number; readonly atMs: number }[] = [];
  #expired = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** The revision some minutes ago, or at the start of the node. */
  get oldest(): number {
    return this.#marks[0]?.revision ?? 0;
  }

  /** Records the present revision. @returns the last revision whose receipt has expired. */
  note(revision: number): number {
    const atMs = this.#clock.monotonicMs();
    this.#marks.push({ revision, atMs });
    while (atMs - (this.#marks[0]?.atMs ?? atMs) >= RECEIPT_MS)
      this.#expired = this.#marks.shift()?.revision ?? 0;
    return this.#expired;
  }
}
