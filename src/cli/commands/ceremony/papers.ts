import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fromHex, StrongroomError, SystemRandom, utf8Bytes, utf8Text } from '../../../lib/index.ts';
import {
  authorityKeysIn,
  type CeremonyEnvironment,
  type CeremonyRecord,
  cardText,
  checklistOf,
  checkTranscript,
  faultsOfLive,
  grouped,
  identityText,
  kindNames,
  makeIdentity,
  pageOf,
  parseIdentity,
  parseRoster,
  readTranscript,
  receiptsOf,
  type SealedBox,
  shippedScript,
  signingMachineOf,
  spoken,
  unlockIdentity,
  type Verdict,
} from '../../../seal/ceremony/index.ts';
import type { Cli } from '../../cli.ts';
import { exitStatus } from '../../errors/exit-status.ts';
import { explainFailure } from '../../errors/explain.ts';
import { usageError } from '../../errors/usage.ts';
import { readSecretText, readTextFile } from '../../input/secret-text.ts';
import { destinationOf } from '../../output/destination.ts';
import { renderKeyValues, safeForTerminal } from '../../output/table.ts';
import { newDestination, writeNewSecret, writeTo } from '../../output/write-file.ts';
import { attestationsIn, type CheckedAttestation } from './attestations.ts';
import { type CheckedCertificate, certificatesOf } from './certificates.ts';
import { scriptFrom, transcriptIn } from './input-files.ts';

export async function identity(cli: Cli, name: string): Promise<void> {
  const { io, options } = cli;
  const out = options.text('out') ?? '';
  newDestination(out);
  const from = options.text('passphrase-from');
  const passphrase = await readSecretText(io, from, 'passphrase');
  if (from === undefined) {
    const again = await readSecretText(io, undefined, 'passphrase, once more');
    if (again !== passphrase) throw usageError('The passphrases do not match: start again');
  }
  const created = await makeIdentity(name, passphrase, new SystemRandom(), io.nowMs());
  await writeNewSecret(io, out, identityText(created));
  const aloud = spoken(created.key);
  cli.print({
    document: { name: created.name, key: created.key, box: created.box, aloud, file: out },
    table: () => renderKeyValues({ written_to: out, key: grouped(created.key), aloud }),
  });
}

export async function card(cli: Cli, file: string): Promise<void> {
  const known = parseIdentity(readTextFile(file), file);
  cli.io.out(cardText(known));
  cli.io.err(`${known.name}, aloud: ${spoken(known.key)}\n`);
}

export async function script(cli: Cli, kind: string | undefined): Promise<void> {
  if (kind === undefined) {
    cli.print({ document: [...kindNames], table: () => `${kindNames.join('\n')}\n` });
    return;
  }
  const text = shippedScript(kind);
  if (text === undefined)
    throw usageError(`Unknown script "${kind}": choose one of ${kindNames.join(', ')}`);
  cli.io.out(text);
}

