import { StrongroomError, whyNoResponse } from '../../../../lib/index.ts';
import { serverRefused, serverUnreachable } from '../../../account-rotation/index.ts';

/** MongoDB's error codes that the vault decides by. */
export const CODES = { noUser: 11, unauthorized: 13, wrongLogin: 18, userExists: 51_003 } as const;

/** The codes of a server that is starting, stopping or not the primary, or whose write reached too few others. */
const TEMPORARY = new Set([
  6, 7, 50, 64, 89, 91, 133, 134, 189, 262, 9001, 10_107, 11_600, 11_602, 13_435, 13_436,
]);
const HINTS: Readonly<Record<number, string>> = {
  [CODES.noUser]: 'there is no such account',
  [CODES.unauthorized]: "the connection's user may not manage these users: grant it userAdmin",
  [CODES.wrongLogin]: "the connection's username, password or authSource is wrong",
  31: 'a role in creation_statements does not exist',
  100: 'write_concern asks for more servers than there are',
  [CODES.userExists]: 'a user with this name already exists',
};

/** Converts a driver's error without its text, which may contain the command. */
export function failureOf(what: string, error: unknown): StrongroomError {
  if (error instanceof StrongroomError) return error;
  const code = codeOf(error);
  if (code === undefined) return serverUnreachable(what, whyNoServer(error));
  if (TEMPORARY.has(code))
    return serverUnreachable(what, `it is temporarily unavailable (${code})`);
  return serverRefused(what, String(code), HINTS[code]);
}

/** The server's error code; undefined if it sent none. */
export function codeOf(error: unknown): number | undefined {
  const { name, code } = (error ?? {}) as { readonly name?: string; readonly code?: unknown };
  const isResponse = name === 'MongoServerError' || name === 'MongoWriteConcernError';
  return isResponse && typeof code === 'number' ? code : undefined;
}

function whyNoServer(error: unknown): string {
  const { name, cause } = (error ?? {}) as Partial<Error>;
  if (name === 'MongoServerSelectionError' && !cause) return 'no server is the primary';
  if (/^Mongo(?:Parse|API|InvalidArgument|MissingCredentials)Error$/.test(name ?? ''))
    return "the driver rejects the connection's settings";
  const why = whyNoResponse(error);
  return name?.startsWith('Mongo') && why.endsWith('timed out')
    ? 'it does not respond, or closes the connection; check whether it needs TLS'
    : why;
}
