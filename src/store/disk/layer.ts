import { type BudgetedCache, latin1Text } from '../../lib/index.ts';
import { KeyHash } from '../key-hash.ts';
import { LayerIndex } from './layer-index.ts';
import { inOrder, OrderedNames } from './ordered-names.ts';

/** One state of one physical key. */
export interface Version {
  /** The key, see `keyText`. */
  readonly text: string;
  readonly revision: number;
  /** The key's value; undefined if it was deleted. */
  readonly bytes: Buffer | undefined;
}

/** All keys that begin with the same byte, which are of one kind. Most ranges are within one part. */
interface Part {
  /** The position of one version of each key. */
  readonly keys: number[];
  /** The sorted keys. They are sorted only once ranges are read often, because 20,000 names take some 30 ms. */
  names: OrderedNames | undefined;
  /** How many ranges were read. */
  ranges: number;
}

/** The newest version of a key, which the disk has to store. */
interface Newest {
  readonly key: Buffer;
  readonly bytes: Buffer | undefined;
}

/** Blocks of memory double in size up to this limit; a larger version gets its own block. */
const BLOCK_BYTES = { min: 4 * 1024, max: 256 * 1024 } as const;
/** The most blocks that are retained for later layers. */
const SPARES_MAX = 80;
/** How many range reads scan all keys before the keys are sorted. A scan costs a tenth of sorting. */
const SCANS_MAX = 10;
/** The keys checked in one step: about a millisecond. */
const SCAN_BATCH = 8_192;
/** A position consists of the number of a block, and the offset in it. */
const BLOCK_POSITIONS = 2 ** 32;
const NONE = -1;
/** The header before key and value: the position of the older version, the revision, and both lengths. */
const HEADER_BYTES = 24;

/**
 * Applied changes that are not on disk yet. Views that were opened before a change still find the previous versions. A
 * layer is filled once, then sealed and written; a view may use it for longer.
 *
 * Versions are stored one after the other in large blocks of memory. They live for some seconds, which is too long for
 * objects, because V8 would copy each of them twice before it is released.
 */
export class Layer {
  readonly #hash: KeyHash;
  /** For each key the position of its newest version. */
  readonly #index = new LayerIndex();
  readonly #blocks: Buffer[] = [];
  #used = 0;
  /** The keys grouped by their first byte. A part exists only once a range was read from it. */
  readonly #parts = new Map<number, Part>();
  #bytes = 0;
  readonly #spares: Buffer[];
  /** The reference count: one for the tables that filled the layer, and one for each view. */
  #users = 1;
  /** Whether later changes go into another layer. */
  isSealed = false;

  /**
   * @param hash shared by all objects that look up the same keys in turn
   * @param spares blocks to reuse, which return there when all users have released this layer. If new memory were
   *   allocated every second, V8 would mark all live objects every few seconds.
   */
  constructor(hash = new KeyHash(), spares = new SpareBlocks()) {
    this.#hash = hash;
    this.#spares = spares.blocks;
  }

  hold(): void {
    this.#users++;
  }

