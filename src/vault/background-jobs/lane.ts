import { backoffMs, type Clock, latin1Text } from '../../lib/index.ts';
import type { ExpiredKey } from '../../store/index.ts';

/**
 * Records that a lane processes at once. It starts with few, because an external server may be slow, and increases the
 * number while they finish quickly.
 */
const AT_ONCE = { min: 4, max: 32 };
const QUICK_MS = 250;
/** Limit on the records that a lane holds in memory, both queued and failed. */
const KNOWN_MAX = 1_024;
const PAUSE = { minMs: 1_000, maxMs: 10 * 60_000 };
/** If a failed record isn't found due again for this long after its pause, it is no longer due. */
const FORGET_MS = 60_000;

/** Concurrency limits for records that wait for external servers, so that no client can block the others. */
export interface FairnessLimits {
  /** Limit on records processed at once. */
  readonly all: number;
  /** Limit on records processed at once in one folder. */
  readonly inFolder: number;
  folderOf(key: Uint8Array): string;
}

interface FailedRecord {
  readonly key: Uint8Array;
  /** The record's folder, for fair scheduling; "" if all records share one queue. */
  readonly folder: string;
  dueAtMs: number;
  failures: number;
  /** Monotonic time of the next attempt. Undefined while the record is queued or being processed. */
  againAtMs: number | undefined;
}

/** Whether a record is finished or must be tried again. */
export type Outcome = 'done' | 'again';

/** Expired records of one kind in one mount. Slow or failing ones don't delay those of other lanes. */
export class Lane {
  readonly #work: (key: Uint8Array, failures: number, dueAtMs: number) => Promise<Outcome>;
  readonly #clock: Clock;
  readonly #onCapacity: (from: ExpiredKey | undefined) => void;
  readonly #retriesItself: boolean;
  readonly #known = new Map<string, FailedRecord>();
  /** Records finished since the current search began, which it may still return. */
  readonly #justDone = new Set<string>();
  readonly #waiting: FailedRecord[] = [];
  readonly #running = new Set<Promise<void>>();
  readonly #fairness: FairnessLimits | undefined;
  /** Records being processed in each folder. */
  readonly #inFolder = new Map<string, number>();
  readonly #limits: { readonly min: number; readonly max: number };
  #atOnce: number;
  /** Where to continue the search, because the lane was full. */
  #rest: { readonly from: ExpiredKey | undefined } | undefined;

  constructor(deps: {
    /** Ends one record. @param failures the number of failed attempts. */
    readonly work: (key: Uint8Array, failures: number, dueAtMs: number) => Promise<Outcome>;
    readonly clock: Clock;
    /** Called when the lane has processed everything that it accepted, and there is more after `from`. */
    readonly onCapacity: (from: ExpiredKey | undefined) => void;
    /** Whether the lane retries failed records by itself, without another offer. */
    readonly retriesItself?: boolean;
    readonly fairness?: FairnessLimits | undefined;
  }) {
    this.#work = deps.work;
    this.#clock = deps.clock;
    this.#onCapacity = deps.onCapacity;
    this.#retriesItself = deps.retriesItself ?? false;
    this.#fairness = deps.fairness;
    const { all } = deps.fairness ?? {};
    this.#limits = all === undefined ? AT_ONCE : { min: all, max: all };
    this.#atOnce = this.#limits.min;
  }

  /** Forgets the recently finished records. Call it before a search whose results are then offered. */
  beginScan(): void {
    this.#justDone.clear();
  }

