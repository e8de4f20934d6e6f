import { hasCode } from '../../../lib/index.ts';
import {
  authorityKeysIn,
  type CeremonyEnvironment,
  type CeremonyRecord,
  checkLive,
  checkTranscript,
  grouped,
  isAbandoned,
  type LiveFindings,
  parseRoster,
  signingMachineOf,
  spoken,
  type Verdict,
} from '../../../seal/ceremony/index.ts';
import type { Cli } from '../../cli.ts';
import { exitStatus } from '../../errors/exit-status.ts';
import { explainFailure } from '../../errors/explain.ts';
import { usageError } from '../../errors/usage.ts';
import { readRequiredLines, readTextFile } from '../../input/secret-text.ts';
import { renderKeyValues, safeForTerminal } from '../../output/table.ts';
import { attestationsIn } from './attestations.ts';
import { certificatesOf } from './certificates.ts';
import { transcriptIn } from './input-files.ts';

type Report = ReturnType<typeof reportOf>;

/** Checks each transcript, and with `--live` the chain that they form. */
export async function verify(cli: Cli, files: readonly string[]): Promise<number> {
  const { options, io } = cli;
  if (files.length > 1 && (options.text('script') ?? options.text('certificate')) !== undefined) {
    throw usageError('--script and --certificate are for one transcript: check each separately');
  }
  let transcripts: readonly (readonly CeremonyRecord[])[];
  try {
    transcripts = files.map(transcriptIn);
  } catch (error) {
    if (!hasCode(error, 'ceremony.transcript-invalid')) throw error;
    // An unreadable transcript was altered or never was one, so the check fails.
    io.err(explainFailure(error, cli.format));
    return exitStatus.failedCheck;
  }
  const reports = transcripts.map((records) => reportOf(cli, records));
  const live = options.flag('live') ? await liveFindings(cli, transcripts) : undefined;
  const single = reports.length === 1 ? reports[0] : undefined;
  const linesOf = (pick: (report: Report) => readonly string[]): readonly string[] =>
    reports.flatMap((report, at) =>
      pick(report).map((line) => (single ? line : `${files[at]}: ${line}`)),
    );
  const faults = [...linesOf((report) => report.faults), ...(live?.faults ?? [])];
  const valid = faults.length === 0;
  const slots = live === undefined ? {} : liveRowsOf(live);
  cli.print({
    document: { ...(single ?? { ceremonies: reports }), ...live, valid, faults },
    table: () =>
      (single
        ? [{ valid, ...rowsOf(single), ...slots }]
        : [...reports.map(rowsOf), { ...slots, valid }]
      )
        .map((rows) => renderKeyValues(rows))
        .join('\n'),
  });
  const lines = [
    ...linesOf(remarksOf),
    ...(live?.pastGaps ?? []).map((gap) => `Deviation: ${gap}`),
    ...(live?.notes ?? []).map((note) => `Note: ${note}`),
    ...faults.map((fault) => `Fault: ${fault}`),
  ];
  for (const line of lines) io.err(`${safeForTerminal(line)}\n`);
  return valid ? exitStatus.ok : exitStatus.failedCheck;
}

async function liveFindings(
  cli: Cli,
  transcripts: readonly (readonly CeremonyRecord[])[],
): Promise<LiveFindings> {
  const client = await cli.client();
  const call: CeremonyEnvironment['call'] = (operation, payload) =>
    client.call(operation, payload, { signal: cli.io.signal });
  const findings = await checkLive(transcripts, call);
  if (cli.options.text('roster') !== undefined) return findings;
  const unchecked =
    'The signers were not checked, and an administrator can invent them: pass their cards with --roster';
  return { ...findings, notes: [...findings.notes, unchecked] };
}

function liveRowsOf({ slots, chainChecked, faults, pastGaps }: LiveFindings) {
  const start = pastGaps.length > 0 ? 'the renewal of all keys' : 'the founding';
  const verdict = faults.length > 0 ? 'broken' : `complete since ${start}`;
  return {
    chain: chainChecked ? verdict : 'NOT CHECKED',
    ...Object.fromEntries(
      slots.map(({ name, ceremony }) => [
        `slot ${name}`,
        ceremony === null ? 'in no transcript' : `from ceremony ${ceremony}`,
      ]),
    ),
  };
}

