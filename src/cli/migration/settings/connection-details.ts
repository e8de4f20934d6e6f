/**
 * Vaults show a password in `connection_url` as a mask, which the next vault would take for the password. So imports,
 * exports and their comparisons use the address with placeholders, and the login travels in its own fields.
 */
import { unescape as percentDecoded } from 'node:querystring';
import type { Payload } from '../../../lib/index.ts';

/** Strongroom's mask, and Vault's. Vault masks only the login of a URL. */
const MASKS = ['*****', 'xxxxx'];
const LOGIN = '{{username}}:{{password}}@';
/** PostgreSQL's form "host=db user=app". */
const KEYWORDS = /^(?:\s|%20)*\w+(?:\s|%20)*=/;
const PASSWORD_KEYWORD = /\bpassword\s*=\s*(?:'((?:[^'\\]|\\.)*)'|((?:\\.|\S)*))/s;
const QUOTED_PASSWORD = "password='{{password}}'";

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
  const found = hasKeywords ? fromKeywords(text) : fromUrl(text.trim(), plugin);
  if (!found?.password || /^\s*\{\{\s*password\s*\}\}\s*$/.test(found.password))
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

function fromKeywords(text: string): Template {
  const [, quoted, plain = ''] = PASSWORD_KEYWORD.exec(text) ?? [];
  const password = (quoted ?? plain).replace(/\\(.)/gs, '$1');
  return { address: text.replace(PASSWORD_KEYWORD, QUOTED_PASSWORD), password };
}

function fromUrl(text: string, plugin: string): Template | undefined {
  if (plugin.startsWith('mysql-')) {
    const [, username = '', password = '', rest = ''] =
      /^([^:]*):(.*)@([^@]*\/[^/]*)$/s.exec(text) ?? [];
    return { address: LOGIN + rest, username, password };
  }
  const [, scheme = '', user = '', mask = '', location = '', query = ''] =
    /^([\w+]+:\/\/)(?:([^:/?]*)(?::([^/?]*))?@)?([^?]*)\??(.*)$/s.exec(text) ?? [];
  // PostgreSQL also takes the login from parameters, for which Vault doesn't escape it correctly.
  const pairs = query.split('&');
  const moved = pairs.filter(
    (pair) => plugin.startsWith('postgresql-') && /^(?:user|password)=/.test(pair),
  );
  const parameters = new URLSearchParams(moved.join('&'));
  const password = MASKS.includes(mask) ? mask : parameters.get('password');
  if (password === null) return undefined;
  const others = pairs.filter((pair) => !moved.includes(pair)).join('&');
  return {
    address: `${scheme}${LOGIN}${location}${others && `?${others}`}`,
    username: percentDecoded(user) || (parameters.get('user') ?? ''),
    password,
  };
}
