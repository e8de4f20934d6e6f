import { type DataRecord, decodeCheckedData, decodeData } from '../codec/records.ts';
import type { DiskReads } from './disk-reads.ts';
import { dataKey, dataText, keySpaces } from './key-spaces.ts';
import { keyBytes, keyText, type Layer, type Version } from './layer.ts';
import type { DiskRange, DiskSnapshot } from './level-disk.ts';
import { inOrder } from './ordered-names.ts';
import type { ValueCache } from './value-cache.ts';

export interface PhysicalEntry {
  readonly key: Buffer;
  readonly bytes: Uint8Array;
}

export interface PhysicalRange extends Omit<DiskRange, 'reverse'> {
  readonly reverse?: boolean;
  /** Reads only the disk, without the layers above it. */
  readonly onDisk?: boolean;
}

/** Returns false only if a view of `revision` certainly has no record under this data key. */
export type MayHold = (physicalKey: Uint8Array, revision: number) => boolean;

/**
 * Layers over a disk snapshot, as they were at one revision. The layer that is being written may already be in the
 * snapshot. Both have the same content, so reading the layer first is always right.
 */
export class PhysicalView implements Disposable {
  readonly revision: number;
  /** The in-memory layers, newest first. */
  readonly #layers: readonly Layer[];
  readonly #values: ValueCache;
  readonly #writesBefore: number;
  readonly #snapshot: DiskSnapshot;
  readonly #reads: DiskReads;
  readonly #mayHold: MayHold | undefined;
  #open = true;

  constructor(
    revision: number,
    layers: readonly Layer[],
    values: ValueCache,
    snapshot: DiskSnapshot,
    reads: DiskReads,
    mayHold?: MayHold,
  ) {
    this.revision = revision;
    this.#layers = layers;
    for (const layer of layers) layer.hold();
    this.#values = values;
    this.#writesBefore = values.writes;
    this.#snapshot = snapshot;
    this.#reads = reads;
    this.#mayHold = mayHold;
  }

  get isDiskSlow(): boolean {
    return this.#reads.isSlow;
  }

  get(key: Buffer): Uint8Array | undefined {
    this.#checkOpen();
    const text = keyText(key);
    const held = this.#held(text);
    if (held !== undefined) return held.bytes;
    return key[0] === keySpaces.data ? this.#readData(key, text) : this.#snapshot.get(key);
  }

  /**
   * Reads the record under a user key. Its checksum is verified when it comes from the disk, but not when it comes from
   * memory.
   * @throws StrongroomError `store.corrupt`
   */
  data(userKey: Uint8Array): DataRecord | undefined {
    this.#checkOpen();
    const text = dataText(userKey);
    const held = this.#held(text);
    const bytes = held === undefined ? this.#readData(dataKey(userKey), text) : held.bytes;
    return bytes === undefined ? undefined : decodeCheckedData(bytes);
  }

  /** Preloads the record under a user key; undefined if `data` needs no disk for it. */
  preload(userKey: Uint8Array): Promise<void> | undefined {
    this.#checkOpen();
    const key = dataKey(userKey);
    const isKnown =
      this.#held(keyText(key)) !== undefined || this.#mayHold?.(key, this.revision) === false;
    return isKnown ? undefined : this.#reads.preload(this.#snapshot, key);
  }

  /** Looks a key up in memory; undefined if the disk has to be read. */
  #held(text: string): { readonly bytes: Uint8Array | undefined } | undefined {
    const version = this.#inLayers(text);
    if (version !== undefined) return version;
    const cached = this.#values.get(text);
    // Changes after this view was opened must not be visible in it.
    return cached !== undefined && cached.revision <= this.revision ? cached : undefined;
  }

  #inLayers(text: string): Version | undefined {
    for (const layer of this.#layers) {
      const version = layer.read(text, this.revision);
      if (version !== undefined) return version;
    }
    return undefined;
  }

  /** Reads from the disk, and checks the record before it is cached. */
  #readData(key: Buffer, text: string): Uint8Array | undefined {
    const isAbsent = this.#mayHold?.(key, this.revision) === false;
    const bytes = isAbsent ? undefined : this.#reads.get(this.#snapshot, key);
    if (bytes !== undefined) decodeData(key, bytes);
    if (this.#isUnchanged(text)) this.#values.cacheRead(text, this.revision, bytes);
    return bytes;
  }

  /** Whether a key is certainly as it was when this view was opened. Other keys change while a record is preloaded. */
  #isUnchanged(text: string): boolean {
    if (this.#values.writes === this.#writesBefore) return true;
    const [newest] = this.#layers;
    return newest?.isSealed === false && newest.read(text, Number.MAX_SAFE_INTEGER) === undefined;
  }

  /**
   * Returns the entries of `[start, end)` in order, in pages of about `pageSize`. Names in memory are sorted in steps,
   * and their values are read only when needed, so that thousands of keys never block the event loop.
   */
  async *pages(range: PhysicalRange): AsyncGenerator<readonly PhysicalEntry[]> {
    this.#checkOpen();
    const reverse = range.reverse ?? false;
    const names = range.onDisk === true ? [] : await this.#namesIn(range, reverse);
    let next = 0;
    let page: PhysicalEntry[] = [];
    const take = (name: string, onDisk?: PhysicalEntry) => {
      const version = this.#inLayers(name);
      // The layers also contain keys that were added after this view was opened.
      if (version === undefined) page.push(...(onDisk === undefined ? [] : [onDisk]));
      else if (version.bytes !== undefined)
        page.push({ key: keyBytes(name), bytes: version.bytes });
      // Several layers may contain the same name.
      while (names[next] === name) next++;
    };
    for await (const rows of this.#snapshot.iterate({ ...range, reverse })) {
      this.#checkOpen();
      for (const [key, bytes] of rows) {
        const text = next < names.length ? keyText(key) : '';
        for (let name = names[next]; name !== undefined; name = names[next]) {
          if (reverse ? name <= text : name >= text) break;
          take(name);
          if (page.length < range.pageSize) continue;
          yield page;
          page = [];
          await this.#nextTurn();
        }
        if (next < names.length && names[next] === text) take(text, { key, bytes });
        else page.push({ key, bytes });
      }
      if (page.length > 0) yield page;
      page = [];
      this.#checkOpen();
    }
    for (let name = names[next]; name !== undefined; name = names[next]) {
      take(name);
      if (page.length < range.pageSize) continue;
      yield page;
      page = [];
      await this.#nextTurn();
    }
    if (page.length > 0) yield page;
  }

  [Symbol.dispose](): void {
    if (!this.#open) return;
    this.#open = false;
    this.#snapshot.release();
    for (const layer of this.#layers) layer.release();
  }

  /** The names of the keys in the layers; a name may occur once for each layer. */
  async #namesIn(range: PhysicalRange, reverse: boolean): Promise<readonly string[]> {
    const work = this.#orderNames(keyText(range.start), keyText(range.end));
    let step = work.next();
    for (; step.done !== true; step = work.next()) await this.#nextTurn();
    return reverse ? step.value.reverse() : step.value;
  }

  *#orderNames(start: string, end: string): Generator<void, string[]> {
    let names: readonly string[] = [];
    for (const layer of this.#layers) names = names.concat(yield* layer.namesIn(start, end));
    return yield* inOrder(names);
  }

  async #nextTurn(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    this.#checkOpen();
  }

  #checkOpen(): void {
    if (!this.#open) throw new Error('The view was already disposed');
  }
}
