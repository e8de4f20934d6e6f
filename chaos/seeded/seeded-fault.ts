import type { EnvironmentName } from '../scenario/scenario.ts';

/** A change of one file of the product. */
export interface Patch {
  /** Path relative to `src/`, without the extension. */
  readonly file: string;
  /** The text to replace. It must occur exactly once in the file. */
  readonly search: string;
  readonly replacement: string;
}

/** A run that must catch a seeded fault. */
export interface Trial {
  /** Name of a file in `scenarios/`. */
  readonly scenario: string;
  readonly ground: Extract<EnvironmentName, 'simulation' | 'processes'>;
  /** The checks whose violation counts: those of the scenario, or `PROMISES`. */
  readonly by: readonly string[];
}

/** The simulation's own checks of all nodes: one leader per term, votes that are never changed, and so on. */
export const PROMISES = 'promises of Raft';

/** A fault that is patched into a copy of the product's sources. The product itself has no switch for it. */
export interface SeededFault {
  /** The fault's name for `--only`, in lower case with dashes. */
  readonly name: string;
  /** The damage that users would suffer. */
  readonly what: string;
  readonly patches: readonly Patch[];
  readonly trials: readonly Trial[];
}
