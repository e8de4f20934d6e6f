import type { RunResult } from './result.ts';

/** Totals for one scenario, or for all of them. */
export interface ScenarioRow {
  readonly scenario: string;
  readonly runs: number;
  readonly seeds: readonly number[];
  readonly passed: number;
  readonly failed: number;
  readonly durationMs: number;
  readonly operations: number;
  readonly faults: number;
  /** Number of faults that should have left a trace but did not. */
  readonly notFelt: number;
  /** Number of results of the checkers by kind, such as "ok" or "violation". */
  readonly checks: Readonly<Record<string, number>>;
  /** How many of the scenario's own objectives were met, and how many were judged. */
  readonly objectives: { readonly met: number; readonly judged: number };
}

export function scenarioRows(runs: readonly RunResult[]): readonly ScenarioRow[] {
  return [...new Set(runs.map((run) => run.scenario))].map((scenario) =>
    rowOf(
      scenario,
      runs.filter((run) => run.scenario === scenario),
    ),
  );
}

export function rowOf(scenario: string, runs: readonly RunResult[]): ScenarioRow {
  const faults = runs.flatMap((run) => run.faults);
  const objectives = runs.flatMap((run) => run.objectives ?? []);
  const sum = (pick: (run: RunResult) => number) => runs.reduce((all, run) => all + pick(run), 0);
  const checks: Record<string, number> = {};
  for (const { kind } of runs.flatMap((run) => run.checks)) checks[kind] = (checks[kind] ?? 0) + 1;
  const passed = runs.filter((run) => run.verdict === 'passed').length;
  return {
    scenario,
    runs: runs.length,
    seeds: [...new Set(runs.map((run) => run.seed))].sort((a, b) => a - b),
    passed,
    failed: runs.length - passed,
    durationMs: sum((run) => run.durationMs),
    operations: sum((run) => run.operations),
    faults: faults.length,
    notFelt: faults.filter((fault) => fault.felt === false).length,
    checks,
    objectives: { met: objectives.filter((one) => one.holds).length, judged: objectives.length },
  };
}

/** Formats seeds as ranges, such as "31-34, 40". */
export function formatSeeds(seeds: readonly number[]): string {
  const ranges: { readonly from: number; to: number }[] = [];
  for (const seed of seeds) {
    const last = ranges.at(-1);
    if (last !== undefined && seed === last.to + 1) last.to = seed;
    else ranges.push({ from: seed, to: seed });
  }
  return ranges.map(({ from, to }) => (from === to ? `${from}` : `${from}-${to}`)).join(', ');
}
