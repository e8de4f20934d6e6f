export interface Mutant {
  readonly name: string;
  /** The file to change, relative to `src/`. */
  readonly file: string;
  /** The text to replace. It must occur exactly once in the file. */
  readonly search: string;
  readonly replacement: string;
  /** The damage that the bug would do to a vault. */
  readonly why: string;
}