function reportOf({ options }: Cli, records: readonly CeremonyRecord[]) {
  const roster = options.text('roster');
  const agreed = options.text('script');
  const verdict = checkTranscript(records, {
    known: roster === undefined ? undefined : parseRoster(readRequiredLines(roster), roster),
    script: agreed === undefined ? undefined : readTextFile(agreed),
  });
  const attestations = attestationsIn(records, options.text('attestation-root'));
  const certificate = options.text('certificate');
  const certificates = certificate === undefined ? undefined : certificatesOf(records, certificate);
  const faults = [
    ...verdict.faults,
    ...(certificates?.faults ?? []),
    ...attestations.flatMap(({ slot, faults: found }) =>
      found
        // The attestation's content was checked with the transcript. Only faults of its signature are new here.
        .filter((fault) => !verdict.faults.some((reported) => reported.endsWith(fault)))
        .map((fault) => `Attestation of slot "${slot}": ${fault}`),
    ),
    ...faultsOfUse(verdict, options.flag('rehearsal')),
  ];
  const { ceremony, rehearsal, deviations, head = '', scriptDigest } = verdict;
  return {
    ceremony,
    kind: verdict.script?.kind,
    rehearsal,
    ...(isAbandoned(records) ? { abandoned: true } : {}),
    head,
    aloud: head === '' ? '' : spoken(head),
    scriptDigest,
    valid: faults.length === 0,
    people: verdict.people.map((person) => ({
      ...person,
      signedOn: signingMachineOf(records, person),
    })),
    faults,
    deviations,
    authorityKeys: authorityKeysIn(records).map(({ key, type, fingerprint }) => ({
      key,
      type,
      fingerprint,
    })),
    attestations,
    certificates: certificates?.checked ?? [],
  };
}

/** Reports a rehearsal where a real ceremony is expected, or the reverse, so that nobody confuses them. */
function faultsOfUse({ rehearsal }: Verdict, isWanted: boolean): readonly string[] {
  if (rehearsal === isWanted) return [];
  return rehearsal
    ? ['This is a rehearsal, not the record of a real ceremony']
    : ['This is a real ceremony, not a rehearsal'];
}

function rowsOf(report: Report) {
  const { ceremony, kind, rehearsal, people, authorityKeys, scriptDigest, head, aloud } = report;
  return {
    ceremony,
    kind,
    rehearsal,
    ...(report.abandoned ? { abandoned: true } : {}),
    ...Object.fromEntries(people.map(({ name, role, key }) => [`${role} ${name}`, spoken(key)])),
    signed_on_own_machine: people
      .filter(({ signedOn }) => signedOn === 'own machine')
      .map(({ name }) => name)
      .join(', '),
    ...Object.fromEntries(
      authorityKeys.map(({ key, fingerprint }) => [`key ${key}`, spoken(fingerprint)]),
    ),
    script: grouped(scriptDigest),
    transcript: grouped(head),
    aloud,
  };
}

function remarksOf({ attestations, certificates, deviations }: Report): readonly string[] {
  return [
    ...attestations.flatMap(({ slot, proved, unchecked }) => [
      ...proved.map((fact) => `Attestation of slot ${slot}: ${fact}`),
      ...unchecked.map((fact) => `Attestation of slot ${slot}, not checked: ${fact}`),
    ]),
    ...certificates.map(({ subject, key, signedHere, isSigner }) => {
      if (signedHere) return `${subject} was signed in this ceremony`;
      if (key !== null) return `${subject} has key "${key}" of this ceremony`;
      return `${subject} has ${isSigner ? 'the key that signed in this ceremony' : 'another key'}`;
    }),
    ...deviations.map((deviation) => `Deviation: ${deviation}`),
  ];
}
