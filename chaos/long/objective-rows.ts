import { plural } from '../report/format.ts';
import { statisticOf } from '../runner/statistics.ts';
import { formatDuration } from '../scenario/units.ts';
import { formatRecovery } from './recovery-rows.ts';
import type { FaultResult, RunResult } from './result.ts';

/** An objective that every standard scenario must meet, with the measured value. */
export interface ObjectiveRow {
  readonly objective: string;
  readonly measured: string;
  readonly of: string;
  /** Whether the objective was met; undefined if nothing was measured. */
  readonly holds: boolean | undefined;
}

/** The checks that detect the loss of an acknowledged write. */
const LOSS_CHECKS = ['linearizable', 'set-elements', 'list-append', 'exactly-once', 'same-state'];

/** Evaluates the objectives that apply to every scenario. */
export function objectiveRows(runs: readonly RunResult[]): readonly ObjectiveRow[] {
  const faults = runs.flatMap((run) => run.faults);
  const leaderLoss = faults.filter((one) => one.fault === 'kill' && one.tookLeader);
  const partitions = faults.filter((one) => one.fault === 'partition');
  const coldStarts = faults.filter((one) => one.fault === 'unseal-storm');
  return [
    unbroken('no acknowledged write lost', LOSS_CHECKS, runs),
    unbroken('no linearizability violation', ['linearizable'], runs),
    unbroken('no staleness bound broken', ['session-guarantees'], runs),
    recovery('leader loss: writes again, median', 'median', 1_500, leaderLoss, 'injection'),
    recovery('leader loss: writes again, worst', 'max', 4_000, leaderLoss, 'injection'),
    recovery('healed partition: writes again, worst', 'max', 3_000, partitions, 'heal'),
    recovery('cold start: writes again, worst', 'max', 5_000, coldStarts, 'heal'),
  ];
}

function unbroken(
  objective: string,
  names: readonly string[],
  runs: readonly RunResult[],
): ObjectiveRow {
  const checks = runs.flatMap((run) => run.checks).filter(({ name }) => names.includes(name));
  const count = (kind: string) => checks.filter((one) => one.kind === kind).length;
  const [violations, undecided] = [count('violation'), count('undecided')];
  return {
    objective,
    measured: `${plural(violations, 'violation')}${undecided === 0 ? '' : `, ${undecided} undecided`}`,
    of: plural(checks.length, 'check'),
    holds: checks.length === 0 ? undefined : violations + undecided === 0,
  };
}

function recovery(
  objective: string,
  statistic: 'median' | 'max',
  boundMs: number,
  faults: readonly FaultResult[],
  what: 'injection' | 'heal',
): ObjectiveRow {
  // A client that never wrote again counts as infinite.
  const values = faults.flatMap((fault) => {
    const found = fault[what];
    return found === undefined ? [] : [found ?? Number.POSITIVE_INFINITY];
  });
  const value = statisticOf(statistic, values);
  // Single values may exceed the bound of a median, so they are only counted for a maximum.
  const over = statistic === 'max' ? values.filter((one) => one >= boundMs).length : 0;
  return {
    objective: `${objective} < ${formatDuration(boundMs)}`,
    measured: value === undefined ? 'nothing to measure' : formatRecovery(value),
    of: `${plural(values.length, 'fault')}${over === 0 ? '' : `, ${over} beyond it`}`,
    holds: value === undefined ? undefined : value < boundMs,
  };
}
