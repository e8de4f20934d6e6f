import { type Payload, StrongroomError } from '../../../lib/index.ts';
import { type CanonicalJson, canonical, hasDuplicateName } from './canonical.ts';
import type { CeremonyRecord } from './record.ts';

const RECORDS_MAX = 10_000;
const kinds = ['opened', 'seated', 'signed', 'begun', 'done', 'exception', 'resumed', 'closed'];

/**
 * Reads the records of a transcript, one in each line. It does not check whether they are true, which `checkTranscript`
 * does.
 *
 * @param lastLine `may-be-cut`: an interrupted ceremony may have an incomplete last line, which is ignored.
 * @throws StrongroomError `ceremony.transcript-invalid` with the line.
 */
export function readTranscript(
  text: string,
  source: string,
  lastLine: 'whole' | 'may-be-cut' = 'whole',
): readonly CeremonyRecord[] {
  const lines = text.replace(/^\ufeff/, '').split(/\r\n|\r|\n/);
  const last = lines.pop() ?? '';
  if (lastLine === 'whole' && last.trim() !== '') lines.push(last);
  while (lines.length > 0 && lines.at(-1)?.trim() === '') lines.pop();
  if (lines.length === 0) throw invalid(source, 1, 'it holds no record');
  if (lines.length > RECORDS_MAX) throw invalid(source, RECORDS_MAX, 'it is too long');
  return lines.map((line, at) => {
    const value = parsed(line);
    if (value === undefined) throw invalid(source, at + 1, 'this is not a record of a ceremony');
    if (hasDuplicateName(line, value)) throw invalid(source, at + 1, 'a field appears twice');
    return value;
  });
}

function parsed(line: string): CeremonyRecord | undefined {
  let value: unknown;
  try {
    value = JSON.parse(line);
    // A record without a canonical form has no digest.
    canonical(value as CanonicalJson);
  } catch {
    return undefined;
  }
  if (typeof value !== 'object' || value === null) return undefined;
  const fields = value as Payload;
  const isText = (name: string) => typeof fields[name] === 'string';
  const isList = (name: string) => Array.isArray(fields[name]);
  const isRecord =
    fields['v'] === 1 &&
    ['ceremony', 'prev', 'at'].every(isText) &&
    typeof fields['rehearsal'] === 'boolean' &&
    Number.isSafeInteger(fields['seq']) &&
    kinds.includes(String(fields['kind'])) &&
    hasItsFields(fields, isText, isList);
  return isRecord ? (value as CeremonyRecord) : undefined;
}

function hasItsFields(
  fields: Payload,
  isText: (name: string) => boolean,
  isList: (name: string) => boolean,
): boolean {
  const holdsTexts = (name: string, inner: readonly string[]) =>
    isList(name) &&
    (fields[name] as readonly unknown[]).every(
      (item) =>
        typeof item === 'object' &&
        item !== null &&
        inner.every((one) => typeof (item as Record<string, unknown>)[one] === 'string'),
    );
  switch (fields['kind']) {
    case 'opened':
      return ['script', 'program'].every(isText) && typeof fields['unattended'] === 'boolean';
    case 'seated':
      return holdsTexts('people', ['name', 'role', 'key', 'box']);
    case 'signed':
      return ['purpose', 'over'].every(isText) && holdsTexts('signatures', ['key', 'signature']);
    case 'begun':
      return isText('step');
    case 'done':
      return ['step', 'action'].every(isText) && isList('confirmed') && 'evidence' in fields;
    case 'exception':
      return ['step', 'what', 'reason'].every(isText);
    default:
      return true;
  }
}

function invalid(source: string, line: number, why: string): StrongroomError {
  return new StrongroomError(
    'ceremony.transcript-invalid',
    `Cannot read the transcript ${source}: line ${line}: ${why}`,
    { details: { line } },
  );
}
