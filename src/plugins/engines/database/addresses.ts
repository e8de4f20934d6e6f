import {
  type ConnectionString,
  hasValidEscapes,
  isLiteral,
  valueIn,
  withoutPassword,
  write,
} from '../../../formats/connection-strings/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import { IGNORED_PARAMETERS } from '../../../vault/index.ts';
import type { Login } from '../../account-rotation/index.ts';
import type { Details } from './connection-fields.ts';
import type { ReadDetails } from './database-kind.ts';

/**
 * Takes the login out of a written address.
 * @param login what the address says, with its placeholders.
 * @param ignored the driver's options that have no effect here.
 * @throws StrongroomError `request.invalid` without the address, which may contain a password.
 */
export function readWritten(
  details: Details,
  parts: ConnectionString,
  ignored: ReadonlySet<string> = new Set(),
  { username, password } = loginIn(parts),
): ReadDetails {
  if (parts.isAmbiguous)
    throw invalidRequest(
      'connection_url has an "@" behind a "/" or "?", so its host is unclear: in the password and the database, write them as %40, %2F and %3F',
    );
  if (!escapedParts(parts, details).every(hasValidEscapes))
    throw invalidRequest('connection_url contains an unescaped "%": write it as %25');
  const login = {
    ...(isLiteral(username, 'username') && { username }),
    ...(isLiteral(password, 'password') && { password }),
  };
  const names = new Set(parts.parameters.map(({ name }) => name));
  const unused = [...names].filter((name) => ignored.has(name) || ignored.has(name.toLowerCase()));
  const warnings = unused.length === 0 ? [] : [`${IGNORED_PARAMETERS}: ${unused.join(', ')}`];
  if (login.password !== undefined)
    warnings.push(
      'Password found in connection_url: use {{username}}:{{password}} there, and set username and password separately',
    );
  const masked = withoutPassword(parts);
  const connectionUrl = masked === write(parts) ? details.connectionUrl : masked;
  return { details: { ...details, connectionUrl }, login, warnings };
}

function loginIn(parts: ConnectionString): Login {
  return { username: valueIn(parts, parts.username), password: valueIn(parts, parts.password) };
}

function escapedParts(parts: ConnectionString, { disableEscaping }: Details): readonly string[] {
  const { syntax, username = '', password = '', database = '', parameters } = parts;
  if (syntax === 'keywords' || (disableEscaping && parts.scheme.startsWith('postgres'))) return [];
  const login = syntax === 'url' ? [username, password] : [];
  return [...login, database, ...parameters.map(({ value }) => value)];
}

/**
 * Uses the first server that works.
 * @param isForAll whether the other servers would fail in the same way, such as for a rejected login.
 */
export async function firstWorking<Host, T>(
  hosts: readonly Host[],
  isForAll: (error: unknown) => boolean,
  attempt: (host: Host) => Promise<T>,
): Promise<T> {
  let failure: unknown;
  for (const host of hosts) {
    try {
      return await attempt(host);
    } catch (error) {
      if (isForAll(error)) throw error;
      failure = error;
    }
  }
  throw failure;
}
