import { latin1Text } from '../lib/index.ts';
import type { FolderOf } from './folder-rules.ts';

/** The number of records in folders, by the folder's key as text. */
export interface CountedFolders {
  readonly total: number;
  readonly byFolder: ReadonlyMap<string, number>;
}

/**
 * Counts records as they are added and removed, in each folder that `countedIn` selects. Existing records are counted
 * in the background after opening, when all keys are read anyway, so a limit on the number of records needs no separate
 * pass.
 */
export class FolderCounts {
  readonly #countedIn: FolderOf | undefined;
  #byFolder = new Map<string, number>();
  #total = 0;
  #isWhole = false;

  constructor(countedIn: FolderOf | undefined) {
    this.#countedIn = countedIn;
  }

  /** The number of records in each folder; undefined until all records have been counted. */
  counted(): CountedFolders | undefined {
    return this.#isWhole ? { total: this.#total, byFolder: this.#byFolder } : undefined;
  }

  /** Starts counting. Call it when opening the view whose keys are then passed to `add`. */
  begin(): void {
    this.#byFolder = new Map();
    this.#total = 0;
  }

  end(): void {
    this.#isWhole = true;
  }

  /** Counts a record in its folder. @param by 1 for a new record, -1 for a removed one. */
  add(key: Uint8Array, by: 1 | -1): void {
    const folder = this.#countedIn?.(key);
    if (folder === undefined) return;
    const text = latin1Text(folder);
    const count = (this.#byFolder.get(text) ?? 0) + by;
    // A record that existed when counting began may be removed before it was counted.
    if (count === 0) this.#byFolder.delete(text);
    else this.#byFolder.set(text, count);
    this.#total += by;
  }
}
