import { decodeData, type KeyRange } from './codec/records.ts';
import { dataKey, keySpaces, wholeKeySpace } from './disk/key-spaces.ts';
import type { PhysicalEntry, PhysicalView } from './disk/physical-view.ts';
import type { FolderOf } from './folder-rules.ts';
import type { GroupSizes } from './group-sizes.ts';
import { type HeadCache, headOf } from './head-cache.ts';
import { KeyFilter } from './key-filter.ts';
import type { KeyHash } from './key-hash.ts';
import type { KeyScan } from './key-scan.ts';

interface KnownKeysOptions {
  readonly scan: KeyScan;
  /** How many data records there are. */
  readonly records: () => number;
  /** The minimum number of keys that a filter is created for; 0 disables the filter. */
  readonly keysMin: number;
  readonly bytesMax: number;
  readonly hash: KeyHash;
  /** The cache of heads, which is filled in the same pass as the filter. */
  readonly heads: HeadCache;
  /** The first pass also adds up the sizes. */
  readonly sizes: GroupSizes;
  readonly folderOf: FolderOf | undefined;
}

/**
 * Distinguishes keys that were never put from keys that may exist, without reading the disk. This matters because each
 * put of a new version has a new key, and finding out from the disk that it is absent costs more, the more keys there
 * are.
 *
 * The filter is filled in the background after opening, and again when so many keys were added that it would often be
 * wrong. Deleted keys remain in it until then. The first time, the cache of heads learns all records, because
 * otherwise, after a restart, each put would read one from the disk on every node. If they don't fit, most puts read the
 * disk anyway, so only the keys are read, and the values whose sizes count.
 */
export class KnownKeys {
  readonly #options: KnownKeysOptions;
  /** The complete filter, which contains every existing key. */
  #whole: KeyFilter | undefined;
  /** The revision of the view from which the complete filter was filled. */
  #wholeSince = 0;
  /** The filter being filled, with the keys read from its view so far and those added since it was opened. */
  #filling: KeyFilter | undefined;
  #capacity = 0;

  constructor(options: KnownKeysOptions) {
    this.#options = options;
  }

  /** Whether a record may exist under `key`, hidden or not. False is certain. */
  mayHold(key: Uint8Array): boolean {
    return this.#whole === undefined || this.#whole.mayHold(key);
  }

  /** Like `mayHold`, for a view that may be older than the filter and contain keys that were deleted since. */
  mayHoldAt(key: Uint8Array, revision: number): boolean {
    return revision < this.#wholeSince || this.mayHold(key);
  }

  /** Whether a folder is known to be empty. False also if the range is not a folder that `folderOf` selects. */
  isEmptyAt({ start, end }: KeyRange, revision: number): boolean {
    if (this.#whole === undefined || revision < this.#wholeSince) return false;
    // Everything below a folder begins with the folder's key, followed by a byte between these two.
    const length = start.length - 1;
    if (start[length] !== 0 || end[length] !== 0xff || end.length !== start.length) return false;
    const folder = this.#options.folderOf?.(start);
    if (folder?.length !== length || Buffer.compare(folder, end.subarray(0, length)) !== 0)
      return false;
    return !this.#whole.mayHold(folder);
  }

  /** Adds a key to the filters. It must be called for each new key. */
  add(key: Uint8Array): void {
    this.#addTo(this.#whole, key);
    this.#addTo(this.#filling, key);
    if (--this.#capacity < 0) this.fill();
  }

  #addTo(filter: KeyFilter | undefined, key: Uint8Array): void {
    if (filter === undefined) return;
    filter.add(key);
    const folder = this.#options.folderOf?.(key);
    if (folder !== undefined) filter.add(folder);
  }

  /** Starts to read all existing keys. */
  fill(): void {
    const { keysMin, scan } = this.#options;
    if (keysMin > 0) scan.start((view) => this.#fill(view));
  }

  stop(): Promise<void> {
    return this.#options.scan.stop();
  }

  async #fill(view: PhysicalView): Promise<void> {
    const { scan, records, keysMin, bytesMax, hash, heads, sizes } = this.#options;
    // Reading one key costs some 5 us, so this adds at most half of that to the put of a new key.
    const added = Math.max(keysMin, 2 * records());
    const filter = new KeyFilter(records() + added, bytesMax, hash);
    this.#capacity = added;
    this.#filling = filter;
    // Only the first pass fills the cache of heads, because later records are cached as they are written.
    const isFirst = this.#whole === undefined;
    const learns = isFirst && heads.canHold(records());
    if (isFirst) sizes.clear();
    if (learns) heads.beginLearning();
    try {
      for (const range of rangesOf(isFirst ? sizes.firstKey : undefined, learns))
        for await (const page of scan.pages(view, range))
          for (const entry of page) {
            const key = entry.key.subarray(1);
            this.#addTo(filter, key);
            if (isFirst) sizes.replace(key, 0, entry.bytes.length);
            if (learns) this.#learn(key, entry);
          }
      sizes.isComplete = true;
      this.#whole = filter;
      this.#wholeSince = view.revision;
    } finally {
      if (learns) heads.endLearning();
      this.#filling = undefined;
    }
  }

  #learn(key: Uint8Array, entry: PhysicalEntry): void {
    try {
      this.#options.heads.learn(key, headOf(decodeData(entry.key, entry.bytes), entry.bytes));
    } catch {
      // The error is ignored here, because the next reader of the damaged record reports it.
    }
  }
}

/** The ranges of a pass. Values are read only if heads are learned, or sizes added up. */
function rangesOf(sizedFrom: Uint8Array | undefined, learns: boolean) {
  const all = { ...wholeKeySpace(keySpaces.data), keysOnly: !learns };
  if (learns || sizedFrom === undefined) return [all];
  const middle = dataKey(sizedFrom);
  return [
    { ...all, end: middle },
    { ...all, start: middle, keysOnly: false },
  ];
}