  /** Adds an expired record, unless it is already known. `before` is the record in front of it. */
  offer({ key, expiresAtMs: dueAtMs }: ExpiredKey, before: ExpiredKey | undefined): void {
    const id = idOf(key);
    const known = this.#known.get(id);
    if (known !== undefined) {
      if (known.againAtMs === undefined || known.againAtMs > this.#clock.monotonicMs()) return;
      known.dueAtMs = dueAtMs;
      this.#queue(known);
    } else {
      if (this.#justDone.has(id)) return;
      const isFull = this.#known.size >= KNOWN_MAX;
      if (isFull && (this.#rest !== undefined || !this.#forgetPaused())) {
        this.#rest ??= { from: before };
        return;
      }
      const folder = this.#fairness?.folderOf(key) ?? '';
      const record = { key, folder, dueAtMs, failures: 0, againAtMs: undefined };
      this.#known.set(id, record);
      this.#waiting.push(record);
    }
    this.#begin();
  }

  /** Forgets failed records that are no longer due. @returns the number of failed records that will be tried again. */
  tidy(): number {
    const nowMs = this.#clock.monotonicMs();
    let failing = 0;
    for (const [id, known] of this.#known) {
      const { failures, againAtMs = nowMs } = known;
      if (this.#retriesItself) {
        if (againAtMs < nowMs) this.#queue(known);
      } else if (againAtMs + FORGET_MS < nowMs) {
        this.#known.delete(id);
        continue;
      }
      if (failures > 0) failing++;
    }
    this.#begin();
    return failing;
  }

  /** Whether another record would be processed soon. */
  get hasCapacity(): boolean {
    return this.#waiting.length < AT_ONCE.max;
  }

  get isIdle(): boolean {
    return this.#known.size === 0 && this.#running.size === 0 && this.#rest === undefined;
  }

  /** Starts nothing more, and waits for running work. */
  async stop(): Promise<void> {
    this.#waiting.length = 0;
    this.#rest = undefined;
    await Promise.all(this.#running);
  }

  #queue(known: FailedRecord): void {
    known.againAtMs = undefined;
    this.#waiting.push(known);
  }

  #begin(): void {
    while (this.#running.size < this.#atOnce) {
      const record = this.#next();
      if (record === undefined) break;
      const { folder } = record;
      this.#inFolder.set(folder, this.#runningIn(folder) + 1);
      const running = this.#try(record).then(() => {
        this.#running.delete(running);
        const left = this.#runningIn(folder) - 1;
        if (left === 0) this.#inFolder.delete(folder);
        else this.#inFolder.set(folder, left);
        this.#begin();
      });
      this.#running.add(running);
    }
    const rest = this.#rest;
    if (rest === undefined || this.#waiting.length > 0) return;
    this.#rest = undefined;
    this.#onCapacity(rest.from);
  }

  /** The next record to process. With fairness limits, it comes from the folder with the fewest records in progress. */
  #next(): FailedRecord | undefined {
    if (this.#fairness === undefined) return this.#waiting.shift();
    let fewest = this.#fairness.inFolder;
    let next = -1;
    for (const [at, { folder }] of this.#waiting.entries()) {
      const running = this.#runningIn(folder);
      if (running >= fewest) continue;
      fewest = running;
      next = at;
      if (running === 0) break;
    }
    return next < 0 ? undefined : this.#waiting.splice(next, 1)[0];
  }

  #runningIn(folder: string): number {
    return this.#inFolder.get(folder) ?? 0;
  }

  async #try(record: FailedRecord): Promise<void> {
    const begunAtMs = this.#clock.monotonicMs();
    const outcome = await this.#work(record.key, record.failures, record.dueAtMs);
    const isQuick = this.#clock.monotonicMs() - begunAtMs < QUICK_MS;
    const { min, max } = this.#limits;
    this.#atOnce = isQuick ? Math.min(this.#atOnce + 1, max) : min;
    if (outcome === 'done') {
      const id = idOf(record.key);
      this.#known.delete(id);
      // If the lane retries by itself, its records are offered only once, and not by the worker's searches.
      if (!this.#retriesItself) this.#justDone.add(id);
      return;
    }
    record.failures++;
    record.againAtMs = this.#clock.monotonicMs() + backoffMs(PAUSE, record.failures);
  }

  /** Makes space by dropping a paused record. The next search finds it again, so it is retried sooner. */
  #forgetPaused(): boolean {
    for (const [id, { againAtMs }] of this.#known) {
      if (againAtMs === undefined) continue;
      this.#known.delete(id);
      return true;
    }
    return false;
  }
}

function idOf(key: Uint8Array): string {
  return latin1Text(key);
}
