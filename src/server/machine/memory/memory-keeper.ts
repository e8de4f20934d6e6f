import nodeModule from 'node:module';
import { constants, type NodeGCPerformanceDetail, PerformanceObserver } from 'node:perf_hooks';
import { loadNative, memoryBudget, nativeFault } from '../../../lib/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import { GarbageWatch, GROWN_BYTES_MIN } from './garbage-watch.ts';
import { shrinkOnlyOnRequest, tuneHeapGrowth, YoungGeneration } from './heap-growth.ts';
import { lowerHelperThreads } from './helper-threads.ts';
import { IdleWatch } from './idle-watch.ts';
import { ownBytes } from './memory-metrics.ts';

const LOOK_MS = 2_000;
/** Above this share of its limit, a process gives memory back although it is busy. */
const TIGHT_SHARE = 0.75;
/** An idle process collects once more after this time, because what dies during a collection survives it. */
const SECOND_COLLECTION_MS = 30_000;
const YOUNG_BYTES_MAX = 16 * 1024 * 1024;

/** The calls of `scripts/allocator.cc`. */
interface Allocator {
  tune(): void;
  trim(): void;
  collect(): void;
}

/**
 * Makes the memory of a process follow its work. After each garbage collection, it holds the caches to their budget, so
 * the checks are as frequent as the process allocates. When the process has become idle or is near its limit, it
 * empties them, and has V8 and the C library return what is free.
 *
 * It only removes copies of what is stored, so no result becomes wrong, whatever happens to disks, leaders and clocks.
 */
export class MemoryKeeper implements Disposable {
  /** Without the library, V8 shrinks its heap later, and the C library retains more. */
  #allocator = loadAllocator();
  readonly #young: YoungGeneration;
  readonly #idle = new IdleWatch();
  readonly #garbage = new GarbageWatch();
  readonly #observer = new PerformanceObserver((list) => {
    const entries: readonly { name: string; detail?: NodeGCPerformanceDetail }[] =
      list.getEntries();
    const kinds = entries.map(({ detail }) => detail?.kind);
    for (const kind of kinds)
      if (kind === constants.NODE_PERFORMANCE_GC_INCREMENTAL) this.#isMarking = true;
      else if (kind === constants.NODE_PERFORMANCE_GC_MAJOR) this.#isMarking = false;
    this.#collected(kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR));
  });
  readonly #timer = setInterval(() => this.#look(), LOOK_MS).unref();
  /**
   * The least memory since the caches were last emptied for each reason. They are separate, because what a busy process
   * needed may be garbage when it is idle.
   */
  readonly #leastBytes = { idle: 0, tight: 0 };
  /** V8 frees pages and buffers in the background, so the C library is trimmed again a little later. */
  #isTrimDue = false;
  /** Whether a full collection has begun, and has not ended yet. */
  #isMarking = false;
  #secondCollectionAtMs = Number.POSITIVE_INFINITY;

  /**
   * Create it before the node opens its files, because buffers take their size from the limit, and after the code is
   * loaded, because V8 rejects cached code that was compiled with other settings.
   */
  constructor({ memoryBytesMax }: Pick<NodeConfig, 'memoryBytesMax'>) {
    memoryBudget.settingBytes = memoryBytesMax ?? Number.POSITIVE_INFINITY;
    this.#young = new YoungGeneration(Math.min(YOUNG_BYTES_MAX, memoryBudget.limitBytes / 32));
    tuneHeapGrowth(memoryBudget.limitBytes);
    lowerHelperThreads();
    if (this.#allocator !== undefined) shrinkOnlyOnRequest();
    this.#observer.observe({ entryTypes: ['gc'] });
    this.#young.limit();
    // The young generation has grown without a limit until now, and only a collection shrinks it.
    if (this.#young.isTooLarge) this.#allocator?.collect();
  }

  [Symbol.dispose](): void {
    this.#observer.disconnect();
    clearInterval(this.#timer);
  }

  #collected(isFull: boolean): void {
    this.#young.limit();
    // While V8 marks, reading the budget's weak references would keep abandoned caches alive.
    if (!this.#isMarking) memoryBudget.enforce();
    this.#isTrimDue ||= isFull;
    if (isFull) this.#garbage.collected(performance.now());
    const bytes = ownBytes();
    if (bytes < TIGHT_SHARE * memoryBudget.limitBytes) return;
    // A restore can reach the limit before the next look.
    if (isFull) this.#allocator?.trim();
    else this.#giveBack('tight', bytes);
  }

  #look(): void {
    // Node holds a copy of the compiled code of each module until then.
    nodeModule.flushCompileCache?.();
    if (this.#isTrimDue) this.#allocator?.trim();
    this.#isTrimDue = false;
    const { user, system } = process.cpuUsage();
    const isIdle = this.#idle.isIdle({ atMs: performance.now(), busyMs: (user + system) / 1000 });
    const bytes = ownBytes();
    this.#noteLeast(bytes);
    if (isIdle) this.#giveBack('idle', bytes);
    else if (this.#garbage.isDue(performance.now(), bytes)) this.#collect();
    if (isIdle && performance.now() >= this.#secondCollectionAtMs) {
      this.#secondCollectionAtMs = Number.POSITIVE_INFINITY;
      this.#collect();
    }
  }

  #collect(): void {
    // V8 reports the beginning later, and the report of an earlier, small collection may arrive in between.
    this.#isMarking ||= this.#allocator !== undefined;
    this.#allocator?.collect();
  }

  #noteLeast(bytes: number): void {
    const least = this.#leastBytes;
    least.idle = Math.min(least.idle, bytes);
    least.tight = Math.min(least.tight, bytes);
  }

  #giveBack(reason: 'idle' | 'tight', bytes: number): void {
    this.#noteLeast(bytes);
    if (bytes < this.#leastBytes[reason] + GROWN_BYTES_MIN) return;
    this.#leastBytes[reason] = bytes;
    memoryBudget.release();
    // The executable may only have been able to unpack it since the node has its data directory.
    this.#allocator ??= loadAllocator();
    // Until this turn ends, V8 holds every cache that the budget has looked at, also the abandoned ones.
    setImmediate(() => this.#collect());
    this.#secondCollectionAtMs = performance.now() + SECOND_COLLECTION_MS;
  }
}

function loadAllocator(): Allocator | undefined {
  if (nativeFault('allocator') !== undefined) return undefined;
  const allocator = loadNative('allocator') as Allocator;
  allocator.tune();
  return allocator;
}
