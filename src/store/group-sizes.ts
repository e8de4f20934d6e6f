import type { FolderRules } from './folder-rules.ts';

export interface GroupSize {
  /** The length of the keys and records, without indexes and before compression. */
  readonly bytes: number;
  /** The number of records of each class. */
  readonly records: readonly (number | undefined)[];
}

export interface Sizes {
  /** False after a start, until one pass has read all records. Until then, each size is a lower bound. */
  readonly isComplete: boolean;
  of(group: string): GroupSize | undefined;
}

type SizeRules = Partial<Pick<FolderRules, 'sizeGroupOf' | 'sizeClassOf' | 'sizedFrom'>>;

/**
 * Adds up the records of each group as entries are applied. The sums are only in this node's memory, so they cause no
 * conflicts and need no stored format. `KnownKeys` adds the existing records in its first pass.
 */
export class GroupSizes implements Sizes {
  isComplete = false;
  readonly #rules: SizeRules;
  readonly #byGroup = new Map<string, { bytes: number; readonly records: number[] }>();

  constructor(rules: SizeRules) {
    this.#rules = rules;
  }

  /** The first key that may count; undefined if none does. */
  get firstKey(): Uint8Array | undefined {
    return this.#rules.sizeGroupOf && (this.#rules.sizedFrom ?? new Uint8Array());
  }

  of(group: string): GroupSize | undefined {
    return this.#byGroup.get(group);
  }

  /** Call it when opening the view whose records are added, because that view has all earlier changes. */
  clear(): void {
    this.#byGroup.clear();
  }

  /** Counts the change of a record. A size of 0 means that there is no record. */
  replace(key: Uint8Array, sizeBefore: number, sizeAfter: number): void {
    const group = this.#rules.sizeGroupOf?.(key);
    if (group === undefined) return;
    let size = this.#byGroup.get(group);
    if (size === undefined) {
      size = { bytes: 0, records: [] };
      this.#byGroup.set(group, size);
    }
    const added = Math.sign(sizeAfter) - Math.sign(sizeBefore);
    size.bytes += added * key.length + sizeAfter - sizeBefore;
    if (added === 0) return;
    const at = this.#rules.sizeClassOf?.(key) ?? 0;
    size.records[at] = (size.records[at] ?? 0) + added;
    if (size.bytes === 0 && !size.records.some(Boolean)) this.#byGroup.delete(group);
  }
}
