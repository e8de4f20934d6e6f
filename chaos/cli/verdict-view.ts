import { renderFittedTable, renderSection, safeForTerminal } from '../../src/cli/index.ts';
import type { DayRecord } from '../day/day-record.ts';
import { differingBuilds } from '../environments/differing-builds.ts';
import { formatWorkers, shellWord } from '../report/format.ts';
import { OperationWords } from '../report/operation-words.ts';
import { playedShare, summaryOf } from '../report/summary.ts';
import { busyMachine } from '../runner/busy-machine.ts';
import type { AssertionRecord, CheckRecord, RunRecord } from '../runner/record.ts';
import { formatQuantity, measures } from '../scenario/measures.ts';
import { formatDuration } from '../scenario/units.ts';

const OPERATIONS_MAX = 40;

/** Shows the result of a run. `page` contains its full course, and `run.json` its samples. */
export function verdictView(
  record: DayRecord,
  folder: string,
  page: string,
  columns: number = Number.POSITIVE_INFINITY,
) {
  const { scenario, ground, seed, verdict, startedAt, phases, workloads, aborted } = record;
  const { faults, objectives, steadyState, checks, target } = record;
  const document = {
    scenario: scenario.name,
    title: scenario.title,
    purpose: scenario.purpose,
    ground,
    target,
    builds: record.builds,
    seed,
    workers: record.workers,
    folder,
    page,
    startedAt,
    verdict,
    aborted,
    phases,
    workloads,
    faults,
    steadyState,
    objectives,
    checks,
    ending: record.ending,
    day: record.day,
    summary: summaryOf(record),
  };
  return {
    document,
    table: () => `\n${sections(record, columns)}\n${lastLines(record, folder, page)}`,
  };
}

function sections(record: RunRecord, columns: number): string {
  const parts = record.faults.length === 0 ? [] : [faultTable(record, columns)];
  parts.push(findingTable(record, columns));
  for (const check of record.checks)
    if (check.kind === 'violation') parts.push(historyTable(check, columns));
  for (const { heading, sentences } of summaryOf(record))
    parts.push(renderSection(heading, `${safeForTerminal(sentences.join('\n'))}\n`));
  return parts.join('\n');
}

function faultTable({ faults }: RunRecord, columns: number): string {
  const recovery = (ms: number | null | undefined) => {
    if (ms === undefined) return '';
    return ms === null ? 'never' : ms === 0 ? 'not interrupted' : formatDuration(ms);
  };
  const feltWords = (felt: boolean | undefined) =>
    felt === undefined ? '' : felt ? 'yes' : 'NO: it may have missed';
  const rows = faults.map(({ fault, nodes, injectedAt, healedAt, recovery: after, felt }) => [
    `${(injectedAt / 1_000).toFixed(1)} s`,
    fault,
    nodes.join(', '),
    healedAt === undefined ? 'over at once' : formatDuration(healedAt - injectedAt),
    recovery(after?.injection),
    recovery(after?.heal),
    feltWords(felt),
  ]);
  const headings = ['At', 'Fault', 'Nodes', 'For', 'Writes again after', 'after the heal', 'Felt'];
  return renderSection('Faults', renderFittedTable(headings, rows, columns));
}

function findingTable(
  { steadyState, objectives, aborted, checks, faults }: RunRecord,
  columns: number,
): string {
  const mark = (isGood: boolean) => (isGood ? '✓' : '✗');
  const assertion = (what: string) => (one: AssertionRecord) => [
    mark(one.holds),
    what,
    one.text,
    one.value === null
      ? 'nothing to measure'
      : formatQuantity(measures[one.measure].unit, one.value),
  ];
  const rows = [
    ...steadyState.map(assertion('steady state')),
    ...(aborted === undefined ? [] : [assertion('abort')({ ...aborted, holds: false })]),
    ...faults.flatMap(({ fault, evidence }) =>
      Object.entries(evidence ?? {}).map(([stage, { seen, what }]) => [
        mark(seen),
        'evidence',
        stage === 'heal' ? `heal of ${fault}` : fault,
        what,
      ]),
    ),
    ...objectives.map(assertion('objective')),
    ...checks.map((one) => [
      one.kind === 'not-checked' ? '–' : mark(one.kind === 'ok'),
      'check',
      one.name,
      one.kind === 'ok' ? one.about : `${one.kind.replace('-', ' ')}: ${one.because}`,
    ]),
  ];
  return renderSection(
    'Findings',
    renderFittedTable(['', 'What', 'Which', 'Measured'], rows, columns),
  );
}

function historyTable(
  check: CheckRecord & { readonly kind: 'violation' },
  columns: number,
): string {
  const { history, impossible } = check;
  const culprit = impossible === undefined ? undefined : history[impossible];
  const words = new OperationWords(history);
  const ordered = history.toSorted((a, b) => a.calledAt - b.calledAt);
  const latest = ordered.slice(-OPERATIONS_MAX);
  const table = renderFittedTable(
    ['', 'Client', 'From, ms', 'To, ms', 'Operation', 'Answer'],
    latest.map((one) => [
      one === culprit ? '✗' : '',
      String(one.client),
      one.calledAt.toFixed(1),
      one.outcome === 'maybe' ? '?' : one.returnedAt.toFixed(1),
      words.input(one),
      words.answer(one),
    ]),
    columns,
  );
  const common = words.common();
  const remarks = [
    ...(common === '' ? [] : [`All are about ${common}.`]),
    ...(culprit === undefined ? [] : ['✗ is the answer that no order explains.']),
    ...(latest.length === history.length
      ? []
      : [`${history.length - latest.length} earlier ones are in run.json.`]),
  ];
  const above = remarks.length === 0 ? '' : `${remarks.join(' ')}\n`;
  return renderSection(`The fewest operations that show it: ${check.name}`, `${above}${table}`);
}

function lastLines(record: DayRecord, folder: string, page: string): string {
  const { verdict, seed, target, builds } = record;
  const share = record.day === undefined ? '' : `, ${playedShare(record.day)}`;
  const lines = [`Verdict: ${verdict.kind.toUpperCase()}${share}`];
  if (verdict.kind === 'passed' && verdict.notChecked !== undefined)
    lines.push(...verdict.notChecked.map((one) => `  - not checked on this ground: ${one}`));
  if (verdict.kind === 'failed') lines.push(...verdict.because.map((why) => `  - ${why}`));
  const busy = busyMachine(record);
  if (busy !== undefined) lines.push(`Note:    ${busy}.`);
  lines.push(...buildLines(builds));
  if (record.workers !== undefined) lines.push(`Workers: ${formatWorkers(record.workers)}`);
  lines.push(`Report:  ${page}`, `Record:  ${folder}`, `Seed:    ${seed}`);
  if (verdict.kind !== 'passed')
    lines.push(
      `Again:   strongroom chaos replay ${shellWord(folder)}${target === undefined ? '' : ' --target FILE'}`,
    );
  return `${safeForTerminal(lines.join('\n'))}\n`;
}

function buildLines(builds: RunRecord['builds'] = []): readonly string[] {
  const [first] = builds;
  if (first === undefined) return [];
  return [`Builds:  ${differingBuilds(builds) ?? `${first.build} on all nodes`}`];
}
