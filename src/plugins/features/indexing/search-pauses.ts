import { nextSlice } from '../../../lib/index.ts';

/** How long a search runs before other requests get a turn. */
const TIME_SLICE_MS = 4;

/** Lets other requests run between the parts of a long search. */
export class SearchPauses {
  readonly #sliceMs: number;
  #endsAt: number;

  constructor(sliceMs = TIME_SLICE_MS) {
    this.#sliceMs = sliceMs;
    this.#endsAt = performance.now() + sliceMs;
  }

  /** Whether the time slice is used up. Checking this is cheaper than awaiting a promise after each part. */
  get isOver(): boolean {
    return performance.now() >= this.#endsAt;
  }

  async next(): Promise<void> {
    await nextSlice();
    this.#endsAt = performance.now() + this.#sliceMs;
  }
}
