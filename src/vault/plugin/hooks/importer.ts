import type { WriteContext } from '../operations/contexts.ts';

/** The context of an importer. `mount` throws for the vault's own plug-ins. */
export type ImportContext = WriteContext;

/**
 * Stores one kind of items from the snapshot of another vault, which no ordinary request can set: hashes, ids, keys.
 * Many items share a transaction. An item is refused with a `StrongroomError`, best before its first write.
 */
export interface Importer<Value = never> {
  /**
   * Whether this name is taken. If it is, and no import has stored it, the item is left out, so that nothing is
   * overwritten. It can be omitted in a mount, because only mounts that the import has created receive items.
   */
  exists?(c: ImportContext, name: string, value: Value): boolean;
  /** The item is stored again in each run, even if it hasn't changed in the old vault. */
  readonly isAlwaysStored?: true;
  /** Whether an item that an earlier run has stored was revoked here. It then stays so, even with `overwrite`. */
  isRevoked?(c: ImportContext, name: string): boolean;
  /** Identifies the mounts here that parts of the item belong to. While they stay, a missing part was deleted on purpose. */
  tiesOf?(c: ImportContext, value: Value): Promise<string>;
  /** Whether the item, or a part of it, is missing here. If one of those mounts has changed, it is then stored again. */
  isIncomplete?(c: ImportContext, name: string, value: Value): Promise<boolean>;
  /**
   * Stores the item, or replaces its earlier version. Only a holder of a root token can send one.
   * @param overwrite whether the caller wants to replace what was changed here.
   */
  put(c: ImportContext, name: string, value: Value, overwrite: boolean): void | Promise<void>;
  /** Removes an item that a newer snapshot no longer has. It may be gone already. */
  remove(c: ImportContext, name: string): void | Promise<void>;
}
