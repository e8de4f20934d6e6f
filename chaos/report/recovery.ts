import type { RunRecord } from '../runner/record.ts';
import type { Assertion } from '../scenario/assertion.ts';
import { formatDuration } from '../scenario/units.ts';
import { FAULTS_SHOWN_MAX, type NumberedFault } from './fault-bands.ts';
import { assertionOf, bullet, table } from './findings.ts';
import { formatMoment, shortened } from './format.ts';
import { html, type Markup, type Part } from './markup.ts';

/** Fault parameters that are durations. */
const DURATIONS = new Set([
  'after',
  'by',
  'every',
  'expire',
  'flapping',
  'jitter',
  'pause',
  'stays',
  'within',
]);
/** Number of columns that every table of recoveries has. */
const FIXED = 7;

/** Explains from which latency on an operation of this run counts as held up. */
export function describeHeldUp({ workloads }: RunRecord): string {
  const bounds = workloads.flatMap(({ heldUpOver }) => heldUpOver ?? []);
  if (bounds.length === 0) return 'An operation counts as held up after 0.4 s.';
  const least = formatDuration(Math.min(...bounds.map((one) => one.least)));
  const most = formatDuration(Math.max(...bounds.map((one) => one.most)));
  const range = least === most ? least : `${least} to ${most}, by client`;
  return `Held up is what took 0.4 s longer than the client’s operations usually did before the first fault: here, of writes, more than ${range}.`;
}

/** Lists every fault with the time until all clients could write again, compared with the objective. */
export function recoveryTable(record: RunRecord, faults: readonly NumberedFault[]): Markup {
  if (faults.length === 0) return html`<p class="note">No fault was injected.</p>`;
  const bounds = record.objectives.flatMap((one) => assertionOf(one) ?? []);
  const rows = faults.slice(0, FAULTS_SHOWN_MAX).map((fault) => {
    const { number, look, nodes, injectedAt, healedAt, recovery, felt, error } = fault;
    const isOver = healedAt === undefined;
    return [
      html`<span class="chip look-${look}">${number}</span>`,
      html`<code>${fault.fault}</code>${parametersOf(fault.parameters)}`,
      shortened(nodes.join(', '), 200) || 'the whole cluster',
      formatMoment(injectedAt),
      isOver ? 'over at once' : formatDuration(healedAt - injectedAt),
      against(recovery?.injection, boundFor(bounds, fault.fault, 'injection')),
      against(recovery?.heal, boundFor(bounds, fault.fault, 'heal')),
      felt === undefined
        ? undefined
        : felt
          ? 'yes'
          : html`<span class="wrong">no: it may have missed</span>`,
      error === undefined ? undefined : html`<span class="wrong">${shortened(error, 500)}</span>`,
    ];
  });
  // Empty columns are left out, because they would only raise questions.
  const columns = [
    '',
    'Fault',
    'Nodes',
    'At',
    'For',
    'Writes again after',
    'after the heal',
    ...(faults.some((one) => one.felt !== undefined) ? ['Felt'] : []),
    ...(faults.some((one) => one.error !== undefined) ? ['Went wrong'] : []),
  ];
  const all = [...columns.slice(0, FIXED), 'Felt', 'Went wrong'];
  return table(
    columns,
    rows.map((row) => row.filter((_, at) => columns.includes(all[at] ?? ''))),
  );
}

function parametersOf(parameters: unknown): Part {
  if (typeof parameters !== 'object' || parameters === null) return undefined;
  const words = Object.entries(parameters)
    // A switch is listed by its name if it is on.
    .filter(([, value]) => value !== undefined && value !== false)
    .map(([name, value]) => (value === true ? name : `${name} ${wordOf(name, value)}`));
  return words.length === 0
    ? undefined
    : html` <span class="unit">${shortened(words.join(', '), 120)}</span>`;
}

/** Formats a value as in a scenario file, where times have units. */
function wordOf(name: string, value: unknown): string {
  if (typeof value === 'number' && DURATIONS.has(name)) return formatDuration(value);
  return typeof value === 'string' ? value : JSON.stringify(value);
}

/** Returns the bound for each single recovery. Only the bound of a maximum applies, not that of a median. */
function boundFor(
  bounds: readonly Assertion[],
  fault: string,
  what: 'injection' | 'heal',
): number | undefined {
  const found = bounds
    .filter(({ measure, statistic, comparison }) => {
      return measure === 'write-recovery' && statistic === 'max' && comparison.startsWith('<');
    })
    .filter(({ after }) => {
      const about = after ?? { fault: 'any', what: 'injection' };
      return about.what === what && (about.fault === 'any' || about.fault === fault);
    })
    .map((one) => one.bound);
  return found.length === 0 ? undefined : Math.min(...found);
}

function against(recovery: number | null | undefined, bound: number | undefined): Part {
  if (recovery === undefined) return html`<span class="unit">not measured</span>`;
  if (recovery === null) return html`<span class="wrong">✗ never</span>`;
  const words = recovery === 0 ? 'not interrupted' : formatDuration(recovery);
  if (bound === undefined) return words;
  const isGood = recovery < bound;
  return html`<span class="${isGood ? 'good' : 'wrong'}">${isGood ? '✓' : '✗'}</span> ${words} <span class="unit">of ${formatDuration(bound)}</span>${bullet(recovery, bound, isGood)}`;
}
