import { type Clock, latin1Text, memoryBudget } from '../lib/index.ts';
import type { Entry } from '../raft/index.ts';
import { requestIdIn } from './codec/transaction-codec.ts';
import type { openBlock } from './history-blocks.ts';
import type { SpentIds } from './spent-ids.ts';

/** How long request ids are retained: longer than the half minute for which clients retry. */
const RETENTION_MS = 60_000;
/** The memory limit for retained request ids, including their receipts of some 200 bytes each. */
const RETAINED_BYTES_MAX = 96 * 1024 * 1024;
const MARK_MS = 1_000;
/** How long a request may be in transit after its client computed its age. */
const IN_TRANSIT_MS = 10_000;

interface Receipt {
  readonly revision: number;
  readonly receipt: Uint8Array | undefined;
}

interface Block {
  readonly ids: readonly string[];
  readonly bytes: number;
  readonly untilMs: number;
}

/**
 * Request ids that the state has already forgotten. The state forgets them after a number of entries, and at full load
 * that may be before the last retry. This class remembers them by time. It is the memory of one node, which answers
 * retries while it leads. It has no influence on applying, so nodes of all releases apply entries identically.
 */
export class OlderRequestIds {
  readonly #clock: Clock;
  readonly #spent: SpentIds;
  readonly #receipts = new Map<string, Receipt>();
  /** Blocks of retained request ids, oldest first. */
  readonly #blocks: Block[] = [];
  #bytes = 0;
  /** The revision reached about once a second. The first mark is at least as old as the stored ids. */
  readonly #marks: { readonly revision: number; readonly atMs: number }[] = [];
  /** All requests applied since this time are known, unless they are older than `RETENTION_MS`. */
  #completeSinceMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, spent: SpentIds) {
    this.#clock = clock;
    this.#spent = spent;
  }

  /** Called for each applied batch. */
  applied(revision: number): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - (this.#marks.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY) < MARK_MS) return;
    this.#marks.push({ revision, atMs: nowMs });
    while (nowMs - (this.#marks[1]?.atMs ?? nowMs) >= RETENTION_MS) this.#marks.shift();
    this.#drop(nowMs);
  }

  /** Until when a request of this revision must be remembered; undefined if that time is over. */
  neededUntilMs(revision: number): number | undefined {
    const nowMs = this.#clock.monotonicMs();
    const appliedByMs = this.#marks.find((mark) => mark.revision >= revision)?.atMs ?? nowMs;
    const untilMs = appliedByMs + RETENTION_MS;
    return untilMs > nowMs ? untilMs : undefined;
  }

  retain(entries: ReturnType<typeof openBlock>, untilMs: number): void {
    const ids: string[] = [];
    let bytes = 0;
    for (const { revision, encoded, record } of entries) {
      if (record.requestId.length === 0) continue;
      const id = idOf(record.requestId);
      ids.push(id);
      bytes += encoded.length;
      this.#receipts.set(id, { revision, receipt: record.receipt?.slice() });
    }
    this.#blocks.push({ ids, bytes, untilMs });
    this.#bytes += bytes;
  }

  /** Whether this node may have forgotten a request that it does not find. */
  mayHaveForgotten(ageMs: number): boolean {
    if (ageMs === 0) return false;
    const nowMs = this.#clock.monotonicMs();
    const knownSinceMs = Math.max(this.#completeSinceMs, nowMs - RETENTION_MS);
    return nowMs - ageMs - IN_TRANSIT_MS < knownSinceMs;
  }

  /**
   * Adds the request ids from the log of the previous process. The log does not contain their results.
   * @param upTo the last revision that the state has forgotten
   */
  async recall(entries: AsyncIterable<readonly Entry[]>, upTo: number): Promise<void> {
    const { hash } = this.#spent;
    for await (const batch of entries) {
      for (const { index, kind, data } of batch) {
        if (index > upTo) return;
        const id = kind === 'command' ? requestIdIn(data) : undefined;
        if (id === undefined) continue;
        hash.take(id);
        this.#spent.add(hash);
      }
    }
  }

  /** Records that this node skipped entries, so that its request ids are incomplete. */
  missed(): void {
    this.#completeSinceMs = this.#clock.monotonicMs();
  }

  find(requestId: Uint8Array): Receipt | undefined {
    return this.#receipts.get(idOf(requestId));
  }

  #drop(nowMs: number): void {
    let count = 0;
    for (const { ids, bytes, untilMs } of this.#blocks) {
      if (untilMs > nowMs && this.#bytes <= memoryBudget.scaled(RETAINED_BYTES_MAX)) break;
      for (const id of ids) this.#receipts.delete(id);
      if (untilMs > nowMs) this.#completeSinceMs = untilMs - RETENTION_MS;
      this.#bytes -= bytes;
      count++;
    }
    if (count > 0) this.#blocks.splice(0, count);
  }
}

function idOf(requestId: Uint8Array): string {
  return latin1Text(requestId);
}
