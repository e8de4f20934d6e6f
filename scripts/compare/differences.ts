import { differingPhrases } from './phrases.ts';
import type { Answer } from './send-request.ts';

export interface Difference {
  /** "status", "error text", "header cache-control", or the path of a field in the body. */
  readonly at: string;
  readonly ours: string;
  readonly theirs: string;
}

type Members = Readonly<Record<string, unknown>>;

/** Headers on which clients base decisions. */
const HEADERS = ['content-type', 'cache-control', 'location', 'retry-after', 'x-vault-namespace'];
/** Texts that each server generates itself. They count as equal if both have the same form. */
const FORMS: readonly (readonly [name: string, form: RegExp])[] = [
  ['a time', /^(?!0001)\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:\d\d)$/],
  ['an id', /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/],
  ['an accessor', /^\w+_(?:[0-9a-f]{8}|own)$/],
  // `openssl` can compare their contents better.
  ['certificates or keys', /^(?:-----BEGIN [A-Z0-9 ]+-----|0[\u0081-\u0082\ufffd])/],
  ['a token', /^(?:hvs|hvb|s|b)\.[\w-]{20,}$/],
  ['something random', /^(?=.*[\dA-Z])(?=.*[a-z])[\w+/.=:-]{20,}$/],
];
/** For values that count down, or started a moment earlier on one server. */
const SECONDS_APART = 10;
/** Seconds since 1970, which differ between servers. */
const TIME_MIN = 1_500_000_000;
export const ABSENT = 'absent';

export function differences(ours: Answer, theirs: Answer): readonly Difference[] {
  const texts = errorTexts(ours, theirs);
  // Other differences follow from that.
  if (ours.status !== theirs.status)
    return [{ at: 'status', ours: String(ours.status), theirs: String(theirs.status) }, ...texts];
  const headers = HEADERS.flatMap((name) =>
    compared(`header ${name}`, ours.headers[name], theirs.headers[name]),
  );
  return [
    ...texts,
    ...headers,
    ...compared('body', withoutCopies(ours.body), withoutCopies(theirs.body)),
  ];
}

/** Compares the phrases of two refusals, also if their statuses differ. */
function errorTexts(ours: Answer, theirs: Answer): readonly Difference[] {
  if (ours.status < 400 || theirs.status < 400) return [];
  const [own = '', other = ''] = [ours, theirs].map(({ body }) => JSON.stringify(body ?? ''));
  return differingPhrases(own, other).map((phrase) => ({
    at: 'error text',
    ours: own.includes(phrase) ? phrase : ABSENT,
    theirs: other.includes(phrase) ? phrase : ABSENT,
  }));
}

/** Some answers repeat the members of `data` beside it. */
function withoutCopies(body: unknown): unknown {
  if (!isObject(body) || !isObject(body['data'])) return body;
  const inside = body['data'];
  return Object.fromEntries(Object.entries(body).filter(([name]) => !(name in inside)));
}

function compared(at: string, ours: unknown, theirs: unknown): readonly Difference[] {
  if (isMessages(at, ours) && isMessages(at, theirs)) {
    // Each server has its own texts. Some clients recognise a missing item by an empty list of errors.
    if (at === 'errors') return compared('has errors', ours.length > 0, theirs.length > 0);
    return compared(`${at}.length`, ours.length, theirs.length);
  }
  if (isObject(ours) && isObject(theirs)) {
    const [mine, other] = [byForm(ours), byForm(theirs)];
    const names = [...new Set([...Object.keys(mine), ...Object.keys(other)])];
    return names.flatMap((name) =>
      compared(
        at === 'body' && name !== 'status' ? name : `${at}.${name}`,
        mine[name],
        other[name],
      ),
    );
  }
  if (Array.isArray(ours) && Array.isArray(theirs) && isObject(ours[0]) && isObject(theirs[0]))
    return Object.keys(ours.length > theirs.length ? ours : theirs).flatMap((index) =>
      compared(`${at}.${index}`, ours[Number(index)], theirs[Number(index)]),
    );
  const [a, b] = [shown(ours), shown(theirs)];
  return a === b || isNear(ours, theirs) ? [] : [{ at, ours: a, theirs: b }];
}

function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function isMessages(at: string, value: unknown): value is readonly string[] {
  return (at === 'errors' || at === 'warnings') && Array.isArray(value);
}

/** Members whose names are ids are matched by the names in their values, because their order has no meaning. */
function byForm(members: Members): Members {
  const entries = Object.entries(members);
  const isNamed = ([name]: (typeof entries)[number]) => formOf(name) !== 'an id';
  const others = entries
    .filter((one) => !isNamed(one))
    .map(([, value]) => [sortKey(value), value] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, value], at) => [`<an id>${at === 0 ? '' : ` ${at + 1}`}`, value] as const);
  return Object.fromEntries([...entries.filter(isNamed), ...others]);
}

function sortKey(member: unknown): string {
  const chosen = (_: string, value: unknown) =>
    typeof value === 'string' && formOf(value) ? '' : value;
  const names = ['name', 'issuer_name', 'key_name', 'mount_path', 'acme_directory', 'is_default'];
  return JSON.stringify(isObject(member) ? names.map((name) => member[name]) : member, chosen);
}

function isNear(a: unknown, b: unknown): boolean {
  if (typeof a !== 'number' || typeof b !== 'number') return false;
  const least = Math.min(a, b);
  return least > TIME_MIN || (least > SECONDS_APART && Math.abs(a - b) <= SECONDS_APART);
}

function formOf(text: string): string | undefined {
  return FORMS.find(([, form]) => form.test(text))?.[0];
}

function shown(value: unknown): string {
  if (value === undefined) return ABSENT;
  if (typeof value === 'string') return formOf(value) ?? JSON.stringify(value);
  // Servers may order lists differently.
  if (Array.isArray(value)) return `[${value.map(shown).sort().join(', ')}]`;
  return JSON.stringify(value);
}
