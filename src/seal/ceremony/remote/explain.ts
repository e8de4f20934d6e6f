import { StrongroomError } from '../../../lib/index.ts';
import type { Card } from '../identity.ts';
import { describeDuties } from '../shares.ts';
import {
  authorityKeysIn,
  type CeremonyRecord,
  checkTranscript,
  describeDraft,
  digestOf,
  type Fact,
  type KeyEvidence,
  matterOf,
  type Purpose,
  pendingDraft,
  recordsOf,
  type Script,
  type SharesEvidence,
  spoken,
} from '../transcript/index.ts';
import type { Question, ReadQuestion } from './question.ts';

const statements: Readonly<Record<Purpose, string>> = {
  seated: 'I am here, and take part in this ceremony.',
  resumed: 'I am here again, and this is where we were.',
  approved: 'What was found until now is in order. The change that comes now may be made.',
  holds: 'I have opened my share, and it is whole.',
  closed: 'This is what happened, from the first step to the last.',
};

/**
 * Explains in plain words what a person is about to sign, on the machine that they trust. If the question includes the
 * transcript, this machine has checked it first.
 *
 * @throws StrongroomError `ceremony.question-invalid` for a statement that nobody should sign.
 */
export function explainQuestion({ question, records }: ReadQuestion, who: Card): readonly Fact[] {
  const { matter, secret } = question;
  const read = records === undefined ? undefined : readByOwnMachine(question, records, who);
  return [
    secret === undefined
      ? ['You sign', statements[matter.purpose]]
      : [
          'You hand over',
          `${secret.what}, which was sealed to you. The machine of the ceremony will know it.`,
        ],
    [
      'Ceremony',
      `${read?.title ?? matter.kind}${matter.rehearsal ? '. A REHEARSAL: nothing of it is real' : ''}`,
    ],
    ...(matter.step === '' ? [] : [['Step', stepIn(read, matter.step)] as const]),
    ...(records === undefined ? [] : factsOf(records)),
    ...(matter.purpose === 'seated' ? describeDuties(records ?? []) : []),
    ['Its words', spoken(matter.over)],
    records === undefined
      ? [
          'Compare',
          'The ceremony must show the same words. This machine knows nothing else of the transcript: bring the question over in its file, and it reads all of it',
        ]
      : ['Checked here', `All ${records.length} records of the transcript, and their signatures`],
  ];
}

function readByOwnMachine(
  { matter, share }: Question,
  records: readonly CeremonyRecord[],
  who: Card,
): Script {
  const { script, faults, people } = checkTranscript(records, { isUnderWay: true });
  const [fault] = faults;
  if (script === undefined || fault !== undefined) {
    throw refused(`the transcript is invalid: ${fault ?? 'it has no script'}`);
  }
  if (!people.some(({ key }) => key === who.key)) {
    throw refused(`${who.name} is not a participant of that ceremony`);
  }
  const last = records.at(-1);
  const isBox = matter.purpose === 'holds';
  const over = isBox || last === undefined ? matter.over : digestOf(last);
  const expected = matterOf(script, records, matter.purpose, over);
  const isSame = (Object.keys(expected) as (keyof typeof expected)[]).every(
    (name) => expected[name] === matter[name],
  );
  if (!isSame) throw refused('the question does not match the transcript that came with it');
  if (share !== undefined && !boxesOf(records, who.name).includes(matter.over)) {
    throw refused(`the transcript has no such share for ${who.name}`);
  }
  return script;
}

const boxesOf = (records: readonly CeremonyRecord[], name: string): readonly string[] =>
  evidenceOf<{ readonly shares: readonly SharesEvidence[] }>(records)
    .flatMap(({ shares = [] }) => shares)
    .flatMap(({ boxes }) => boxes)
    .filter((box) => box.name === name)
    .map(({ box }) => box);

function factsOf(records: readonly CeremonyRecord[]): readonly Fact[] {
  const keys = evidenceOf<{ readonly keys: readonly KeyEvidence[] }>(records).flatMap(
    ({ keys: some = [] }) => some,
  );
  const bySlot = new Map(keys.map((key) => [key.slot, key]));
  const done = recordsOf(records, 'done').map(({ step }) => step);
  const draft = pendingDraft(records);
  return [
    ...(done.length === 0 ? [] : [['Done so far', done.join(', ')] as const]),
    ...[...bySlot.values()].map(
      ({ slot, fingerprint }) => [`Key of slot ${slot}`, spoken(fingerprint)] as const,
    ),
    ...authorityKeysIn(records).map(
      ({ key, fingerprint }) => [`CA key ${key}`, spoken(fingerprint)] as const,
    ),
    ...(draft === undefined ? [] : describeDraft(draft)),
    ...recordsOf(records, 'exception').map(
      ({ what, reason }) => ['Deviated', `${what}: ${reason}`] as const,
    ),
  ];
}

const evidenceOf = <T>(records: readonly CeremonyRecord[]): readonly Partial<T>[] =>
  recordsOf(records, 'done').map(({ evidence }) => evidence as unknown as Partial<T>);

function stepIn(script: Script | undefined, id: string): string {
  const text = script?.steps.find((step) => step.id === id)?.say;
  return text === undefined ? id : `${id}. ${text}`;
}

const refused = (why: string) =>
  new StrongroomError('ceremony.question-invalid', `Do not sign this: ${why}`);
