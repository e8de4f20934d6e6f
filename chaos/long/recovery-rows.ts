import { statisticOf } from '../runner/statistics.ts';
import { type Assertion, holds } from '../scenario/assertion.ts';
import { formatDuration } from '../scenario/units.ts';
import type { RunResult } from './result.ts';

/** How writes recovered in all runs of a scenario, for each kind of fault in its objectives. */
export interface RecoveryRow {
  readonly scenario: string;
  /** The event before the recovery: "kill", "heal of kill", or "any fault" if the scenario sets no bound. */
  readonly after: string;
  readonly faults: number;
  readonly medianMs: number | undefined;
  readonly worstMs: number | undefined;
  /** The bounds, each evaluated over all runs together. Undefined if there was nothing to measure. */
  readonly bounds: readonly {
    readonly statistic: string;
    readonly boundMs: number;
    readonly holds: boolean | undefined;
  }[];
}

/** @param objectivesOf returns the objectives of a scenario in the library, or none if it does not exist there. */
export function recoveryRows(
  runs: readonly RunResult[],
  objectivesOf: (scenario: string) => readonly Assertion[],
): readonly RecoveryRow[] {
  return [...new Set(runs.map((run) => run.scenario))].flatMap((scenario) => {
    const own = runs.filter((run) => run.scenario === scenario);
    const some = objectivesOf(scenario).filter((one) => one.measure === 'write-recovery');
    const abouts = [...new Set(some.map(aboutOf))];
    return (abouts.length === 0 ? ['any fault'] : abouts).map((after) => {
      const values = recoveries(own, after);
      return {
        scenario,
        after,
        faults: values.length,
        medianMs: statisticOf('median', values),
        worstMs: statisticOf('max', values),
        bounds: some
          .filter((one) => aboutOf(one) === after)
          .map((one) => {
            const value = statisticOf(one.statistic, values);
            return {
              statistic: one.statistic,
              boundMs: one.bound,
              holds: value === undefined ? undefined : holds(one, value),
            };
          }),
      };
    });
  });
}

const HEAL = 'heal of ';

function aboutOf({ after }: Assertion): string {
  const fault = after === undefined || after.fault === 'any' ? 'any fault' : after.fault;
  return after?.what === 'heal' ? `${HEAL}${fault}` : fault;
}

/** Returns the times until clients could write again. A client that never did counts as infinite. */
function recoveries(runs: readonly RunResult[], after: string): readonly number[] {
  const what = after.startsWith(HEAL) ? 'heal' : 'injection';
  const fault = after.startsWith(HEAL) ? after.slice(HEAL.length) : after;
  return runs
    .flatMap((run) => run.faults)
    .filter((one) => fault === 'any fault' || one.fault === fault)
    .flatMap((one) => {
      const found = one[what];
      return found === undefined ? [] : [found ?? Number.POSITIVE_INFINITY];
    });
}

/** Formats a recovery time: "1.20 s", "never", "none" if no client was held up, or "" if nothing was measured. */
export function formatRecovery(ms: number | undefined): string {
  if (ms === undefined) return '';
  if (ms === 0) return 'none';
  return Number.isFinite(ms) ? formatDuration(ms) : 'never';
}
