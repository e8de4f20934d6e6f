import { StrongroomError } from '../../lib/index.ts';
import { Refused } from './api.ts';
import { CommandFailure } from './command-end.ts';

/** The texts that scripts look for after a failure. PATH is the requested path, and $1 and $2 are the arguments. */
const FAILED: Readonly<Record<string, string>> = {
  read: 'reading PATH',
  'kv get': 'reading PATH',
  'kv metadata get': 'reading PATH',
  write: 'writing data to PATH',
  patch: 'writing data to PATH',
  'kv put': 'writing data to PATH',
  'kv patch': 'writing data to PATH',
  'kv metadata put': 'writing data to PATH',
  list: 'listing PATH',
  'kv list': 'listing PATH',
  delete: 'deleting PATH',
  'kv delete': 'deleting PATH',
  unwrap: 'unwrapping',
  status: 'checking seal status',
  login: 'authenticating',
  'secrets enable': 'enabling',
  'secrets list': 'listing secrets engines',
  'secrets tune': 'tuning secrets engine $1',
  'secrets disable': 'disabling secrets engine at $1',
  'secrets move': 'moving secrets engine $1 to $2',
  'auth enable': 'enabling $1 auth',
  'auth list': 'listing enabled authentications',
  'auth tune': 'tuning auth method $1',
  'auth disable': 'disabling auth method at $1',
  'audit list': 'listing audits',
  'audit enable': 'enabling audit device',
  'audit disable': 'disabling audit device',
  'policy list': 'listing policies',
  'policy read': 'reading policy named $1',
  'policy write': 'uploading policy',
  'policy delete': 'deleting $1',
  'token create': 'creating token',
  'token lookup': 'looking up token',
  'token renew': 'renewing token',
  'token revoke': 'revoking token',
  'token capabilities': 'listing capabilities',
  'lease renew': 'renewing $1',
  'lease revoke': 'revoking lease $1',
  'operator unseal': 'unsealing',
  'operator seal': 'sealing',
};

/** Formats a command's failure like `vault`. @returns the message and the exit status. */
export function failureOf(
  error: unknown,
  command: string,
  args: readonly string[],
): readonly [string, number] {
  const text = error instanceof Error ? error.message : String(error);
  if (error instanceof CommandFailure) return [text, 2];
  if (error instanceof StrongroomError) return [text, 1];
  const path = error instanceof Refused ? error.path : (args[0] ?? '');
  const what = FAILED[command]?.replace(/PATH|\$[12]/g, (found) =>
    found === 'PATH' ? path : (args[Number(found[1]) - 1] ?? ''),
  );
  // Scripts that wait for a server expect status 2 only for a sealed one.
  return [`Error ${what ?? `running "${command}"`}: ${text}`, command === 'status' ? 1 : 2];
}
