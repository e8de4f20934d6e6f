import { type Cancellation, deferred } from '../lib/index.ts';
import type { LogFields } from '../lib/telemetry/index.ts';
import { decodeData } from './codec/records.ts';
import { dataKey, expiryKey, tombstoneKey, userKey } from './disk/key-spaces.ts';
import { keyText } from './disk/layer.ts';
import type { PhysicalView } from './disk/physical-view.ts';
import type { Tables } from './disk/tables.ts';
import type { FolderCounts } from './folder-counts.ts';
import type { HeadCache } from './head-cache.ts';
import { type Tombstone, Tombstones } from './tombstones.ts';

interface RangeDeletesOptions {
  readonly tables: Tables;
  readonly heads: HeadCache;
  readonly counts: FolderCounts;
  /** Returns the present revision. */
  readonly revision: () => number;
  readonly onRemoved: (key: Uint8Array, bytes: Uint8Array) => void;
  readonly onFailed: (error: unknown, facts: LogFields) => void;
}

interface Pending {
  readonly tombstone: Tombstone;
  readonly view: PhysicalView;
  /** Older tombstones, whose records were hidden already. */
  readonly before: Tombstones;
  readonly onListed: ((keys: readonly Uint8Array[] | 'too-many') => void) | undefined;
}

const PAGE = 256;
const FIRST_PAGE = 8;
/** The most keys that a watch reports for one revision. Above this, the watcher has to list again. */
export const RANGE_EVENTS_MAX = 50_000;

/**
 * Deletes of whole ranges take effect immediately and cost the same for one record as for a million: applying one only
 * stores the range, which hides its records, and they are removed afterwards.
 */
export class RangeDeletes {
  readonly #options: RangeDeletesOptions;
  #tombstones = Tombstones.none;
  readonly #pending: Pending[] = [];
  #worker: Promise<void> | undefined;
  #stopped = false;

  constructor(options: RangeDeletesOptions) {
    this.#options = options;
  }

  get tombstones(): Tombstones {
    return this.#tombstones;
  }

  /** Adds a range delete. `view` must show the state directly after its transaction. */
  add(tombstone: Tombstone, view: PhysicalView, onListed: Pending['onListed']): void {
    this.#pending.push({ tombstone, view, before: this.#tombstones, onListed });
    this.#tombstones = this.#tombstones.with(tombstone);
    this.#worker ??= this.#work();
  }

  /** The number of unfinished range deletes. */
  get backlog(): number {
    return this.#pending.length;
  }

  /** Whether no range deletes are left, or the worker has stopped. Otherwise records vanish from the newest view. */
  get isSettled(): boolean {
    return this.#pending.length === 0 || this.#stopped;
  }

  /** Resolves when `isSettled`, or when the signal aborts. */
  async settled(signal?: Cancellation): Promise<void> {
    const aborted = deferred<void>();
    const abort = () => aborted.resolve();
    signal?.addEventListener('abort', abort, { once: true });
    while (!this.isSettled && signal?.aborted !== true)
      await Promise.race([this.#worker, aborted.promise]);
    signal?.removeEventListener('abort', abort);
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#worker;
    for (const pending of this.#pending) pending.view[Symbol.dispose]();
  }

  async #work(): Promise<void> {
    // Waits until the current `apply` is complete.
    await new Promise((resolve) => setImmediate(resolve));
    let pending = this.#pending[0];
    while (pending !== undefined && !this.#stopped) {
      try {
        await this.#remove(pending);
      } catch (error) {
        this.#stopped = true;
        this.#options.onFailed(error, { revision: pending.tombstone.revision });
        return;
      }
      this.#pending.shift();
      pending.view[Symbol.dispose]();
      pending = this.#pending[0];
    }
    this.#worker = undefined;
  }

  async #remove(pending: Pending): Promise<void> {
    const { tables, revision } = this.#options;
    const { tombstone, view, before } = pending;
    let listed: Uint8Array[] | 'too-many' = [];
    const pages = view.pages({
      start: dataKey(tombstone.start),
      end: dataKey(tombstone.end),
      pageSize: PAGE,
      firstPageSize: FIRST_PAGE,
    });
    for await (const page of pages) {
      if (this.#stopped) return;
      for (const { key, bytes } of page) {
        const record = decodeData(key, bytes);
        if (record.revision >= tombstone.revision) continue;
        const name = userKey(key);
        if (listed !== 'too-many' && !before.hides(name, record.revision)) {
          listed.push(name);
          if (listed.length > RANGE_EVENTS_MAX) listed = 'too-many';
        }
        this.#removeRecord(key, name, tombstone);
      }
      await tables.whenWritable();
    }
    pending.onListed?.(listed);
    const diskKey = tombstoneKey(tombstone.revision, tombstone.ordinal);
    tables.put(keyText(diskKey), revision(), undefined);
    this.#tombstones = this.#tombstones.withoutOldest();
    tables.applied();
  }

  /** Removes the present record, unless it is newer than the range delete. */
  #removeRecord(key: Buffer, name: Uint8Array, tombstone: Tombstone): void {
    const { tables, heads, counts, revision, onRemoved } = this.#options;
    const text = keyText(key);
    const bytes = tables.get(text);
    if (bytes === undefined) return;
    const record = decodeData(key, bytes);
    if (record.revision >= tombstone.revision) return;
    onRemoved(name, bytes);
    tables.put(text, revision(), undefined);
    heads.delete(name);
    counts.add(name, -1);
    if (record.expiresAtMs !== undefined) {
      tables.put(keyText(expiryKey(record.expiresAtMs, name)), revision(), undefined);
    }
  }
}
