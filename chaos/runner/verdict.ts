import { formatQuantity, measures } from '../scenario/measures.ts';
import { describeFinding } from './finding-words.ts';
import type {
  AssertionRecord,
  CheckRecord,
  FaultRecord,
  RunRecord,
  Sighting,
  Verdict,
} from './record.ts';
import { neverRecovered } from './recovery.ts';

interface Findings {
  readonly steadyState: readonly AssertionRecord[];
  readonly objectives: readonly AssertionRecord[];
  readonly aborted: AssertionRecord | undefined;
  readonly faults: readonly FaultRecord[];
  readonly ending: Sighting | undefined;
  readonly checks: readonly CheckRecord[];
  /** Describes nodes with different builds if the scenario expected a single one. */
  readonly unlikeBuilds: string | undefined;
  /** A violation that the environment itself detected. */
  readonly broken: string | undefined;
}

/** Prefix of reasons that the environment itself detected. */
export const BROKEN = 'a promise was broken: ';

/** Combines all findings of a run into a verdict with every reason. */
export function verdictOf(found: Findings, { interrupted }: { interrupted: boolean }): Verdict {
  const because = [
    ...(found.broken === undefined ? [] : [`${BROKEN}${found.broken}`]),
    ...(found.unlikeBuilds === undefined
      ? []
      : [
          `nodes ran differing builds, which this scenario does not ask for: ${found.unlikeBuilds}`,
        ]),
    ...failed(found.steadyState).map(
      (one) => `no steady state to begin with: ${formatAssertion(one)}`,
    ),
    ...(found.aborted === undefined ? [] : [`aborted: ${formatAssertion(found.aborted)}`]),
    ...found.faults.flatMap(objectionsTo),
    ...(found.ending?.seen === false ? [`not every member is back: ${found.ending.what}`] : []),
    ...neverRecovered(found.faults).map(
      ({ fault, nodes, healedAt }) =>
        `some client never wrote again after ${healedAt === undefined ? '' : 'the heal of '}${[fault, nodes.join(', ')].join(' ').trim()}`,
    ),
    ...found.checks.flatMap((check) =>
      check.kind === 'ok' || check.kind === 'not-checked' ? [] : [describeFinding(check)],
    ),
    ...failed(found.objectives).map((one) => `objective missed: ${formatAssertion(one)}`),
  ];
  if (interrupted) return { kind: 'interrupted' };
  if (because.length > 0) return { kind: 'failed', because };
  // If all checks were skipped, nothing was proved.
  const notChecked = found.checks.flatMap((check) =>
    check.kind === 'not-checked' ? [`${check.name}: ${check.because}`] : [],
  );
  if (notChecked.length > 0 && notChecked.length === found.checks.length)
    return { kind: 'failed', because: notChecked.map((one) => `nothing was checked: ${one}`) };
  return notChecked.length === 0 ? { kind: 'passed' } : { kind: 'passed', notChecked };
}

/** What was last seen to be wrong with the cluster: with its members, or else with a fault whose heal did not show. */
export function stillBroken({ faults, ending }: Pick<RunRecord, 'faults' | 'ending'>): string[] {
  if (ending?.seen === false) return [ending.what];
  return faults.flatMap(({ evidence }) =>
    evidence?.heal?.seen === false ? [evidence.heal.what] : [],
  );
}

/** A fault counts only if the cluster showed both it and its heal. */
function objectionsTo({ fault, nodes, error, evidence }: FaultRecord): readonly string[] {
  const name = [fault, nodes.join(', ')].join(' ').trim();
  if (error !== undefined) return [`${name} went wrong: ${error}`];
  const unless = (sighting: Sighting | undefined, claim: string) =>
    sighting?.seen === true ? [] : [`no evidence ${claim}: ${sighting?.what ?? 'none was sought'}`];
  return [
    ...unless(evidence?.injection, `of ${name}`),
    ...unless(evidence?.heal, `that ${name} was healed`),
  ];
}

const failed = (assertions: readonly AssertionRecord[]) => assertions.filter((one) => !one.holds);

/** Formats an assertion with its result, such as "write-rate > 5/s (measured 3.2/s)". */
export function formatAssertion({ text, measure, value }: AssertionRecord): string {
  const measured =
    value === null
      ? 'nothing to measure'
      : `measured ${formatQuantity(measures[measure].unit, value)}`;
  return `${text} (${measured})`;
}
