import { renderSection, renderTable } from '../../src/cli/index.ts';
import { formatCount, plural } from '../report/format.ts';
import type { Assertion } from '../scenario/assertion.ts';
import { formatDuration } from '../scenario/units.ts';
import { objectiveRows } from './objective-rows.ts';
import { formatRecovery, type RecoveryRow, recoveryRows } from './recovery-rows.ts';
import type { RunResult } from './result.ts';
import { formatSeeds, rowOf, type ScenarioRow, scenarioRows } from './scenario-rows.ts';

export type TableFormat = 'table' | 'markdown';

interface Section {
  readonly title: string;
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

const mark = (holds: boolean | undefined) => (holds === undefined ? '' : holds ? '✓' : '✗');
const REASONS_MAX = 300;
const MINUTE_MS = 60_000;

/** Formats the totals of all runs and of each scenario, the recovery of writes, the objectives, and all failures. */
export function longTables(
  runs: readonly RunResult[],
  objectivesOf: (scenario: string) => readonly Assertion[],
  format: TableFormat = 'table',
): string {
  const failed = runs.filter((run) => run.verdict !== 'passed');
  const sections = [
    scenarioSection(runs),
    recoverySection(recoveryRows(runs, objectivesOf)),
    objectiveSection(runs),
    ...(failed.length === 0 ? [] : [failedSection(failed)]),
  ];
  const tables = sections.map(format === 'table' ? asText : asMarkdown);
  return `${summary(runs)}\n\n${tables.join('\n')}\n${remarks(runs).join('\n')}\n`;
}

function asText({ title, head, rows }: Section): string {
  return renderSection(title, renderTable(head, rows));
}

function asMarkdown({ title, head, rows }: Section): string {
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  const all = [line(head), line(head.map(() => '---')), ...rows.map(line)];
  return `### ${title}\n\n${all.join('\n')}\n`;
}

function summary(runs: readonly RunResult[]): string {
  const { passed, failed, durationMs, operations, checks, faults } = rowOf('', runs);
  const scenarios = new Set(runs.map((run) => run.scenario)).size;
  const judged = Object.values(checks).reduce((sum, count) => sum + count, 0);
  const what = [
    plural(Math.round(durationMs / MINUTE_MS), 'minute'),
    plural(operations, 'operation'),
    plural(faults, 'fault'),
    plural(judged, 'check'),
  ].join(', ');
  return `${plural(runs.length, 'run')} of ${plural(scenarios, 'scenario')}: ${passed} passed, ${failed} did not. ${what}.`;
}

function scenarioSection(runs: readonly RunResult[]): Section {
  const rows = scenarioRows(runs).map((row) => scenarioCells(row));
  const all = rows.length > 1 ? [scenarioCells(rowOf('all', runs), false)] : [];
  return {
    title: 'Scenarios',
    head: [
      'Scenario',
      'Runs',
      'Seeds',
      'Passed',
      'Failed',
      'Minutes',
      'Operations',
      'Faults',
      'Not felt',
      'Checks',
      'Own objectives',
    ],
    rows: [...rows, ...all],
  };
}

function scenarioCells(row: ScenarioRow, withSeeds = true): readonly string[] {
  const { met, judged } = row.objectives;
  const checks = Object.entries(row.checks).map(([kind, count]) => `${count} ${kind}`);
  return [
    row.scenario,
    String(row.runs),
    withSeeds ? formatSeeds(row.seeds) : '',
    String(row.passed),
    String(row.failed),
    (row.durationMs / MINUTE_MS).toFixed(1),
    formatCount(row.operations),
    String(row.faults),
    String(row.notFelt),
    checks.join(', '),
    judged === 0 ? '' : `${met} of ${judged}`,
  ];
}

function recoverySection(rows: readonly RecoveryRow[]): Section {
  const cells = rows.map(({ scenario, after, faults, medianMs, worstMs, bounds }) => [
    scenario,
    after,
    String(faults),
    formatRecovery(medianMs),
    formatRecovery(worstMs),
    bounds
      .map((one) => {
        const statistic = one.statistic === 'max' ? 'worst' : one.statistic;
        return `${mark(one.holds)} ${statistic} < ${formatDuration(one.boundMs)}`.trim();
      })
      .join(', '),
  ]);
  return {
    title: 'How long until every client writes again',
    head: ['Scenario', 'After', 'Faults', 'Median', 'Worst', 'Objective of the scenario'],
    rows: cells,
  };
}

function objectiveSection(runs: readonly RunResult[]): Section {
  return {
    title: 'Objectives of every scenario',
    head: ['', 'Objective', 'Measured', 'Of'],
    rows: objectiveRows(runs).map((one) => [mark(one.holds), one.objective, one.measured, one.of]),
  };
}

function failedSection(failed: readonly RunResult[]): Section {
  return {
    title: 'Runs that did not pass',
    head: ['Scenario', 'Seed', 'Came to', 'Because'],
    rows: failed.map((run) => [
      run.scenario,
      String(run.seed),
      run.verdict,
      run.because.join('; ').replaceAll(/\s+/g, ' ').slice(0, REASONS_MAX),
    ]),
  };
}

/** Notes that readers need to interpret the figures. */
function remarks(runs: readonly RunResult[]): readonly string[] {
  const builds = [...new Set(runs.flatMap((run) => run.builds ?? []))];
  const days = runs.flatMap((run) => run.startedAt?.slice(0, 10) ?? []).sort();
  const fixed = runs.filter((run) => run.verdict !== 'broke' && run.heldUpBy === undefined).length;
  const [first] = days;
  const last = days.at(-1);
  return [
    ...(first === undefined
      ? []
      : [`Run ${first === last ? `on ${first}` : `from ${first} to ${last}`}.`]),
    ...(builds.length === 0 ? [] : [`Builds that the nodes ran: ${builds.join(', ')}.`]),
    ...(fixed === 0
      ? []
      : [
          `${plural(fixed, 'run')} measured recovery when any operation over 0.4 s counted as an outage: theirs look longer.`,
        ]),
    'The catch-up of a replica from a snapshot is measured by npm run bench -- catch-up.',
  ];
}
