import type { MountRef } from '../../records/mount-record.ts';
import type { StorageView } from '../../storage/storage.ts';

/** The values of an engine that can be recognised when they leak. */
export interface Recognised {
  /** The kind of record that holds the values. */
  readonly kind: number;
  /** The values in a record, with their names, by which public values are left out. */
  valuesOf(record: Uint8Array): Iterable<readonly [name: string, value: string]>;
  /** The name of a record for people; undefined if its value is gone. */
  describe(
    c: { readonly storage: StorageView; readonly mount: MountRef; readonly nowMs: number },
    path: readonly string[],
  ): { readonly path: string; readonly version: number; readonly isInUse: boolean } | undefined;
  /** For engines with versions: the values of one version; undefined if they are no longer stored. */
  valuesAt?(
    c: { readonly storage: StorageView; readonly mount: MountRef },
    path: string,
    version: number,
  ): Iterable<readonly [name: string, value: string]> | undefined;
}
