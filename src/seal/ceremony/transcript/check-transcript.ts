import { StrongroomError } from '../../../lib/index.ts';
import { sha256Hex } from './canonical.ts';
import { faultsOfChain } from './check-chain.ts';
import { findingsOfEvidence } from './check-evidence.ts';
import { faultsOfRoles, findingsOfSignatures } from './check-signatures.ts';
import { findingsOfSteps } from './check-steps.ts';
import {
  type CeremonyRecord,
  headOf,
  isAbandoned,
  type Person,
  peopleOf,
  recordsOf,
} from './record.ts';
import { parseScript, type Script } from './script.ts';

export interface Expected {
  /** The people whom the auditor knows, with their keys from another source than this transcript. */
  readonly known?: readonly Omit<Person, 'role'>[] | undefined;
  /** The text of the script that was agreed on. */
  readonly script?: string | undefined;
  /** The ceremony is still running, so missing steps are not a fault. */
  readonly isUnderWay?: boolean;
}

/** The conclusions that a third party can draw from the transcript alone. */
export interface Verdict {
  readonly ceremony: string;
  readonly rehearsal: boolean;
  readonly script: Script | undefined;
  readonly scriptDigest: string;
  readonly people: readonly Person[];
  /** The digest that everybody signed in the end, and that the cluster stores; undefined until then. */
  readonly head: string | undefined;
  /** The faults found. With any of them, the transcript proves nothing. */
  readonly faults: readonly string[];
  /** Recorded and signed differences from the plan. */
  readonly deviations: readonly string[];
}

/** Checks a transcript without a cluster, an HSM or a clock. */
export function checkTranscript(
  records: readonly CeremonyRecord[],
  expected: Expected = {},
): Verdict {
  const people = peopleOf(records);
  const [opened] = recordsOf(records, 'opened');
  const [first] = records;
  const facts = {
    ceremony: first?.ceremony ?? '',
    rehearsal: first?.rehearsal ?? false,
    scriptDigest: opened === undefined ? '' : sha256Hex(opened.script),
    people,
    head: headOf(records),
  };
  const faults = [...faultsOfChain(records)];
  const script = scriptOf(opened?.script, faults);
  if (opened === undefined || script === undefined) {
    return { ...facts, script, faults, deviations: [] };
  }
  faults.push(
    ...faultsOfRoles(script, people),
    ...(expected.isUnderWay === true ? [] : faultsOfEnds(records)),
    ...faultsOfKnown(people, expected),
  );
  if (expected.script !== undefined && sha256Hex(expected.script) !== facts.scriptDigest) {
    faults.push('It followed another script than the one that you named');
  }
  const deviations = opened.unattended ? ['Nobody was asked: the answers came from a file'] : [];
  const isExcused = recordsOf(records, 'exception').some((record) => record.what === NO_REHEARSAL);
  if (opened.rehearsed === null && !facts.rehearsal && !isExcused) {
    faults.push('There was no rehearsal of this script, and nobody signed that there was none');
  }
  const isPartial =
    isAbandoned(records) || (expected.isUnderWay === true && facts.head === undefined);
  for (const found of [
    findingsOfSignatures(script, records, people),
    findingsOfSteps(isPartial ? reached(script, records) : script, records),
    findingsOfEvidence(script, records),
  ]) {
    faults.push(...found.faults);
    deviations.push(...found.deviations);
  }
  return { ...facts, script, faults, deviations };
}

/** The script, up to the last completed step. */
function reached(script: Script, records: readonly CeremonyRecord[]): Script {
  const done = recordsOf(records, 'done').map(({ step }) => step);
  const last = script.steps.findLastIndex(({ id }) => done.includes(id));
  return { ...script, steps: script.steps.slice(0, last + 1) };
}

/** The name of the exception for a missing rehearsal. */
export const NO_REHEARSAL = 'no rehearsal';

function scriptOf(text: string | undefined, faults: string[]): Script | undefined {
  if (text === undefined) {
    faults.push('Its beginning is missing, which holds the script');
    return undefined;
  }
  try {
    return parseScript(text, 'in the transcript');
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    faults.push(error.message);
    return undefined;
  }
}

/** Checks that the transcript begins and ends with everybody's signature. */
function faultsOfEnds(records: readonly CeremonyRecord[]): readonly string[] {
  const [opened, seated, signed] = records.filter((record) => record.kind !== 'exception');
  const faults: string[] = [];
  const isBegun = signed?.kind === 'signed' && signed.purpose === 'seated';
  if (opened?.kind !== 'opened' || seated?.kind !== 'seated' || !isBegun) {
    faults.push('It does not begin with the signatures of the participants');
  }
  for (const kind of ['opened', 'seated', 'closed'] as const) {
    const count = recordsOf(records, kind).length;
    if (count > 1) faults.push(`It was ${kind} ${count} times`);
  }
  const [closed, last] = records.slice(-2);
  const isEnded = closed?.kind === 'closed' && last?.kind === 'signed' && last.purpose === 'closed';
  if (!isEnded)
    faults.push('It was not closed: the final signatures are missing; resume or abandon it');
  return faults;
}

function faultsOfKnown(people: readonly Person[], { known }: Expected): readonly string[] {
  if (known === undefined) return [];
  return people.flatMap((person) => {
    const same = known.find((candidate) => candidate.name === person.name);
    if (same === undefined) return [`${person.name} is not among the people that you named`];
    const isSame = same.key === person.key && same.box === person.box;
    return isSame ? [] : [`${person.name} has another key than the one that you named`];
  });
}
