/** The folder that contains a key; undefined for keys to which the rule does not apply, which are most. */
export type FolderOf = (key: Uint8Array) => Uint8Array | undefined;

/** Selects folders about which facts are held in memory, so that no disk access is needed. */
export interface FolderRules {
  /** Selects folders that are mostly empty, to remember which of them contain anything. */
  readonly mostlyEmpty: FolderOf;
  /** Selects folders whose records are counted. */
  readonly counted: FolderOf;
  /** The group of a counted folder, so that a question about one group needn't look at the others. Default: "". */
  readonly groupOf: (folder: Uint8Array) => string;
  /** The end of a range that begins at this key and contains nothing that `counted` selects; undefined if unknown. */
  readonly uncountedUntil: (key: Uint8Array) => Uint8Array | undefined;
  /** The group in whose size a record counts; undefined for none. */
  readonly sizeGroupOf: (key: Uint8Array) => string | undefined;
  /** No smaller key has a group, so their values need not be read. By default, any key may have one. */
  readonly sizedFrom: Uint8Array;
  /** A small number. A group counts the records of each class separately. */
  readonly sizeClassOf: (key: Uint8Array) => number;
}
