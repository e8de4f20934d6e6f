/** How long a search runs before other requests get a turn. */
const TIME_SLICE_MS = 4;

/** Lets other requests run between the parts of a long search. */
export class SearchPauses {
  #endsAt = performance.now() + TIME_SLICE_MS;

  /** Whether the time slice is used up. Checking this is cheaper than awaiting a promise after each part. */
  get isOver(): boolean {
    return performance.now() >= this.#endsAt;
  }

  async next(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    this.#endsAt = performance.now() + TIME_SLICE_MS;
  }
}
