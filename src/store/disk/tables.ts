import { type Clock, memoryBudget, StrongroomError, type Timer } from '../../lib/index.ts';
import { type MetaRecord, stateDamaged } from '../codec/records.ts';
import { KeyHash } from '../key-hash.ts';
import type { HistorySum } from '../record-sums.ts';
import { failureOf, reasonOf } from './disk-failure.ts';
import { DiskReads } from './disk-reads.ts';
import { dataText, keySpaces } from './key-spaces.ts';
import { keyBytes, Layer, SpareBlocks } from './layer.ts';
import type { Disk } from './level-disk.ts';
import { type MayHold, PhysicalView } from './physical-view.ts';
import { randomPart } from './random-part.ts';
import { ValueCache } from './value-cache.ts';

export interface FlushLimits {
  /** A layer is sealed when it has this many bytes. */
  readonly layerBytes: number;
  /** A layer is sealed when it has this many keys. */
  readonly layerKeys: number;
  /** A layer is sealed at this age. After a crash, newer changes are replayed from the log. */
  readonly layerAgeMs: number;
  /** With more unflushed bytes than this, `whenWritable` makes its caller wait. */
  readonly unflushedBytesMax: number;
}

/**
 * Larger layers are better for the disk, because the log's own syncs wait for each flush, and values that were
 * overwritten since the last flush are never written. But after a crash, a node first has to apply all changes again
 * that were not flushed.
 */
export function flushLimits(): FlushLimits {
  return {
    layerBytes: memoryBudget.scaled(16 * 1024 * 1024),
    layerKeys: 131_072,
    layerAgeMs: 2_000,
    unflushedBytesMax: memoryBudget.scaled(48 * 1024 * 1024),
  };
}

/** Each layer uses its own random share of the limits, at least this. */
const PART_MIN = 0.5;

interface TablesOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly limits: FlushLimits;
  /** The size of the cache of the newest data records. */
  readonly cacheBytes: number;
  readonly mayHold?: MayHold;
  readonly historySum?: HistorySum;
  /** Records whose writing is delayed, so that many of them can share one database record. */
  readonly late?: { readonly bytes: () => number; readonly put: () => void };
  /** Returns the meta record to write with the layer that is being sealed. */
  readonly meta: () => Omit<MetaRecord, 'batch'>;
  readonly onFlushed: (durationMs: number) => void;
  readonly onFailed: (error: StrongroomError) => void;
}

/** All physical keys: the disk, and on top of it the layers that are not written yet. */
export class Tables implements AsyncDisposable {
  readonly #options: TablesOptions;
  readonly #hash = new KeyHash();
  readonly #values: ValueCache;
  readonly #reads: DiskReads;
  readonly #spares = new SpareBlocks();
  #active = new Layer(this.#hash, this.#spares);
  #part = randomPart(PART_MIN);
  #sealed: Layer | undefined;
  #durable: number;
  #flushing: Promise<void> | undefined;
  #age: Timer | undefined;
  #failure: StrongroomError | undefined;

  constructor(options: TablesOptions) {
    this.#options = options;
    this.#durable = options.meta().index;
    this.#values = new ValueCache(options.cacheBytes, this.#hash);
    this.#reads = new DiskReads(options.clock);
    memoryBudget.add('values', this.#values);
    memoryBudget.add('other', this.#spares);
  }

  get isDiskSlow(): boolean {
    return this.#reads.isSlow;
  }

  /** The last index that would survive a power cut. */
  get durable(): number {
    return this.#durable;
  }

  get unflushedBytes(): number {
    return this.#activeBytes + (this.#sealed?.bytes ?? 0);
  }

  get #activeBytes(): number {
    return this.#active.bytes + (this.#options.late?.bytes() ?? 0);
  }

  /** Reads a physical key, given as text (see `keyText`). */
  get(text: string): Uint8Array | undefined {
    const held = this.#held(text);
    // A layer that is being written may be on disk already, but then that layer has already returned the value.
    return held === undefined ? this.#reads.get(this.#options.disk, keyBytes(text)) : held.bytes;
  }

  /** Preloads the records under user keys, ahead of those that requests wait for; undefined if all are in memory. */
  preload(userKeys: readonly Uint8Array[]): Promise<void> | undefined {
    const missing = [...new Set(userKeys.map(dataText))].filter(
      (text) => this.#held(text) === undefined,
    );
    if (missing.length === 0) return undefined;
    const snapshot = this.#options.disk.snapshot();
    return snapshot.preload(missing.map(keyBytes)).finally(() => snapshot.release());
  }

  put(text: string, revision: number, bytes: Uint8Array | undefined): void {
    this.#active.put(text, revision, bytes);
    const space = text.charCodeAt(0);
    if (space === keySpaces.data) this.#values.write(text, revision, bytes);
    else if (space !== keySpaces.expiry) this.#options.historySum?.set(text, bytes);
  }

  /** Puts the delayed records, because a view opened now would lack them. */
  settle(): void {
    this.#options.late?.put();
  }

  view(revision: number): PhysicalView {
    const layers = this.#sealed === undefined ? [this.#active] : [this.#active, this.#sealed];
    const { disk, mayHold } = this.#options;
    return new PhysicalView(revision, layers, this.#values, disk.snapshot(), this.#reads, mayHold);
  }

  /** Called between two batches: starts a flush if the layer is large enough, or schedules one. */
  applied(): void {
    const { limits, clock } = this.#options;
    const isFull =
      this.#activeBytes >= limits.layerBytes * this.#part ||
      this.#active.count >= limits.layerKeys * this.#part;
    if (isFull) {
      this.#startFlush();
    } else {
      this.#age ??= clock.after(limits.layerAgeMs * this.#part, () => {
        this.#age = undefined;
        this.#startFlush();
      });
    }
  }

