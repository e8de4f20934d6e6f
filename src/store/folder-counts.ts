import { latin1Text } from '../lib/index.ts';
import { dataKey, keySpaces, wholeKeySpace } from './disk/key-spaces.ts';
import type { PhysicalView } from './disk/physical-view.ts';
import type { FolderRules } from './folder-rules.ts';
import type { KeyScan } from './key-scan.ts';

export interface CountedFolders {
  readonly total: number;
  /** The number of folders that contain records. */
  readonly folders: number;
  /** The number of records, by the folder's group and then by its key as text. */
  readonly byGroup: ReadonlyMap<string, ReadonlyMap<string, number>>;
}

type CountRules = Partial<Pick<FolderRules, 'counted' | 'groupOf' | 'uncountedUntil'>>;

/**
 * Counts records as they are added and removed, in each folder that the rules select. Existing records are counted in
 * the background after opening. That scan skips other records, because quotas can't be enforced until it ends.
 */
export class FolderCounts {
  readonly #rules: CountRules;
  readonly #scan: KeyScan;
  #byGroup = new Map<string, Map<string, number>>();
  #folders = 0;
  #total = 0;
  #isWhole = false;

  constructor(rules: CountRules, scan: KeyScan) {
    this.#rules = rules;
    this.#scan = scan;
  }

  /** The number of records in each folder; undefined until all records have been counted. */
  counted(): CountedFolders | undefined {
    if (!this.#isWhole) return undefined;
    return { total: this.#total, folders: this.#folders, byGroup: this.#byGroup };
  }

  /** Starts to count the existing records. */
  fill(): void {
    if (this.#rules.counted !== undefined) this.#scan.start((view) => this.#count(view));
  }

  stop(): Promise<void> {
    return this.#scan.stop();
  }

  /** Counts a record in its folder. @param by 1 for a new record, -1 for a removed one. */
  add(key: Uint8Array, by: 1 | -1): void {
    const folder = this.#rules.counted?.(key);
    if (folder === undefined) return;
    const text = latin1Text(folder);
    const group = this.#rules.groupOf?.(folder) ?? '';
    const byFolder = this.#byGroup.get(group) ?? new Map<string, number>();
    const count = (byFolder.get(text) ?? 0) + by;
    this.#folders -= byFolder.size;
    // A record that existed when counting began may be removed before it was counted.
    if (count === 0) byFolder.delete(text);
    else byFolder.set(text, count);
    this.#folders += byFolder.size;
    if (byFolder.size === 0) this.#byGroup.delete(group);
    else this.#byGroup.set(group, byFolder);
    this.#total += by;
  }

  async #count(view: PhysicalView): Promise<void> {
    this.#byGroup = new Map();
    this.#folders = 0;
    this.#total = 0;
    let start: Buffer | undefined = wholeKeySpace(keySpaces.data).start;
    while (start !== undefined) start = await this.#countFrom(view, start);
    this.#isWhole = true;
  }

  /** Counts until a whole page lies in a range without counted records. @returns the end of that range */
  async #countFrom(view: PhysicalView, start: Buffer): Promise<Buffer | undefined> {
    const range = { start, end: wholeKeySpace(keySpaces.data).end, keysOnly: true };
    let skipsTo: Uint8Array | undefined;
    for await (const page of this.#scan.pages(view, range)) {
      const keys = page.map(({ key }) => key.subarray(1));
      const last = keys.at(-1);
      if (last === undefined) continue;
      if (skipsTo !== undefined && Buffer.compare(last, skipsTo) < 0) return dataKey(skipsTo);
      for (const key of keys) this.add(key, 1);
      skipsTo = this.#rules.uncountedUntil?.(last);
    }
    return undefined;
  }
}
