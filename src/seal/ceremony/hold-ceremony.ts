import { programVersion, StrongroomError } from '../../lib/index.ts';
import { revokeFirstToken } from './actions/apply-cluster-file.ts';
import { runSteps } from './run-steps.ts';
import { seatPeople } from './seat-people.ts';
import { renewBackup } from './secure-backup.ts';
import { custodianDuties } from './shares.ts';
import { signRound } from './signing-round.ts';
import { slotChangesIn } from './slot-history.ts';
import type { Table } from './table.ts';
import {
  type CeremonyRecord,
  checkTranscript,
  grouped,
  headOf,
  isOffline,
  NO_REHEARSAL,
  parseScript,
  recordsOf,
  type Script,
  sha256Hex,
  spoken,
} from './transcript/index.ts';
import { TranscriptWriter } from './transcript-writer.ts';
import { endOf } from './withdraw-slot.ts';
import type { CeremonyDeps, Work } from './work.ts';

export interface NewCeremony {
  /** The text of the script, and its name in errors. */
  readonly script: string;
  readonly source: string;
  readonly rehearsal: boolean;
  /** The transcript of a rehearsal of the same script. */
  readonly rehearsed?: readonly CeremonyRecord[] | undefined;
}

/**
 * Leads people through a script, and records what happens. A ceremony can be interrupted at any time, and
 * `resumeCeremony` continues after its last record.
 *
 * @throws StrongroomError `ceremony.stopped`, `ceremony.script-invalid`, `hsm.*`, `seal.*`
 */
export async function beginCeremony(
  deps: CeremonyDeps,
  wanted: NewCeremony,
): Promise<TranscriptWriter> {
  const script = parseScript(wanted.script, wanted.source);
  const rehearsed = rehearsalOf(wanted);
  const { table, folder, clock, random } = deps;
  table.show({
    place: wanted.rehearsal ? 'Rehearsal' : 'Ceremony',
    title: script.title,
    by: 'everybody',
    say: script.about,
    expect: '',
  });
  table.report([["Script's SHA-256", grouped(sha256Hex(wanted.script))]]);
  const duties = custodianDuties(script);
  const excuse = await excuseForNone(table, wanted.rehearsal || rehearsed !== null);
  const writer = TranscriptWriter.begin(folder, clock, random, wanted.rehearsal);
  using _held = folder.hold();
  writer.write({
    kind: 'opened',
    script: wanted.script,
    program: programVersion(),
    ...(duties.length === 0 ? {} : { duties }),
    unattended: !table.isAttended,
    rehearsed,
  });
  if (excuse !== undefined) {
    writer.write({ kind: 'exception', step: '', what: NO_REHEARSAL, reason: excuse });
  }
  await lead(deps, writer, script);
  return writer;
}

/** Continues after the last complete record. Everybody present signs that this is where they stopped. */
export async function resumeCeremony(deps: CeremonyDeps): Promise<TranscriptWriter> {
  deps.folder.records();
  using _held = deps.folder.hold();
  const writer = TranscriptWriter.goOn(deps.folder, deps.clock);
  const [opened] = recordsOf(writer.records, 'opened');
  if (opened === undefined) {
    throw new StrongroomError(
      'ceremony.transcript-invalid',
      `Cannot continue the ceremony in ${deps.folder.path}: its beginning was not written; start over in another folder`,
    );
  }
  const ended = endOf(writer.records);
  if (ended !== undefined) {
    throw new StrongroomError(
      'ceremony.stopped',
      `Cannot continue the ceremony in ${deps.folder.path}: ${ended}; start a new one`,
    );
  }
  const script = parseScript(opened.script, 'of this ceremony');
  deps.table.show({
    place: writer.rehearsal ? 'Rehearsal, resumed' : 'Ceremony, resumed',
    title: script.title,
    by: 'everybody',
    say: `The witness compares these words with those written down when you stopped: ${writer.headAloud}.`,
    expect: '',
  });
  const isSeated = writer.records.some(
    (record) => record.kind === 'signed' && record.purpose === 'seated',
  );
  if (isSeated && headOf(writer.records) === undefined) {
    // The ceremony was interrupted during these signatures. Those that were made on other machines meanwhile are still
    // valid.
    if (writer.records.at(-1)?.kind !== 'resumed')
      writer.write({ kind: 'resumed', program: programVersion() });
    await signRound(writer, script, deps.table, 'resumed');
  }
  await lead(deps, writer, script);
  return writer;
}

async function lead(deps: CeremonyDeps, writer: TranscriptWriter, script: Script): Promise<void> {
  await seatPeople(writer, script, deps.table, deps.clock);
  const { firstToken } = await runSteps(deps, writer, script);
  // An earlier attempt has done all that needs the first token, and may have revoked it.
  const isRecorded = deps.folder.foundingProgress().revokingIn !== undefined;
  const token = isRecorded || isOffline(script) ? undefined : firstToken;
  await closeTranscript(deps, writer, script, token);
  if (!isRecorded && slotChangesIn(writer.records).length > 0)
    await renewBackup({ ...deps, token: await firstToken() });
  await revokeFirstToken(deps, writer.records, firstToken);
}

/**
 * Has everybody sign the transcript.
 * @param token with which the cluster records the transcript; undefined if it is not recorded.
 */
export async function closeTranscript(
  { table, environment, folder }: CeremonyDeps,
  writer: TranscriptWriter,
  script: Script,
  token: Work['firstToken'] | undefined,
): Promise<void> {
  if (headOf(writer.records) === undefined) writer.write({ kind: 'closed' });
  if (writer.records.at(-1)?.kind === 'closed') {
    table.show({
      place: 'The end',
      title: 'Everyone signs the transcript',
      by: 'everybody',
      say: 'The witness writes down the words below, and reads them aloud. They identify this transcript.',
      expect: '',
    });
    await signRound(writer, script, table, 'closed');
  }
  const head = headOf(writer.records) ?? '';
  const { ceremony } = writer;
  if (token !== undefined) {
    await environment.call(
      'seal.recordCeremony',
      { ceremony, head, kind: script.kind },
      await token(),
    );
    table.report([['The cluster', 'has written down that it is of this ceremony']]);
  }
  folder.releaseReserve();
  table.report([
    ['Transcript', folder.transcript],
    ['Its words', spoken(head)],
  ]);
}

/** Identifies a ceremony's rehearsal. @throws StrongroomError `ceremony.stopped` if it has another script. */
function rehearsalOf({ rehearsed, script }: NewCeremony) {
  if (rehearsed === undefined) return null;
  const verdict = checkTranscript(rehearsed);
  const [fault] = verdict.faults;
  const why =
    fault ??
    (verdict.rehearsal ? undefined : 'it is the transcript of a real ceremony') ??
    (verdict.scriptDigest === sha256Hex(script) ? undefined : 'it followed another script');
  if (why === undefined) return { ceremony: verdict.ceremony, head: verdict.head ?? '' };
  throw new StrongroomError('ceremony.stopped', `Cannot accept this rehearsal: ${why}`);
}

async function excuseForNone(table: Table, isRehearsed: boolean): Promise<string | undefined> {
  if (isRehearsed) return undefined;
  const reason = await table.excuse('This script was not rehearsed');
  if (reason !== undefined) return reason;
  throw new StrongroomError(
    'ceremony.stopped',
    'Cannot begin without a rehearsal of exactly this script: "strongroom ceremony rehearse" runs one; pass its transcript with --rehearsal',
  );
}