  /** Returns undefined if more entries may be applied now; otherwise a promise that resolves when they may. */
  whenWritable(): Promise<void> | undefined {
    if (this.unflushedBytes < this.#options.limits.unflushedBytesMax) return undefined;
    this.#startFlush();
    return this.#flushing;
  }

  /** Resolves when all that is applied up to `index` is on disk. @throws `store.disk-failed` */
  async flush(index: number): Promise<void> {
    this.checkHealthy();
    while (this.#durable < index) {
      this.#startFlush();
      await this.#flushing;
      this.checkHealthy();
    }
  }

  /** Like `flush`, but includes the changes that were made since the last entry, such as those of range deletes. */
  async flushAll(): Promise<void> {
    await this.#flushing;
    this.#startFlush();
    await this.#flushing;
    this.checkHealthy();
  }

  checkHealthy(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Stops writing; views stay readable. Unflushed changes are still in the log. */
  async retire(): Promise<void> {
    this.#age?.cancel();
    await this.#flushing;
    this.#failure ??= new StrongroomError('raft.stopped', 'Cannot change a state that was closed');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#failure === undefined) await this.flush(this.#options.meta().index);
    await this.retire();
    await this.#options.disk.close();
  }

  /** Looks a key up in memory; undefined if the disk has to be read. */
  #held(text: string): { readonly bytes: Uint8Array | undefined } | undefined {
    return (
      this.#active.read(text, Number.MAX_SAFE_INTEGER) ??
      this.#sealed?.read(text, Number.MAX_SAFE_INTEGER) ??
      this.#values.get(text)
    );
  }

  #startFlush(): void {
    if (this.#flushing !== undefined || this.#failure !== undefined) return;
    this.#age?.cancel();
    this.#age = undefined;
    this.#flushing = this.#flush();
  }

  async #flush(): Promise<void> {
    const { disk, meta, clock } = this.#options;
    const startMs = clock.monotonicMs();
    this.settle();
    const state = meta();
    this.#sealed = this.#active;
    this.#sealed.isSealed = true;
    this.#active = new Layer(this.#hash, this.#spares);
    this.#part = randomPart(PART_MIN);
    try {
      await disk.write(this.#sealed, state);
    } catch (cause) {
      // After a failed flush the layers stay in memory, so reads are still right. New changes are rejected, and the
      // write is not retried.
      this.#failure = flushFailed(state.index, cause);
      this.#flushing = undefined;
      this.#options.onFailed(this.#failure);
      return;
    }
    this.#sealed.release();
    this.#sealed = undefined;
    this.#durable = state.index;
    this.#flushing = undefined;
    this.#options.onFlushed(clock.monotonicMs() - startMs);
    if (this.#active.count > 0) this.applied();
  }
}

/** LevelDB reports damage that a compaction has found to the next write. */
function flushFailed(index: number, cause: unknown): StrongroomError {
  if (failureOf(cause) === 'damaged') return stateDamaged(reasonOf(cause), cause);
  return new StrongroomError(
    'store.disk-failed',
    `Cannot write the state at index ${index} to disk; the node must stop. See the cause`,
    { cause },
  );
}
