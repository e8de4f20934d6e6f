/**
 * An address is stored in the form in which every release reads it (`storedSettings`). What a person writes may mean
 * more: it may leave the database out, or name a setting in one of the other ways that Go's driver knows. Such an address
 * is spelled out before it is stored, so its meaning is the same after a rollback, and no later write changes it unasked.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  type ConnectionString,
  PLACEHOLDERS,
  type PostgresSettings,
  postgresParameters,
  postgresServers,
  postgresSettings,
  writePostgres,
} from '../../../../formats/connection-strings/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import { type Details, writtenUrlOf } from '../connection-fields.ts';
import { partsOf, STORED_DATABASE, storedSettings } from './address.ts';

/** See `DatabaseKind.urlToStore`. */
export function urlToStore(details: Details, username: string, previous?: Details): string {
  const parts = partsOf(details.connectionUrl);
  requireOneValueEach(parts);
  // The roles' grants and the logins' objects are in the database that the connection has used so far.
  const hadNoDatabase =
    previous && postgresSettings(partsOf(writtenUrlOf(previous)))['dbname'] === undefined;
  const database = hadNoDatabase ? storedSettings(previous)['dbname'] : undefined;
  const wanted = writtenSettings(details, username, database);
  const isPlain = !hasRareSpelling(parts) && isSame(wanted, storedSettings(details));
  return isPlain ? details.connectionUrl : spelledOut(details, wanted);
}

/** See `DatabaseKind.urlToShow`. */
export function urlToShow(details: Details, username: string): string {
  const connectionUrl = writtenUrlOf(details);
  const stored = storedSettings(details);
  const isTrue = isSame(writtenSettings({ ...details, connectionUrl }, username), stored);
  return isTrue ? connectionUrl : spelledOut(details, stored);
}

/** Without a database, PostgreSQL uses the one that is named like the user. */
function writtenSettings(details: Details, username: string, database?: string): PostgresSettings {
  const settings = postgresSettings(partsOf(details.connectionUrl));
  const named = settings['dbname']?.replaceAll(PLACEHOLDERS.username, () => username);
  return { ...settings, dbname: named || database || username || STORED_DATABASE };
}

function spelledOut(
  { connectionUrl, disableEscaping }: Details,
  settings: PostgresSettings,
): string {
  return writePostgres(settings, partsOf(connectionUrl).syntax === 'url' && !disableEscaping);
}

/** The login is stored by itself, so it isn't compared. */
function isSame(one: PostgresSettings, other: PostgresSettings): boolean {
  const meaningOf = (settings: PostgresSettings) => ({
    ...settings,
    user: '',
    password: '',
    host: postgresServers(settings),
    port: '',
  });
  return isDeepStrictEqual(meaningOf(one), meaningOf(other));
}

/** Whether the previous release would split the address elsewhere. */
function hasRareSpelling({ syntax, database = '', parameters }: ConnectionString): boolean {
  if (syntax === 'keywords') return parameters.some(({ value }) => /^[^'].*'/s.test(value));
  return (
    database.includes('@') ||
    parameters.some(({ head, value }) => /[@%]/.test(head) || value.includes('@'))
  );
}

/** Of a parameter that a URL repeats, libpq takes the last value and Go's driver the first. */
function requireOneValueEach(parts: ConnectionString): void {
  const all = parts.syntax === 'url' ? postgresParameters(parts) : [];
  const last = new Map(all);
  const [name] = all.find(([one, value]) => last.get(one) !== value) ?? [];
  if (name !== undefined)
    throw invalidRequest(
      `connection_url has several values for ${name}, and drivers disagree on which one counts: remove all but one`,
    );
}
