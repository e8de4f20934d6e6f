import { StrongroomError, whyNoResponse } from '../../../../lib/index.ts';
import { serverRefused, serverUnreachable } from '../../../account-rotation/index.ts';

/** The SQLSTATE classes of a server that is starting, stopping or overloaded. */
const TEMPORARY = /^(?:08|57P|53)/;
/** Matches a PostgreSQL error code (SQLSTATE). None begins with E, unlike the operating system's EPIPE and EPERM. */
const SQLSTATE = /^[0-9A-DF-Z][0-9A-Z]{4}$/;
/** The SQLSTATE with which a read-only server, such as a standby, rejects a write. */
export const READ_ONLY = '25006';
const HINTS: Readonly<Record<string, string>> = {
  '28P01': 'the password of the connection is wrong',
  '28000': 'its rules (pg_hba.conf) reject this login from this node',
  '3D000': 'there is no such database',
  '42501': "the connection's user lacks a required privilege",
  '42601': 'a statement has a syntax error',
  '42704': 'there is no such account or setting',
  '42710': 'an object with this name already exists',
  '0LP01': "the connection's user may not grant the privileges in the statements",
  '2BP01': 'other database objects still depend on the account',
  [READ_ONLY]: 'the server is read-only: add the address of the primary to connection_url',
};

/** Converts a driver's error without its text, which may contain a statement. */
export function failureOf(what: string, error: unknown): StrongroomError {
  if (error instanceof StrongroomError) return error;
  const code = codeOf(error);
  if (code === undefined || !SQLSTATE.test(code) || TEMPORARY.test(code))
    return serverUnreachable(what, whyNoResponse(error));
  return serverRefused(what, code, HINTS[code]);
}

/** Whether pg_hba.conf has refused the connection. A failed login has the same code, but must not be repeated. */
export function isRefusedByRules(error: unknown): boolean {
  return (
    codeOf(error) === '28000' && Reflect.get(Object(error), 'routine') === 'ClientAuthentication'
  );
}

export function codeOf(error: unknown): string | undefined {
  const { code, errors } = (error ?? {}) as { readonly code?: unknown; readonly errors?: unknown };
  if (typeof code === 'string') return code;
  // If a host name has several addresses, Node reports one error for each, and the first one is used.
  return Array.isArray(errors) ? codeOf(errors[0]) : undefined;
}
