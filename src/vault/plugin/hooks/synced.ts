import type { MountRef } from '../../records/mount-record.ts';
import type { StorageView } from '../../storage/storage.ts';

/** The current value of a secret. */
export interface SyncedValue {
  /** The secret's version, which increases with each change. */
  readonly version: number;
  /** The secrets of the same mount whose values it contains through links. */
  readonly sources?: readonly string[];
  /** Returns the value as a JSON object in UTF-8. It is decrypted only when this is called. */
  data(): Uint8Array | undefined;
}

/** An engine whose secrets can be copied to other stores. */
export interface Synced {
  /** The kinds of records whose changes may change the value. The path of each record is that of its secret. */
  readonly kinds: readonly number[];
  /**
   * Returns `changing` while the value is being replaced, and undefined if there is none.
   * @param c `consumer` is the name of the store, because a rotation can try a new value with some readers first.
   */
  current(
    c: {
      readonly storage: StorageView;
      readonly mount: MountRef;
      readonly nowMs: number;
      readonly consumer: string;
    },
    path: string,
  ): SyncedValue | 'changing' | undefined;
}
