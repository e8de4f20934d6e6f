import { isScalar, type Node } from 'yaml';

export type Value = Node | null | undefined;

export interface Fields {
  get(name: string): Value;
  need(name: string): Value;
}

interface ValueReader {
  fail(node: Value, why: string): never;
  fields(node: Value, known: readonly string[]): Fields;
  text(node: Value): string;
  word<Word extends string>(node: Value, known: readonly Word[], what: string): Word;
  items(node: Value, max: number): readonly Node[];
  count(node: Value, min: number, max: number, usual: number): number;
}

/** The reasons for a permanent revocation, with their codes (RFC 5280 5.3.1). */
export const revocationReasons = {
  keyCompromise: 1,
  caCompromise: 2,
  affiliationChanged: 3,
  superseded: 4,
  cessationOfOperation: 5,
  privilegeWithdrawn: 9,
} as const;

interface Revocation {
  /** Lower-case hex, without leading zero bytes. */
  readonly serial: string;
  readonly reason?: number;
}

/** What a script says about the certificate or CRL that a step drafts. */
export interface DraftTerms {
  readonly subject: Readonly<Record<string, readonly string[]>>;
  readonly days: number;
  readonly pathLength: number | undefined;
  readonly permittedDomains: readonly string[];
  readonly crlUrls: readonly string[];
  readonly issuerUrls: readonly string[];
  readonly revoke: readonly Revocation[];
}

export const termNames: readonly (keyof DraftTerms)[] = [
  'subject',
  'days',
  'pathLength',
  'permittedDomains',
  'crlUrls',
  'issuerUrls',
  'revoke',
];

const subjectParts = ['commonName', 'organization', 'ou', 'locality', 'province', 'country'];
const DAYS_MAX = 36_500;
const PATH_LENGTH_MAX = 8;
const ITEMS_MAX = 100;
const DOMAIN = /^\.?[a-z0-9_-]+(?:\.[a-z0-9_-]+)*$/i;
const ADDRESS = /^(?:https?|ldap):\/\/[!-~]+$/;

/** @param taken the terms of the step's action. Of these, `subject` and `days` are required. */
export function readTerms(
  reader: ValueReader,
  fields: Fields,
  taken: readonly string[],
): DraftTerms {
  const list = (name: string): readonly Node[] =>
    fields.get(name) === undefined ? [] : reader.items(fields.get(name), ITEMS_MAX);
  const urls = (name: string): readonly string[] =>
    list(name).map((node) =>
      matching(reader, node, ADDRESS, 'an http, https or ldap URL in ASCII'),
    );
  const pathLength = fields.get('pathLength');
  return {
    subject: taken.includes('subject') ? readSubject(reader, fields.need('subject')) : {},
    days: taken.includes('days') ? reader.count(fields.need('days'), 1, DAYS_MAX, 0) : 0,
    pathLength:
      pathLength === undefined ? undefined : reader.count(pathLength, 0, PATH_LENGTH_MAX, 0),
    permittedDomains: list('permittedDomains').map((node) =>
      matching(reader, node, DOMAIN, 'a domain in ASCII without a wildcard, such as example.org'),
    ),
    crlUrls: urls('crlUrls'),
    issuerUrls: urls('issuerUrls'),
    revoke: list('revoke').map((node) => readRevocation(reader, node)),
  };
}

function readSubject(reader: ValueReader, node: Value): DraftTerms['subject'] {
  const fields = reader.fields(node, subjectParts);
  fields.need('commonName');
  const read = (part: string): string =>
    part === 'country'
      ? matching(reader, fields.get(part), /^[A-Z]{2}$/, 'a country code of two capital letters')
      : matching(reader, fields.get(part), /^\P{C}{1,64}$/u, '1 to 64 printable characters');
  const present = subjectParts.filter((part) => fields.get(part) !== undefined);
  return Object.fromEntries(present.map((part) => [part, [read(part)]]));
}

function readRevocation(reader: ValueReader, node: Node): Revocation {
  const fields = reader.fields(node, ['serial', 'reason']);
  const written = matching(
    reader,
    fields.need('serial'),
    /^(?:[0-9a-f]{2}[: -]?){1,21}$/i,
    'a serial number in pairs of hex digits',
  );
  const serial = written
    .toLowerCase()
    .replace(/[: -]/g, '')
    .replace(/^(?:00)+(?=.)/, '');
  if (fields.get('reason') === undefined) return { serial };
  const names = Object.keys(revocationReasons) as (keyof typeof revocationReasons)[];
  return { serial, reason: revocationReasons[reader.word(fields.get('reason'), names, 'reason')] };
}

function matching(reader: ValueReader, node: Value, pattern: RegExp, expected: string): string {
  // YAML reads a serial such as 12e4 as a number, so the original spelling is used.
  const text =
    isScalar(node) && typeof node.value === 'number' ? (node.source ?? '') : reader.text(node);
  return pattern.test(text) ? text : reader.fail(node, `expected ${expected}`);
}
