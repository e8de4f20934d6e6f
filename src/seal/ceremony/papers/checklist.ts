import {
  type ActionName,
  actions,
  type Fact,
  grouped,
  parseScript,
  revocationReasons,
  type Script,
  type Step,
  sha256Hex,
} from '../transcript/index.ts';
import { blanks, factTable, sheet, table, text } from './sheet.ts';

/** The values that the witness copies from the screen, to compare them with the transcript later. */
const toWriteDown: Readonly<Partial<Record<ActionName, readonly string[]>>> = {
  'check-software': ['Version', "Library's SHA-256"],
  'inspect-token': ['Serial of each token'],
  'inspect-key': ['Words of each key'],
  'inspect-authority-key': ['Words of the key'],
  found: ['Cluster'],
  'prove-shares': ['Set of shares'],
  'restore-backup': ["Backup's SHA-256"],
  'draft-intermediate': ["Public key's SHA-256", 'Serial'],
  'draft-crl': ['CRL number'],
  'sign-draft': ['SHA-256 fingerprint'],
};

/** Returns a script as pages on which the witness ticks, initials and times each step. */
export function checklistOf(scriptText: string, source: string): string {
  const script = parseScript(scriptText, source);
  const digest = sha256Hex(scriptText);
  const seats = script.roles.flatMap(({ name, people }) =>
    Array.from({ length: people }, (_, at) => [
      people === 1 ? name : `${name} ${at + 1}`,
      '',
      '',
      '',
    ]),
  );
  const exception = blanks(
    'Step, date and time (UTC)',
    'What happened',
    'What was done about it',
    'Words at the stop',
    'Resumed at, with the same words',
    'Initials of witness and administrator',
  );
  return sheet(
    'Script',
    script.title,
    digest,
    `<article><h1>Script: ${text(script.title)}</h1>
<p>${text(script.about)}</p>
${factTable([
  ['Kind', script.dualControl ? `${script.kind}, with dual control` : script.kind],
  ["Script's SHA-256", grouped(digest)],
  ['Date and place', ''],
])}
<h2>Roles</h2>
${table(
  ['Role', 'Quorum', 'Task'],
  script.roles.map(({ name, people, quorum, task }) => [name, `${quorum} of ${people}`, task]),
)}
<h2>Participants</h2>
<p>Sign at the end, to confirm that the ceremony followed this script apart from the recorded exceptions.</p>
${table(['Role', 'Printed name', 'Signature', 'Date and time (UTC)'], seats)}</article>
<article><h2>Steps</h2>
<p>The witness ticks each step when it is done. Anybody may stop the ceremony. Never write down a PIN, passphrase or share.</p>
<table class="steps"><thead><tr><th>Step</th><th>Activity</th><th>Done</th><th>Initials</th><th>Time (UTC)</th></tr></thead>
${rowsOf(script).join('\n')}</table>
<section><h2>Statement of the witness</h2>
<p>I was present throughout, and recorded every exception and interruption.</p>
${blanks('Number of exceptions', 'Name, signature and date')}</section></article>
<article><h2>Exceptions and interruptions</h2>
<p>Use one form for each, and copy this page if you need more.</p>
${exception}<br>${exception}</article>`,
  );
}

function rowsOf({ steps, roles }: Script): readonly string[] {
  const receipts = roles.some(({ name }) => name === 'custodian')
    ? ' Each custodian signs their receipt.'
    : '';
  return [
    row(
      'Start',
      "<p>Compare the script's SHA-256 on the screen with the first page. Everybody signs in with their own identity.</p>",
    ),
    ...steps.flatMap((step, at) => [
      ...(actions[step.action].changes
        ? [row('Sign', `<p>Everybody signs their approval of step ${at + 1}.</p>`)]
        : []),
      row(String(at + 1), activityOf(step)),
    ]),
    row(
      'End',
      `<p>Everybody signs the transcript.${receipts}</p>${blanks('Words of the transcript')}`,
    ),
  ];
}

const row = (number: string, activity: string): string =>
  `<tr><th>${number}</th><td>${activity}</td><td><span class="box"></span></td><td></td><td></td></tr>`;

function activityOf(step: Step): string {
  const fields = (toWriteDown[step.action] ?? []).map((label): Fact => [label, '']);
  return `<b>${text(step.id)}</b> <span class="when">(${step.action}, confirmed by the ${step.by})</span>
<p>${text(step.say)}</p>
${step.expect === '' ? '' : `<p><i>Expected:</i> ${text(step.expect)}</p>`}
${factTable([...settingsOf(step), ...fields])}`;
}

function settingsOf({ action, slot, to, file, key, type, terms }: Step): readonly Fact[] {
  const reasonOf = (code: number | undefined): string =>
    Object.entries(revocationReasons).find(([, value]) => value === code)?.[0] ?? 'no reason';
  return Object.entries({
    Slot: slot,
    To: to,
    File: file,
    Key: action === 'make-authority-key' ? `${key}, ${type}` : key,
    Subject: Object.values(terms.subject).flat().join(', '),
    Days: String(terms.days || ''),
    'Path length': String(terms.pathLength ?? ''),
    'Permitted domains': terms.permittedDomains.join(', '),
    'CRL at': terms.crlUrls.join(', '),
    'Issuer at': terms.issuerUrls.join(', '),
    Revoke: terms.revoke.map(({ serial, reason }) => `${serial} (${reasonOf(reason)})`).join(', '),
  }).filter(([, value]) => value !== '');
}
