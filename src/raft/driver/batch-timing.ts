/** The most event loop turns for which a batch stays open. On a busy processor, every turn brings more proposals. */
const TURNS_MAX = 4;
/** How long a batch waits for the previous write. After that, the other nodes may form a majority without this disk. */
const WRITE_MS_MAX = 20;
/** How long a batch waits for the results of the previous one, because the majority may be far away. */
const RESULTS_MS_MAX = 20;
/** Above this load of the event loop, the processor is the limit. */
const BUSY_LOAD = 0.6;
/** The weight of the newest tick in the average load, because a single pause says little. */
const NEWEST_SHARE = 0.25;

export interface QueuedProposals {
  /** Proposals that wait to be appended to the log. */
  readonly count: number;
  readonly bytes: number;
}

/** How long the previous batches have been in progress; undefined if none are. */
export interface UnderWay {
  /** How long entries have been in the current write to this node's log. */
  readonly writingMs: number | undefined;
  /** The time since the newest proposal was appended, while any proposal waits for its result. */
  readonly resultsMs: number | undefined;
}

/**
 * The event that starts the next batch of proposals: the next turn of the event loop, the end of a write, or the
 * results of the previous batch.
 */
export type Awaited = 'turn' | 'write' | 'results';

/**
 * Decides when proposals are appended to the log. A batch costs its leader and its followers about the same, whatever
 * its size: messages, wake-ups, a write and a sync. So it stays open
 *
 * - while the previous write is in progress, up to a limit, because this node could not write it sooner,
 * - when the processor is the limit, until the previous batch has its results, up to a limit, because one large batch
 *   is done sooner than two small ones, and
 * - for a few turns of the loop that each brought more proposals, as they do when the processor is the limit.
 *
 * For a single proposal, none of this is the case, so it waits only for one turn that brings nothing.
 */
export class BatchTiming {
  readonly #bytesMax: number;
  #turns = 0;
  #countBefore = 0;
  #load = 0;
  /** Whether a batch was sent since the last tick. */
  #hasSent = false;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Updates the average load with the share of the last tick, 0 to 1, in which the loop was busy. */
  tick(load: number): void {
    this.#load += (load - this.#load) * NEWEST_SHARE;
    this.#hasSent = false;
  }

  /** Whether the processor is the limit. */
  get isBusy(): boolean {
    return this.#load >= BUSY_LOAD;
  }

  /** Whether more proposals will follow within a tick, so that a new commit index can travel with them. */
  get expectsMore(): boolean {
    return this.isBusy && this.#hasSent;
  }

  /** Called once per turn. @returns undefined if the gathered proposals should be appended now */
  waitsFor(
    { count, bytes }: QueuedProposals,
    { writingMs, resultsMs }: UnderWay,
  ): Awaited | undefined {
    const hasMore = count > this.#countBefore && bytes < this.#bytesMax;
    if (count > 0 && bytes < this.#bytesMax) {
      if (writingMs !== undefined && writingMs < WRITE_MS_MAX) return 'write';
      const isSoonDone = resultsMs !== undefined && resultsMs < RESULTS_MS_MAX;
      if (isSoonDone && this.isBusy) return 'results';
    }
    if (hasMore && this.#turns < TURNS_MAX) {
      this.#turns += 1;
      this.#countBefore = count;
      return 'turn';
    }
    this.#turns = 0;
    this.#countBefore = 0;
    this.#hasSent ||= count > 0;
    return undefined;
  }
}
