import type { Facts } from './facts.ts';

/** The days on which the checks are due: before production (0), and this many days after its start. */
export type Day = 0 | 1 | 30 | 90;

/** Begins advice that needs rights in an engine, which administrators lack. */
export const AS_WRITER = 'with a token that may change it';

export interface Trouble {
  /** The problem, as a sentence without a full stop. */
  readonly found: string;
  /**
   * The steps that solve the problem. A command in them ends at a comma or full stop, and has its placeholders in
   * capitals. `test/system/doctor-advice` runs each.
   */
  readonly mend: string;
  /** Whether this finding alone is only a suggestion. */
  readonly isAdvice?: boolean;
}

/** One check of the cluster. */
export interface Check {
  /** The check's id. Programs rely on it, so never rename it. */
  readonly id: string;
  readonly fromDay: Day;
  /** Whether the check can run only in the root namespace. */
  readonly isOfCluster?: true;
  /** Whether the check needs a response of every node. It cannot pass without one. */
  readonly isOfEachNode?: true;
  /** Whether the check reads all records or a backup. It only runs when somebody requests the checks. */
  readonly isSlow?: true;
  /** Whether the findings are only suggestions, which never change the exit status. */
  readonly isAdvice?: true;
  /** What is checked, as a noun. It is printed if the check was not made, so it must claim nothing. */
  readonly subject: string;
  /** The sentence that is printed if the check finds no problem. */
  readonly about: string;
  /** The sentence that is printed otherwise. It must be true for every problem that the check can find. */
  readonly problem: string;
  /** Why a problem that this check finds matters. */
  readonly why: string;
  /** Whether the cluster uses what is checked. If not, the check isn't listed. Absent: it always is. */
  applies?(facts: Facts): Promise<boolean>;
  /** Facts that are printed with the result, whether or not there is a problem. */
  notes?(facts: Facts): Promise<readonly string[]>;
  /** How to have a check made that was skipped. */
  readonly toInclude?: string;
  /**
   * Runs the check.
   * @returns the problems, or "skipped" if the user did not request the check. That never changes the exit status.
   * @throws StrongroomError if the state is unknown.
   */
  look(facts: Facts): Promise<readonly Trouble[] | 'skipped'>;
}
