import { totalmem } from 'node:os';

const MIB = 1024 * 1024;
/** The memory that a busy node needs without its caches. */
const BASE_BYTES = 160 * MIB;
/** Caches get this part of the rest. The remainder is for garbage, indexes and the page cache. */
const CACHE_SHARE = 1 / 6;
const CACHE_BYTES_MAX = 1280 * MIB;
const CACHE_BYTES_MIN = 8 * MIB;
/** With this much memory, buffers and queues have their full size. */
const AMPLE_BYTES = 2048 * MIB;
const SCALE_MIN = 1 / 8;

/** A cache that can lose entries at any time between two turns of the event loop, without causing a wrong result. */
export interface BudgetedCache {
  /** The memory of its entries, which may be an estimate. */
  readonly bytes: number;
  /** Forgets some entries, the oldest first. A cache without this method has a fixed share of the budget. */
  shrink?(): void;
  /** Forgets all that it can, because the process is idle. */
  clear?(): void;
}

/** The names of the caches in metrics. */
export type CachePart = 'heads' | 'values' | 'records' | 'names' | 'changes' | 'other';

/**
 * The memory that a process may use, and the one budget that its caches share. Caches only report their size. Nothing
 * is removed until `enforce` or `release` is called, so a simulation and a client are not affected.
 */
export class MemoryBudget {
  /** A limit below that of the machine. Set it before anything is opened, because buffers take their size from it. */
  settingBytes = Number.POSITIVE_INFINITY;
  /** The number of processes that divide one budget for caches among them. */
  sharers = 1;
  /** The references are weak, so that the budget keeps no abandoned cache, and no secret in it, alive. */
  readonly #caches = new Map<WeakRef<BudgetedCache>, CachePart>();
  readonly #abandoned = new FinalizationRegistry<WeakRef<BudgetedCache>>((reference) =>
    this.#caches.delete(reference),
  );
  #machineBytes: number | undefined;

  /** @param machineBytes by default the container's limit, or else the machine's memory */
  constructor(machineBytes?: number) {
    this.#machineBytes = machineBytes;
  }

  /** The memory that the process may use. */
  get limitBytes(): number {
    // Without a limit, `constrainedMemory` returns 0 or far too much.
    this.#machineBytes ??= Math.min(totalmem(), process.constrainedMemory() || totalmem());
    return Math.min(this.#machineBytes, this.settingBytes);
  }

  /** The limit of all caches together. */
  get cacheBytesMax(): number {
    const bytes = ((this.limitBytes - BASE_BYTES) * CACHE_SHARE) / this.sharers;
    return Math.floor(Math.max(CACHE_BYTES_MIN, Math.min(CACHE_BYTES_MAX, bytes)));
  }

  /** The limit of a buffer or queue in this process. @param bytes its limit with ample memory */
  scaled(bytes: number): number {
    return Math.floor(bytes * Math.min(1, Math.max(SCALE_MIN, this.limitBytes / AMPLE_BYTES)));
  }

  add(part: CachePart, cache: BudgetedCache): void {
    const reference = new WeakRef(cache);
    this.#caches.set(reference, part);
    this.#abandoned.register(cache, reference);
  }

  bytesByPart(): Readonly<Record<CachePart, number>> {
    const bytes = { heads: 0, values: 0, records: 0, names: 0, changes: 0, other: 0 };
    for (const [reference, part] of this.#caches) bytes[part] += reference.deref()?.bytes ?? 0;
    return bytes;
  }

  /** Shrinks the largest cache until all fit, so that a scan through one cache does not empty the small ones. */
  enforce(): void {
    const caches = this.#living();
    let excess = caches.reduce((sum, { bytes }) => sum + bytes, 0) - this.cacheBytesMax;
    while (excess > 0 && caches.length > 0) {
      const largest = caches.reduce((one, other) => (other.bytes > one.bytes ? other : one));
      const before = largest.bytes;
      largest.shrink?.();
      excess -= before - largest.bytes;
      if (largest.bytes >= before) caches.splice(caches.indexOf(largest), 1);
    }
  }

  /** Empties the caches of an idle process. */
  release(): void {
    for (const cache of this.#living()) cache.clear?.();
  }

  #living(): BudgetedCache[] {
    return [...this.#caches.keys()].flatMap((reference) => reference.deref() ?? []);
  }
}

/** The budget of this process. */
export const memoryBudget = /* @__PURE__ */ new MemoryBudget();
