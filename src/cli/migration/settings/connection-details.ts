/**
 * Vaults show a password in `connection_url` as a mask, which the next vault would take for the password. So imports,
 * exports and their comparisons use the address with placeholders, and the login travels in its own fields.
 */
import {
  isLiteral,
  MASK,
  PLACEHOLDERS,
  percentDecoded,
  postgresSettings,
  readDsn,
  readPostgres,
  readUrl,
  valueIn,
  withSecrets,
  write,
} from '../../../formats/connection-strings/index.ts';
import type { Payload } from '../../../lib/index.ts';

/** Strongroom's mask, and Vault's. Vault masks only the login of a URL. */
const MASKS = [MASK, 'xxxxx'];
/** PostgreSQL's form "host=db user=app". */
const KEYWORDS = /^(?:\s|%20)*\w+(?:\s|%20)*=/;
const QUOTED_PASSWORD = `'${PLACEHOLDERS.password}'`;

/** An address with placeholders, and what they have replaced. */
interface Template {
  readonly address: string;
  readonly username?: string;
  readonly password: string;
}

/** Converts the `connection_details` in a vault's response to settings that can be written. */
export function writableDetails(response: Payload): Payload {
  const details = (response['connection_details'] ?? {}) as Payload;
  const shown = details['connection_url'];
  if (typeof shown !== 'string') return details;
  const plugin = String(response['plugin_name']);
  const hasKeywords = plugin.startsWith('postgresql-') && KEYWORDS.test(shown);
  // Vault returns keywords as if they were the path of a URL.
  const text = hasKeywords && !/\s/.test(shown) ? percentDecoded(shown) : shown;
  const found = templateOf(text, plugin);
  if (found === undefined || (found.password !== MASK && !isLiteral(found.password, 'password')))
    return { ...details, connection_url: text };
  return {
    ...details,
    connection_url: found.address,
    ...(found.username && !details['username'] && { username: found.username }),
    ...(!MASKS.includes(found.password) && { password: found.password }),
    // Vault would escape the password as for a URL.
    ...(hasKeywords && { disable_escaping: true }),
  };
}

/** Escapes the password of a connection for the addresses into which Vault inserts it as it is. */
export function escapedForVault(request: Payload): Payload {
  const { password, connection_url: address, plugin_name: plugin } = request;
  if (typeof password !== 'string' || typeof address !== 'string') return request;
  if (plugin === 'mongodb-database-plugin')
    return { ...request, password: encodeURIComponent(password) };
  const isQuoted = plugin === 'postgresql-database-plugin' && address.includes(QUOTED_PASSWORD);
  return isQuoted ? { ...request, password: password.replace(/['\\]/g, '\\$&') } : request;
}

function templateOf(text: string, plugin: string): Template | undefined {
  if (!plugin.startsWith('postgresql-')) {
    const parts = plugin.startsWith('mysql-') ? readDsn(text) : readUrl(text);
    if (parts === undefined) return undefined;
    return {
      address: write({ ...parts, ...PLACEHOLDERS }),
      username: valueIn(parts, parts.username),
      password: valueIn(parts, parts.password),
    };
  }
  const parts = readPostgres(text);
  if (parts === undefined) return undefined;
  const { user = '', password = '' } = postgresSettings(parts);
  if (parts.syntax === 'keywords')
    return { address: write(withSecrets(parts, () => QUOTED_PASSWORD)), password };
  // PostgreSQL also takes the login from parameters, for which Vault doesn't escape it correctly.
  const parameters = parts.parameters.filter(({ name }) => name !== 'user' && name !== 'password');
  return { address: write({ ...parts, ...PLACEHOLDERS, parameters }), username: user, password };
}
