import {
  type ConnectionString,
  readDsn,
  readKeywords,
  readUrl,
  withSecrets,
  write,
} from '../../../formats/connection-strings/index.ts';

/** Matches a placeholder that the vault fills in itself, such as `{{password}}`. */
const PLACEHOLDER = /^\{\{\s*\w+\s*\}\}$/;
const SECRET_NAME = /pass|pwd|secret|token|key|sig|auth|credential/i;

/**
 * Replaces the passwords and tokens in the address of a server. The rest stays readable, because approvers must see
 * where the vault will connect to. An address that drivers could read in several ways is replaced as a whole. Otherwise
 * a part of a password could remain, or the real host could hide in what looks like one.
 */
export function hideCredentials(address: string, digestOf: (text: string) => string): string {
  const hidden = (text: string) => (text === '' || PLACEHOLDER.test(text) ? text : digestOf(text));
  if (/['"\\]/.test(address)) return digestOf(address);
  const parts = readKeywords(address) ?? readUrl(address) ?? readDsn(address);
  if (parts === undefined) return /[@=]/.test(address) ? digestOf(address) : address;
  if (parts.syntax !== 'keywords' && mayBeMisread(parts)) return digestOf(address);
  // A user name without a password may be a token.
  const { username, password } = parts;
  const safe = withSecrets(parts, hidden, (name) => SECRET_NAME.test(name));
  return write(password === undefined ? { ...safe, username: username && hidden(username) } : safe);
}

function mayBeMisread(parts: ConnectionString): boolean {
  const { username = '', password = '', hosts, database = '', parameters } = parts;
  return (
    /[\s@/?#]/.test(username + password) ||
    /[@&]/.test(hosts + database) ||
    parameters.some(({ head, value }) => /[@?]/.test(head + value))
  );
}
