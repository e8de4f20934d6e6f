import type { KeyRange } from './codec/records.ts';
import type { Revision } from './transaction.ts';

export interface StoredValue {
  readonly value: Uint8Array;
  readonly revision: Revision;
}

export interface StoredEntry extends StoredValue {
  readonly key: Uint8Array;
  /** The key's deadline; set only if `deadlines` are requested and the key has one. */
  readonly expiresAtMs?: number | undefined;
}

export interface RangeOptions {
  readonly start: Uint8Array;
  /** The end of the range, exclusive. */
  readonly end: Uint8Array;
  readonly limit: number;
  /** Stops before the total size of keys and values exceeds this; the first entry is always returned. */
  readonly bytesMax?: number;
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
  readonly deadlines?: boolean;
}

/** The state at one revision, unaffected by later changes. Dispose it soon, because it keeps old data alive. */
export interface View extends Disposable {
  readonly revision: Revision;
  /** Reads a key synchronously, in about 5 to 20 microseconds. @throws StrongroomError `store.corrupt` */
  get(key: Uint8Array): StoredValue | undefined;
  /** Whether `get` has lately had to wait for the disk, which stops the whole process. */
  readonly isDiskSlow: boolean;
  /** Reads a record in another thread, so that `get` doesn't wait for the disk; undefined if it is in memory. */
  preload(key: Uint8Array): Promise<void> | undefined;
  range(options: RangeOptions): Promise<readonly StoredEntry[]>;
  /** Whether the range is known to be empty without reading the disk. */
  isKnownEmpty(range: KeyRange): boolean;
}

export type WatchEvent =
  | {
      readonly kind: 'put';
      readonly key: Uint8Array;
      readonly value: Uint8Array;
      readonly revision: Revision;
    }
  | { readonly kind: 'delete'; readonly key: Uint8Array; readonly revision: Revision }
  /** There were no other matching changes up to this revision, so a watcher can resume here. */
  | { readonly kind: 'progress'; readonly revision: Revision };

/** The changes below a prefix that a watcher needs. */
export interface WatchNeeds {
  /** Selects the keys to report. */
  readonly isMeant?: ((key: Uint8Array) => boolean) | undefined;
  /** After this long without an event, the watcher gets a `progress` event, even if the revision is unchanged. */
  readonly quietMs?: number | undefined;
  /** Awaited before the watch looks for more changes, so that many watches don't all run in one turn of the event loop. */
  readonly nextTurn?: (() => Promise<void>) | undefined;
}

export interface ExpiredKey {
  readonly key: Uint8Array;
  readonly expiresAtMs: number;
}

/** Filters the search for expired keys. */
export interface ExpiredSearch {
  /** The search starts after this key. */
  readonly after?: ExpiredKey | undefined;
  readonly isMeant?: (key: ExpiredKey) => boolean;
  /** Searches only the disk, which is far cheaper under load, but is some seconds out of date. */
  readonly onDisk?: boolean;
  /** Awaited before each page of the index, because the index may be long. */
  readonly goOn?: () => Promise<void>;
}

/** Selects records by their keys. */
export type KeyTest = (key: Uint8Array) => boolean;
