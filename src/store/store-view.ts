import { invariant } from '../lib/index.ts';
import { decodeData, type KeyRange } from './codec/records.ts';
import { dataKey, userKey } from './disk/key-spaces.ts';
import type { PhysicalView } from './disk/physical-view.ts';
import type { Tombstones } from './tombstones.ts';
import type { Revision } from './transaction.ts';
import type { RangeOptions, StoredEntry, StoredValue, View } from './view.ts';

/** The most entries that one `range` may return. */
const RANGE_ENTRIES_MAX = 10_000;
const PAGE_MAX = 512;

/** Data records as callers see them: decoded, checked, and without the ones that range deletes hide. */
export class StoreView implements View {
  readonly #view: PhysicalView;
  readonly #tombstones: Tombstones;
  readonly #fail: (error: unknown) => never;
  readonly #isEmpty: (range: KeyRange, revision: number) => boolean;
  readonly #onRead: ((key: Uint8Array) => void) | undefined;

  /**
   * @param fail reports and rethrows the error of a read.
   * @param isEmpty whether a range is known to be empty without reading the disk.
   */
  constructor(
    view: PhysicalView,
    tombstones: Tombstones,
    fail: (error: unknown) => never,
    isEmpty: (range: KeyRange, revision: number) => boolean,
    onRead?: (key: Uint8Array) => void,
  ) {
    this.#onRead = onRead;
    this.#isEmpty = isEmpty;
    this.#view = view;
    this.#tombstones = tombstones;
    this.#fail = fail;
  }

  get revision(): Revision {
    return this.#view.revision as Revision;
  }

  get(key: Uint8Array): StoredValue | undefined {
    this.#onRead?.(key);
    try {
      const record = this.#view.data(key);
      if (record === undefined || this.#tombstones.hides(key, record.revision)) return undefined;
      return { value: record.value, revision: record.revision };
    } catch (error) {
      return this.#fail(error);
    }
  }

  get isDiskSlow(): boolean {
    return this.#view.isDiskSlow;
  }

  preload(key: Uint8Array): Promise<void> | undefined {
    return this.#view.preload(key);
  }

  isKnownEmpty(range: KeyRange): boolean {
    return this.#isEmpty(range, this.revision);
  }

  async range(options: RangeOptions): Promise<readonly StoredEntry[]> {
    try {
      return await this.#range(options);
    } catch (error) {
      return this.#fail(error);
    }
  }

  async #range(options: RangeOptions): Promise<readonly StoredEntry[]> {
    const { limit, bytesMax = Number.POSITIVE_INFINITY } = options;
    invariant(Number.isSafeInteger(limit) && limit > 0, 'A range needs a positive limit', {
      limit,
    });
    if (this.isKnownEmpty(options)) return [];
    const most = Math.min(limit, RANGE_ENTRIES_MAX);
    const found: StoredEntry[] = [];
    let foundBytes = 0;
    const pages = this.#view.pages({
      start: dataKey(options.start),
      end: dataKey(options.end),
      reverse: options.reverse ?? false,
      pageSize: Math.min(most, PAGE_MAX),
    });
    for await (const page of pages) {
      for (const { key: diskKey, bytes } of page) {
        const record = decodeData(diskKey, bytes);
        const key = userKey(diskKey);
        if (this.#tombstones.hides(key, record.revision)) continue;
        const value = options.keysOnly === true ? new Uint8Array() : record.value;
        foundBytes += key.length + value.length;
        if (foundBytes > bytesMax && found.length > 0) return found;
        const { revision, expiresAtMs } = record;
        const hasDeadline = options.deadlines === true && expiresAtMs !== undefined;
        found.push(hasDeadline ? { key, value, revision, expiresAtMs } : { key, value, revision });
        if (found.length === most) return found;
      }
    }
    return found;
  }

  [Symbol.dispose](): void {
    this.#view[Symbol.dispose]();
  }
}