  /** Releases one use, including that of the tables that filled the layer. After the last one, nobody may read it. */
  release(): void {
    if (--this.#users > 0) return;
    for (const block of this.#blocks.splice(0)) {
      const isUsual = block.length === BLOCK_BYTES.max;
      if (isUsual && this.#spares.length < SPARES_MAX) this.#spares.push(block);
    }
  }

  /** The size of the keys and values of all versions. */
  get bytes(): number {
    return this.#bytes;
  }

  get count(): number {
    return this.#index.count;
  }

  put(text: string, revision: number, bytes: Uint8Array | undefined): void {
    this.#hash.takeText(text);
    const found = this.#index.find(this.#hash);
    const previous = found < 0 ? NONE : this.#index.positionAt(found);
    // The same transaction changed the key before, and no view can see the step in between.
    const isSame = previous !== NONE && this.#revisionAt(previous) === revision;
    const position = this.#write(
      text,
      revision,
      bytes,
      isSame ? this.#olderAt(previous) : previous,
    );
    this.#bytes += text.length + (bytes?.length ?? 0);
    if (found >= 0) {
      this.#index.move(found, position);
      return;
    }
    this.#index.add(this.#hash, position);
    if (this.#parts.size === 0) return;
    const part = this.#parts.get(text.charCodeAt(0));
    part?.keys.push(position);
    part?.names?.add(text);
  }

  /** The newest version at or before `revision`, as a copy, because a view would keep the whole block alive. */
  read(text: string, revision: number): Version | undefined {
    if (this.#index.count === 0) return undefined;
    this.#hash.takeText(text);
    const found = this.#index.find(this.#hash);
    let position = found < 0 ? NONE : this.#index.positionAt(found);
    while (position !== NONE && this.#revisionAt(position) > revision)
      position = this.#olderAt(position);
    if (position === NONE) return undefined;
    const { bytes } = this.#at(position);
    return { text, revision: this.#revisionAt(position), bytes: bytes && Buffer.from(bytes) };
  }

  /** The newest version of each key, as views of this layer's memory. */
  *newest(): IterableIterator<Newest> {
    for (const position of this.#index.positions()) yield this.#at(position);
  }

  /**
   * The names of all keys in `[start, end)`, unordered. If there are many, it yields after each step of the work, and
   * may omit keys that are added meanwhile.
   */
  *namesIn(start: string, end: string): Generator<void, readonly string[]> {
    const first = start.charCodeAt(0);
    const isOfOne = end.charCodeAt(0) === first || end === String.fromCharCode(first + 1);
    // A range that spans several parts is rare, so it is simply scanned.
    if (!isOfOne) return yield* this.#scan(this.#index.positions(), start, end);
    const part = this.#parts.get(first) ?? (yield* this.#makePart(first));
    part.ranges++;
    if (part.ranges > SCANS_MAX) part.names ??= yield* this.#orderedNames(part);
    return part.names?.between(start, end) ?? (yield* this.#scan(part.keys, start, end));
  }

  *#makePart(first: number): Generator<void, Part> {
    const keys: number[] = [];
    // The count is read on each pass, because keys may be added while the generator pauses.
    for (let at = 0; at < this.#index.count; at++) {
      if (at % SCAN_BATCH === SCAN_BATCH - 1) yield;
      const position = this.#index.positionAt(at);
      if (this.#blockOf(position)[(position % BLOCK_POSITIONS) + HEADER_BYTES] === first)
        keys.push(position);
    }
    const part = this.#parts.get(first) ?? { keys, names: undefined, ranges: 0 };
    this.#parts.set(first, part);
    return part;
  }

  *#orderedNames({ keys }: Part): Generator<void, OrderedNames> {
    const texts: string[] = [];
    const nameAt = (at: number) => keyText(this.#at(keys[at] ?? NONE).key);
    for (let at = 0; at < keys.length; at++) {
      if (at % SCAN_BATCH === SCAN_BATCH - 1) yield;
      texts.push(nameAt(at));
    }
    const names = new OrderedNames(yield* inOrder(texts));
    for (let at = texts.length; at < keys.length; at++) names.add(nameAt(at));
    return names;
  }

  *#scan(keys: ArrayLike<number>, start: string, end: string): Generator<void, readonly string[]> {
    const found: string[] = [];
    const [first, last] = [keyBytes(start), keyBytes(end)];
    for (let number = 0; number < keys.length; number++) {
      if (number % SCAN_BATCH === SCAN_BATCH - 1) yield;
      const position = keys[number] ?? NONE;
      const block = this.#blockOf(position);
      const at = position % BLOCK_POSITIONS;
      const from = at + HEADER_BYTES;
      const to = from + block.readInt32LE(at + 16);
      if (block.compare(first, 0, first.length, from, to) < 0) continue;
      if (block.compare(last, 0, last.length, from, to) >= 0) continue;
      found.push(block.toString('latin1', from, to));
    }
    return found;
  }

  #write(text: string, revision: number, bytes: Uint8Array | undefined, older: number): number {
    const size = HEADER_BYTES + text.length + (bytes?.length ?? 0);
    let block = this.#blocks.at(-1);
    if (block === undefined || this.#used + size > block.length) {
      const next = Math.min(BLOCK_BYTES.max, 2 * (block?.length ?? BLOCK_BYTES.min / 2));
      const spare = Math.max(size, next) === BLOCK_BYTES.max ? this.#spares.pop() : undefined;
      block = spare ?? Buffer.allocUnsafeSlow(Math.max(size, next));
      this.#blocks.push(block);
      this.#used = 0;
    }
    const at = this.#used;
    this.#used += size;
    block.writeDoubleLE(older, at);
    block.writeDoubleLE(revision, at + 8);
    block.writeInt32LE(text.length, at + 16);
    block.writeInt32LE(bytes?.length ?? NONE, at + 20);
    block.write(text, at + HEADER_BYTES, 'latin1');
    if (bytes !== undefined) block.set(bytes, at + HEADER_BYTES + text.length);
    return (this.#blocks.length - 1) * BLOCK_POSITIONS + at;
  }

  #olderAt(position: number): number {
    return this.#blockOf(position).readDoubleLE(position % BLOCK_POSITIONS);
  }

  #revisionAt(position: number): number {
    return this.#blockOf(position).readDoubleLE((position % BLOCK_POSITIONS) + 8);
  }

  #at(position: number): Newest {
    const block = this.#blockOf(position);
    const at = position % BLOCK_POSITIONS;
    const start = at + HEADER_BYTES;
    const end = start + block.readInt32LE(at + 16);
    const length = block.readInt32LE(at + 20);
    const bytes = length === NONE ? undefined : block.subarray(end, end + length);
    return { key: block.subarray(start, end), bytes };
  }

  #blockOf(position: number): Buffer {
    return this.#blocks[Math.floor(position / BLOCK_POSITIONS)] as Buffer;
  }
}

/** Blocks that released layers have left for later ones. */
export class SpareBlocks implements BudgetedCache {
  readonly blocks: Buffer[] = [];

  get bytes(): number {
    return this.blocks.length * BLOCK_BYTES.max;
  }

  shrink(): void {
    this.blocks.pop();
  }

  clear(): void {
    this.blocks.length = 0;
  }
}

/** Converts a key to text with one character per byte, which is cheap to hash and sorts like the bytes. */
export function keyText(key: Uint8Array): string {
  return latin1Text(key);
}

export function keyBytes(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}
