import { StrongroomError } from '../../../lib/index.ts';
import { custodianDuties, sharesIssuedIn } from '../shares.ts';
import {
  type CeremonyRecord,
  checkTranscript,
  evidenceFrom,
  grouped,
  isAbandoned,
  recordsOf,
} from '../transcript/index.ts';
import {
  blanks,
  factTable,
  list,
  REHEARSAL_MARK,
  sheet,
  table,
  text,
  utc,
  wordsOf,
} from './sheet.ts';

/**
 * Returns one page for each share, on which its custodian accepts their duties.
 * @throws StrongroomError `ceremony.transcript-invalid`, or `cli.usage` if the ceremony issued no shares.
 */
export function receiptsOf(records: readonly CeremonyRecord[]): string {
  const { faults, script, people, ceremony, rehearsal, head = '' } = checkTranscript(records);
  const [opened] = recordsOf(records, 'opened');
  if (faults.length > 0 || script === undefined || opened === undefined) {
    throw new StrongroomError(
      'ceremony.transcript-invalid',
      `Cannot print receipts for an invalid transcript: ${faults[0]}`,
    );
  }
  const proofs = evidenceFrom(records, 'prove-shares').flatMap((evidence) => evidence.proofs);
  if (isAbandoned(records) && proofs.length === 0)
    throw new StrongroomError(
      'ceremony.transcript-invalid',
      'Cannot print receipts: the ceremony was abandoned before anybody had opened a share',
    );
  const acceptance =
    opened.duties === undefined || opened.unattended
      ? 'Only the signature below shows that the custodian accepts these duties.'
      : 'These duties were shown at the start, and are part of what the custodian signed with their identity.';
  const pages = sharesIssuedIn(records).flatMap(({ slot, set, threshold, boxes, at, clusterId }) =>
    boxes.map(
      ({ name, index, box }) => `<article>${rehearsal ? REHEARSAL_MARK : ''}
<h1>Custodian's receipt: ${text(name)}</h1>
${factTable([
  ['Ceremony', `${script.title}, ${ceremony}`],
  ['Cluster', clusterId ?? 'not recorded'],
  ['Share', `Number ${index} of set ${set}, slot ${slot}, issued ${utc(at)}`],
  ['Threshold', `${threshold} of ${boxes.length}`],
  ["Custodian's key", wordsOf(people.find((person) => person.name === name)?.key)],
  ["Encrypted share's SHA-256", grouped(box)],
  [
    'Digital signature on opening it',
    grouped(proofs.find((proof) => proof.box === box)?.signature ?? 'none'),
  ],
  ['Words of the transcript', wordsOf(head)],
])}
<h2>Duties</h2>
<p>I, ${text(name)}, have received this share. I understand and accept these duties:</p>
${list(opened.duties ?? custodianDuties(script))}
<p class="when">${acceptance} This page contains no secret.</p>
${blanks('Number of the tamper-evident bag, if any')}
${table(
  ['Role', 'Printed name', 'Signature', 'Date and time (UTC)'],
  [
    ['custodian', name, '', ''],
    ['witness', '', '', ''],
  ],
)}</article>`,
    ),
  );
  if (pages.length === 0)
    throw new StrongroomError(
      'cli.usage',
      'There are no receipts, because this ceremony issued no shares',
    );
  return sheet(
    rehearsal ? 'Rehearsal' : 'Transcript',
    `Receipts: ${script.title}`,
    head,
    pages.join('\n'),
  );
}
