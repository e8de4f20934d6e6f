import { sharesIssuedIn } from '../shares.ts';
import {
  type CeremonyRecord,
  type Fact,
  grouped,
  isAbandoned,
  isOffline,
  matterOf,
  type RecordOf,
  recordsOf,
  signingMachineOf,
  type Verdict,
} from '../transcript/index.ts';
import { factTable, list, REHEARSAL_MARK, sheet, table, text, utc, wordsOf } from './sheet.ts';
import { stepFacts } from './step-facts.ts';

/** Returns a transcript as pages to print, sign and archive. */
export function pageOf(records: readonly CeremonyRecord[], verdict: Verdict): string {
  const { script, rehearsal, people, faults, deviations, head = '' } = verdict;
  const title = script?.title ?? 'An unreadable ceremony';
  const result =
    faults.length === 0
      ? '<p class="good">The transcript is intact: every record is in its place, and all signatures are valid.</p>'
      : `<p class="bad">This transcript proves nothing:</p>${list(faults)}`;
  const participants = (): string =>
    table(
      ['Name', 'Role', 'Key, aloud', 'Signed on', 'Signature by hand'],
      people.map((person) => [
        person.name,
        person.role,
        wordsOf(person.key),
        signingMachineOf(records, person),
        '',
      ]),
    );
  const live = `<p>To check the running cluster, name the transcripts of all its ceremonies:</p>
<pre>strongroom ceremony verify ceremony*/transcript.jsonl --roster people.cards --live</pre>`;
  return sheet(
    rehearsal ? 'Rehearsal' : 'Transcript',
    title,
    head,
    `${rehearsal ? REHEARSAL_MARK : ''}
<h1>Transcript: ${text(title)}</h1>
${result}
${readable(() => factTable(summaryOf(records, verdict)))}
<h2>Participants</h2>
${readable(participants)}
<p>Each person compares the words with their own card before signing, because a transcript cannot show who owns a key.
The machine of the ceremony saw the passphrases of those who signed on it, and could have stored them.</p>
${readable(() => sharesOf(records))}
<h2>Deviations</h2>
${list(deviations) || '<p>None.</p>'}
<h2>Interruptions</h2>
${interruptionsOf(records, verdict)}
<h2>What happened</h2>
${records.map((record) => readable(() => eventOf(record, verdict))).join('\n')}
<section><h2>How to check this</h2>
<p>The file transcript.jsonl belongs to these pages. On any machine with Strongroom, without a cluster and without an HSM:</p>
<pre>strongroom ceremony verify transcript.jsonl --roster people.cards${rehearsal ? ' --rehearsal' : ''}</pre>
<p>It must show these words, which the participants signed and the witness wrote down:</p>
<p class="words">${wordsOf(head)}</p>
<pre>${text(grouped(head))}</pre>
${rehearsal || (script !== undefined && isOffline(script)) ? '' : live}</section>`,
  );
}

/** An invalid transcript is printed too, and its records may have any shape. */
function readable(render: () => string): string {
  try {
    return render();
  } catch {
    return '<p class="bad">This part of the transcript cannot be read.</p>';
  }
}

function summaryOf(
  records: readonly CeremonyRecord[],
  { ceremony, script, scriptDigest }: Verdict,
): readonly Fact[] {
  const [opened] = recordsOf(records, 'opened');
  const [closed] = recordsOf(records, 'closed');
  const versions = [opened, ...recordsOf(records, 'resumed')].flatMap(
    (record) => record?.program ?? [],
  );
  return [
    ['Ceremony', `${script?.kind ?? 'unknown'}, ${ceremony}`],
    ['Opened', opened === undefined ? 'unknown' : utc(opened.at)],
    [
      'Closed',
      closed === undefined
        ? 'never'
        : `${utc(closed.at)}${isAbandoned(records) ? ', as abandoned' : ''}`,
    ],
    ['Strongroom version', [...new Set(versions)].join(', then ')],
    ["Script's SHA-256", grouped(scriptDigest)],
    ['Rehearsed in', opened?.rehearsed?.ceremony ?? 'no rehearsal'],
    [
      'Signatures needed',
      (script?.roles ?? [])
        .map(({ name, quorum, people }) => `${name}: ${quorum} of ${people}`)
        .join(', '),
    ],
  ];
}

function sharesOf(records: readonly CeremonyRecord[]): string {
  const sections = sharesIssuedIn(records).map(({ slot, set, threshold, boxes }) => {
    const holders = boxes.map(({ index, name, box }) => [String(index), name, grouped(box)]);
    return `<section><h2>Shares</h2>
<p>Slot ${text(slot)}, set ${text(set)}. Threshold: <b>${text(threshold)} of ${holders.length}</b>.</p>
${table(['Share', 'Holder', "Encrypted share's SHA-256"], holders)}</section>`;
  });
  return sections.join('\n');
}

function interruptionsOf(records: readonly CeremonyRecord[], { script }: Verdict): string {
  const rows = recordsOf(records, 'resumed').map((record) => {
    const before = records.slice(0, records.indexOf(record));
    const step = script === undefined ? 'unknown' : matterOf(script, before, 'resumed', '').step;
    return [step || 'closing', utc(before.at(-1)?.at ?? ''), utc(record.at), wordsOf(record.prev)];
  });
  return rows.length === 0
    ? '<p>None between signing in and closing.</p>'
    : table(['At step', 'Last record', 'Resumed', 'Words at the stop'], rows);
}

const rounds = {
  seated: 'Signed in',
  approved: 'Approved the next step',
  resumed: 'Signed in again after an interruption',
  closed: 'Signed the transcript',
} as const;

function eventOf(record: CeremonyRecord, { script, people }: Verdict): string {
  if (record.kind === 'signed') {
    const names = record.signatures.map(
      ({ key }) => people.find((person) => person.key === key)?.name ?? key,
    );
    return `<p><b>${text(rounds[record.purpose])}:</b> ${text(names.join(', '))}</p>`;
  }
  if (record.kind !== 'done') return '';
  const at = script?.steps.findIndex(({ id }) => id === record.step) ?? -1;
  return `<section>
<h3>Step ${at + 1}: ${text(record.step)}</h3>
<p class="when">${text(utc(record.at))}, confirmed by: ${text(record.confirmed.join(', ') || 'nobody was asked')}</p>
<p>${text(script?.steps[at]?.say ?? '')}</p>
${factTable([...stepFacts(record.action, record.evidence), ...controlFacts(record)])}
</section>`;
}

function controlFacts({ seal, consents = [] }: RecordOf<'done'>): readonly Fact[] {
  const facts = consents.map(
    ({ id, given }): Fact => ["Custodians' consent", `${id}, by shares ${given.join(', ')}`],
  );
  if (seal === undefined) return facts;
  return [
    ...facts,
    ['Slots afterwards', seal.slots.map(({ name, kind }) => `${name} (${kind})`).join(', ')],
    ['Dual control', seal.dualControl ? 'on' : 'off'],
  ];
}
