import type { Location } from '../../barrier/index.ts';
import type { Revision } from '../../store/index.ts';

/** One kind of record in a mount. Its records are named by path segments. */
export interface RecordArea {
  readonly namespace: Uint8Array;
  readonly mount: Uint8Array;
  readonly kind: number;
  /** The mount, if it is known. It spares the check at the commit a search. */
  readonly owner?: { readonly type: string; readonly path: string };
}

/** The location of a record. The fields are written out for speed, because this runs with every read and write. */
export function locationIn(
  { namespace, mount, kind }: RecordArea,
  path: readonly string[],
): Location {
  return { namespace, mount, kind, path };
}

export interface Listing {
  /**
   * Names of direct children, sorted by UTF-16 code units. Names of folders end with "/". A name that is both a record
   * and a folder is listed twice: "a" and "a/".
   */
  readonly names: readonly string[];
  readonly more: boolean;
}

/** Selects a page of the names in a folder. */
export interface ListedPage {
  /** The last name of the previous page. */
  readonly after?: string;
  readonly limit: number;
  /** Returns names in the order of the store, so that only those of the page are read. Transactions still sort them. */
  readonly anyOrder?: boolean;
  /** Leaves out the names for which it returns false. They don't count towards `limit` or `more`. */
  readonly isShown?: ((name: string) => boolean) | undefined;
}

/** Reads plaintext at one revision. */
export interface StorageView extends Disposable {
  readonly revision: Revision;
  /** Reads and decrypts a record synchronously. The bytes belong to the caller. */
  get(area: RecordArea, path: readonly string[]): Uint8Array | undefined;
  /**
   * Returns the result of `decode`, which must not use the storage or retain the bytes, because they are overwritten
   * when it returns. Don't use this for secrets, because the result may be cached. For the same reason, the result must
   * not be changed.
   */
  read<T>(
    area: RecordArea,
    path: readonly string[],
    decode: (bytes: Uint8Array) => T,
  ): T | undefined;
  /**
   * Returns a promise to await before reading a record, if the read would otherwise stop the process until the disk
   * answers. This is optional, and only pays for records of which there can be more than fit into memory.
   */
  preload(area: RecordArea, path: readonly string[]): Promise<void> | undefined;
  /** Whether `preload` may return a promise. */
  readonly isDiskSlow: boolean;
  /** Whether a record exists. It isn't decrypted, and only `get` proves that a record is authentic. */
  has(area: RecordArea, path: readonly string[]): boolean;
  /**
   * Whether there is certainly nothing below `folder`. Also false if this would need the disk; use `list` then. A
   * transaction records the result as a read, like that of `list`.
   */
  isKnownEmpty(area: RecordArea, folder: readonly string[]): boolean;
  /** Lists at most `limit` names after `after`. It reads each child of the folder, but nothing below them. */
  list(area: RecordArea, folder: readonly string[], page: ListedPage): Promise<Listing>;
  /**
   * All records below `folder`, at all depths, to delete or move trees.
   * @param after the path of the last record from an earlier walk, which continues from there.
   */
  walk(
    area: RecordArea,
    folder: readonly string[],
    after?: readonly string[],
  ): AsyncIterable<{ readonly path: readonly string[]; readonly value: Uint8Array }>;
  /** Counts the records below `folder`, at all depths. Outside transactions it reads keys and decrypts nothing. */
  count(area: RecordArea, folder: readonly string[]): Promise<number>;
}

/**
 * Records reads and collects writes, and commits them as one store transaction. If anything that it read has changed,
 * it is refused and runs again. Reads include the transaction's own writes.
 */
export interface StorageTransaction extends StorageView {
  /** The caller whose request has opened the transaction, for the deleted items that it leaves. */
  author?: { readonly name: string; readonly entityId?: string };
  /** Whether a disk is nearly full, so that a request must leave out optional records. */
  isDiskFull?: () => boolean;
  /** The revision that last wrote a record, before this transaction; 0 if there is no such record. */
  revisionOf(area: RecordArea, path: readonly string[]): number;
  put(
    area: RecordArea,
    path: readonly string[],
    value: Uint8Array,
    options?: { readonly expiresAtMs?: number },
  ): void;
  delete(area: RecordArea, path: readonly string[]): void;
  /** Names an effect that needs the custodians' consent. Under dual control, the commit fails without a permit. */
  declare(effect: Effect): void;
  /** Deletes everything below `folder`, at all depths. */
  deleteBelow(area: RecordArea, folder: readonly string[]): void;
  /** Deletes all records of a mount, of every kind; without a mount, of the whole namespace. */
  deleteAll(scope: { readonly namespace: Uint8Array; readonly mount?: Uint8Array }): void;
}

/** A change that needs the custodians under dual control. */
export type Effect =
  /** Turns dual control on or off. */
  | 'switch'
  | 'restore'
  | 'plug-in'
  /** Switches the protection of settings off, or shortens the waiting time of deletions. */
  | 'protection'
  | `slot:${string}`
  | `namespace-key:${string}`
  /** Destroys deleted keys. */
  | `purge:${string}`
  /** Lets a key leave that could not. */
  | `key-export:${string}`
  | `root-token:${string}`
  | `member:${'join' | 'join-token'}`
  | `member:${'promote' | 'hosts'}:${number}`;
