import { durationMs, editDistance, invalidRequest, nearestWord } from '../../../lib/index.ts';
import type { Route } from '../route.ts';
import type { Fields, UnreadField } from './fields.ts';
import { HARMLESS_FIELDS } from './harmless-fields.ts';
import { UNSUPPORTED_FIELDS, type UnsupportedFields } from './unsupported-fields.ts';

type Place = Pick<Route, 'template' | 'type' | 'verb'>;

/** What it means that a route has not read a field of Vault's API. */
export interface Listing {
  readonly isHarmless: boolean;
  /** The values besides empty ones that ask for nothing, such as Vault's default. */
  readonly usual: readonly string[];
  readonly why: string;
}

/** Words that mark the name of a field as a restriction, whether we know the field or not. */
const RESTRICTING =
  /(?:^|[_.])(?:(?:bound|(?:dis)?allowed|denied|permitted|excluded)_|(?:cidrs?|max_ttl|num_uses|lockout|kms)(?:_|$))/;
/** Words in the names of further fields that leave more access, or put a secret elsewhere, if they are misspelt. */
const PROTECTING =
  /(?:^|[_.])(?:ttl|period|no_default|required?|deny|disabled?|audience|issuer|tls|ca|bind|renewable|wrap|environment|region|namespace)(?:_|$)/;

/** Shorter names are too similar to each other to tell several slips from another word. */
const MISSPELT_LENGTH_MIN = 6;
/** Limits on the search for similar names, which callers without a token can cause. */
const MISSPELT_LENGTH_MAX = 64;
const COMPARED_MAX = 32;

/**
 * Decides about the fields that a route has not read. A field that asks for something is refused if Vault would obey it,
 * unless it is listed as harmless. A field that Vault doesn't know either is refused if it is a near miss of a known
 * one, or looks like a restriction. All others only cause a warning.
 *
 * @param path the parts of the request's path, which replace fields of the same name.
 * @throws StrongroomError `request.invalid`
 */
export function refuseUnread(route: Place, fields: Fields, path: object): void {
  const isSetting = route.verb === 'write' || route.verb === 'patch';
  let compared = 0;
  for (const field of fields.unread) {
    const { name, value } = field;
    if (Object.hasOwn(path, name) || isRepetition(field, fields)) continue;
    const listing = listingOf(route, name);
    if (listing !== undefined) {
      if (listing.isHarmless || isEmpty(value)) continue;
      if (listing.usual.some((usual) => isSame(value, usual))) continue;
      throw invalidRequest(`${name} is not supported: ${listing.why}`);
    }
    // Other names are not repeated in an error, because they may be a secret that was sent in the wrong place.
    if (isBlank(value) || name.length > MISSPELT_LENGTH_MAX || !/^[\w.-]+$/.test(name)) continue;
    const isCompared = compared++ < COMPARED_MAX;
    if (isCompared) refuseNearMiss(field);
    if (isSetting && !isEmpty(value)) refuseRestriction(field, isCompared);
  }
}

/** Names the ignored fields that were known to ask for nothing, so that an import can tell them from unknown ones. */
export function needlessHeader(
  route: Place | undefined,
  fields: Fields,
): Readonly<Record<string, string>> {
  const names = fields.unread
    .map(({ name }) => name)
    .filter((name) => route && listingOf(route, name));
  return names.length === 0 ? {} : { 'x-strongroom-needless-fields': names.join(' ') };
}

/** Looks a field up in the lists of harmless and of unsupported fields. */
export function listingOf({ template, type = '' }: Place, name: string): Listing | undefined {
  if (!LISTED.has(name)) return undefined;
  const place = template.replace('{mount}', type);
  return LISTINGS.find((listing) => listing.name === name && listing.at.test(place));
}

/** Reads of all roles repeat these limits under their older names, and tools write back what they have read. */
function isRepetition({ name, value, known }: UnreadField, fields: Fields): boolean {
  if (name !== 'max_ttl' && name !== 'num_uses') return false;
  return known().includes(`token_${name}`) && fields.value(`token_${name}`) === value;
}

/**
 * Refuses a name that is one slip away from a field that the request lacks. That includes the values false and 0, because
 * they often switch off a default. Clients that send two spellings for two versions of Vault pass.
 */
function refuseNearMiss({ name, omitted }: UnreadField): void {
  const meant = omitted().find((known) => isNearMiss(name, known));
  if (meant !== undefined) throw invalidRequest(`unknown field "${name}": did you mean ${meant}?`);
}

function isNearMiss(name: string, known: string): boolean {
  // Names of two letters are close to many others.
  if (Math.min(name.length, known.length) > 2 && editDistance(name, known) <= 1) return true;
  const slipsMax = name.length >= MISSPELT_LENGTH_MIN ? 1 : 0;
  return editDistance(stemOf(name), stemOf(known)) <= slipsMax;
}

/** A name in the singular, without case and separators. */
function stemOf(name: string): string {
  return name
    .toLowerCase()
    .replace(/[_-]|(?<!ie)s$/g, '')
    .replace(/ies$/, 'y');
}

function refuseRestriction({ name, known }: UnreadField, isCompared: boolean): void {
  const meant =
    isCompared && name.length >= MISSPELT_LENGTH_MIN ? nearestWord(name, known()) : undefined;
  const isRestriction =
    RESTRICTING.test(snakeCase(name)) ||
    (meant !== undefined && (RESTRICTING.test(meant) || PROTECTING.test(meant)));
  if (!isRestriction) return;
  const help =
    meant === undefined ? 'add ?help=1 to the path to see its fields' : `did you mean ${meant}?`;
  throw invalidRequest(
    `unknown field "${name}" looks like a restriction, so it is not ignored: ${help}`,
  );
}

function snakeCase(name: string): string {
  return name.replace(/(?<=[a-z])(?=[A-Z])|-/g, '_').toLowerCase();
}

/** Whether a value asks for nothing. Clients send such values for all fields that their user has not set. */
function isEmpty(value: unknown): boolean {
  if (typeof value === 'string' && /^(?:0[smh]?|false)$/i.test(value)) return true;
  return !value || isBlank(value);
}

function isBlank(value: unknown): boolean {
  if (typeof value === 'string') return /^(?:|\[\]|\{\})$/.test(value);
  if (typeof value !== 'object' || value === null) return false;
  return Array.isArray(value)
    ? value.every((item) => item === '')
    : Object.keys(value).length === 0;
}

function isSame(value: unknown, usual: string): boolean {
  if (typeof value !== 'string' && typeof value !== 'number') return false;
  const ms = durationMs(usual);
  return ms === undefined ? String(value) === usual : durationMs(String(value)) === ms;
}

const LISTINGS = [...entriesOf(HARMLESS_FIELDS, true), ...entriesOf(UNSUPPORTED_FIELDS, false)];
const LISTED = new Set(LISTINGS.map(({ name }) => name));

function entriesOf(rows: readonly UnsupportedFields[], isHarmless: boolean) {
  return rows.flatMap(({ at, names, why }) =>
    names.split(' ').map((entry) => {
      const [name = '', ...usual] = entry.split('=');
      return { name, usual, at, why, isHarmless };
    }),
  );
}