export async function verify(cli: Cli, file: string): Promise<number> {
  const { options, io } = cli;
  const text = readTextFile(file);
  let records: readonly CeremonyRecord[];
  try {
    records = readTranscript(text, file);
  } catch (error) {
    // An unreadable transcript was altered or never was one, so the check fails.
    io.err(explainFailure(error, cli.format));
    return exitStatus.failedCheck;
  }
  const roster = options.text('roster');
  const agreed = options.text('script');
  const verdict = checkTranscript(records, {
    known: roster === undefined ? undefined : parseRoster(readTextFile(roster), roster),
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
  if (options.flag('live')) {
    const client = await cli.client();
    const call: CeremonyEnvironment['call'] = (operation, payload) =>
      client.call(operation, payload, { signal: io.signal });
    faults.push(...(await faultsOfLive(records, call)));
  }
  const papers = { attestations, certificates: certificates?.checked ?? [] };
  printVerdict(cli, records, verdict, faults, papers);
  return faults.length === 0 ? exitStatus.ok : exitStatus.failedCheck;
}

/** Reports a rehearsal where a real ceremony is expected, or the reverse, so that nobody confuses them. */
function faultsOfUse({ rehearsal }: Verdict, isWanted: boolean): readonly string[] {
  if (rehearsal === isWanted) return [];
  return rehearsal
    ? ['This is a rehearsal, not the record of a real ceremony']
    : ['This is a real ceremony, not a rehearsal'];
}

function printVerdict(
  cli: Cli,
  records: readonly CeremonyRecord[],
  verdict: Verdict,
  faults: readonly string[],
  papers: {
    readonly attestations: readonly CheckedAttestation[];
    readonly certificates: readonly CheckedCertificate[];
  },
): void {
  const { attestations, certificates } = papers;
  const authorityKeys = authorityKeysIn(records).map(({ key, type, fingerprint }) => ({
    key,
    type,
    fingerprint,
  }));
  const { ceremony, rehearsal, deviations, head = '', scriptDigest } = verdict;
  const people = verdict.people.map((person) => ({
    ...person,
    signedOn: signingMachineOf(records, person),
  }));
  const aloud = head === '' ? '' : spoken(head);
  const kind = verdict.script?.kind;
  const known = { ceremony, kind, rehearsal, head, aloud, scriptDigest };
  cli.print({
    document: {
      ...known,
      valid: faults.length === 0,
      people,
      faults,
      deviations,
      authorityKeys,
      ...papers,
    },
    table: () =>
      renderKeyValues({
        valid: faults.length === 0,
        ceremony,
        kind,
        rehearsal,
        ...Object.fromEntries(
          people.map(({ name, role, key }) => [`${role} ${name}`, spoken(key)]),
        ),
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
      }),
  });
  for (const { slot, proved, unchecked } of attestations) {
    for (const one of proved) cli.io.err(`Attestation of slot ${slot}: ${one}\n`);
    for (const one of unchecked) cli.io.err(`Attestation of slot ${slot}, not checked: ${one}\n`);
  }
  for (const { subject, key } of certificates) {
    const has = key === null ? 'another key' : `key "${key}" of this ceremony`;
    cli.io.err(`${safeForTerminal(`${subject} has ${has}`)}\n`);
  }
  for (const deviation of deviations) cli.io.err(`Deviation: ${deviation}\n`);
  for (const fault of faults) cli.io.err(`Fault: ${fault}\n`);
}

export async function page(cli: Cli, file: string): Promise<void> {
  const records = transcriptIn(file);
  await writePage(cli, pageOf(records, checkTranscript(records)));
}

export async function checklist(cli: Cli, which: string): Promise<void> {
  const { text, source } = scriptFrom(which);
  await writePage(cli, checklistOf(text, source));
}

export async function receipts(cli: Cli, path: string): Promise<void> {
  await writePage(cli, receiptsOf(transcriptIn(path)));
}

async function writePage(cli: Cli, html: string): Promise<void> {
  const out = cli.options.text('out') ?? '';
  await writeTo(cli.io, destinationOf(out), [utf8Bytes(html)]);
  if (out !== '-') cli.printDone(`Written to ${out}`, { file: out });
}

export async function open(cli: Cli, folder: string): Promise<void> {
  const { io, options } = cli;
  const out = options.text('out');
  if (out !== undefined) newDestination(out);
  const file = options.text('identity') ?? '';
  const locked = parseIdentity(readTextFile(file), file);
  const box = boxesIn(folder).find(({ name }) => name === locked.name);
  if (box === undefined) throw usageError(`There is nothing for ${locked.name} in ${folder}`);
  const passphrase = await readSecretText(io, options.text('passphrase-from'), 'passphrase');
  using own = await unlockIdentity(locked, passphrase);
  using secret = own.open(fromHex(box.sealed));
  const text = `${utf8Text(secret.reveal())}\n`;
  if (out === undefined) io.out(text);
  else await writeNewSecret(io, out, text);
  io.err(`This is ${box.what}\n`);
}

function boxesIn(path: string): readonly SealedBox[] {
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
  const file = isFolder ? join(path, 'boxes.json') : path;
  try {
    return JSON.parse(readFileSync(file, 'utf8')) as readonly SealedBox[];
  } catch (cause) {
    throw new StrongroomError(
      'cli.file-unreadable',
      `Cannot read ${file}: it is not a ceremony's boxes.json`,
      { cause },
    );
  }
}
