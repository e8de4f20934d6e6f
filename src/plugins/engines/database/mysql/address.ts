import { areLocal } from '../../../../formats/database-setup/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import type { Login } from '../../../account-rotation/index.ts';
import { decodeUrlPart, isLiteral, MASK } from '../addresses.ts';

/** The location of a MySQL or MariaDB server: a network address, or a socket on the node's own machine. */
export type MysqlHost =
  | { readonly host: string; readonly port: number }
  | { readonly socketPath: string };

/** The parsed `connection_url`. */
export interface MysqlAddress {
  /** The servers, in the order in which they are tried. */
  readonly hosts: readonly MysqlHost[];
  /** The name of the default database; "" for none. */
  readonly database: string;
  readonly tls: TlsMode;
  /** Whether `tls` is "true" only because a server is remote. Statements contain passwords, and so do some logins. */
  readonly isTlsImplied: boolean;
  /** Variables of each session, with their values in SQL. */
  readonly session: Readonly<Record<string, string>>;
  /** The login, if the address contains one instead of "{{username}}" and "{{password}}". */
  readonly login: Partial<Login>;
}

/** `preferred`: encrypted if the server supports it, without checking its certificate. */
export type TlsMode = 'false' | 'true' | 'skip-verify' | 'preferred';

const PORT = 3306;
const TLS_MODES: readonly string[] = ['false', 'true', 'skip-verify', 'preferred'];
/** Options of Go's MySQL driver that are ignored. The vault has its own settings for those that matter. */
export const IGNORED = new Set(
  `allowAllFiles allowCleartextPasswords allowFallbackToPlaintext allowNativePasswords allowOldPasswords charset
  checkConnLiveness clientFoundRows collation columnsWithAlias compress connectionAttributes interpolateParams loc
  maxAllowedPacket multiStatements parseTime readTimeout rejectReadOnly serverPubKey timeTruncate timeout
  writeTimeout`.split(/\s+/),
);
const EXAMPLE = 'connection_url must look like "{{username}}:{{password}}@tcp(db.example:3306)/"';

/**
 * Parses addresses for Go's driver: `user:password@tcp(host:3306)/database?tls=true`.
 * @param isTlsSet accepts any value of `tls`, because the certificates are set separately.
 * @throws StrongroomError `request.invalid` without the address, which may contain a password.
 */
export function readAddress(text: string, isTlsSet = false): MysqlAddress {
  if (text.trim() === '') throw invalidRequest('connection_url cannot be empty');
  const { before, database, query } = partsOf(text.trim());
  const at = before.lastIndexOf('@');
  const [, protocol = 'tcp', inside = ''] =
    /^(?:([\w+]+)(?:\(([^()]*)\))?)?$/.exec(before.slice(at + 1)) ?? refuse();
  const hosts = protocol === 'unix' ? [{ socketPath: inside }] : inside.split(',').map(hostOf);
  const { tls: chosen, ...session } = settingsIn(query);
  const isTlsImplied =
    chosen === undefined && !areLocal(hosts.map((one) => ('host' in one ? one.host : '/')));
  const tls = chosen ?? (isTlsImplied ? 'true' : 'preferred');
  if (!TLS_MODES.includes(tls) && !isTlsSet)
    throw invalidRequest(
      `tls in connection_url must be one of ${TLS_MODES.join(', ')}; certificates are set with tls_ca and tls_certificate_key`,
    );
  return {
    hosts,
    database: decodeUrlPart(database),
    tls: (TLS_MODES.includes(tls) ? tls : 'true') as TlsMode,
    isTlsImplied,
    session,
    login: at < 0 ? {} : loginOf(before.slice(0, at)),
  };
}

/** The address without its password. */
export function withoutPassword(text: string): string {
  const { before } = partsOf(text.trim());
  const end = before.lastIndexOf('@');
  const colon = before.slice(0, Math.max(end, 0)).indexOf(':');
  if (colon < 0 || !isLiteral(before.slice(colon + 1, end), 'password')) return text;
  return `${before.slice(0, colon)}:${MASK}${text.trim().slice(end)}`;
}

/** Splits a MySQL address. The last "/" begins the database's name, because the password may contain others. */
function partsOf(text: string) {
  const slash = text.lastIndexOf('/');
  if (slash < 0 || /^\w+:\/\//.test(text)) return refuse();
  const [database = '', ...query] = text.slice(slash + 1).split('?');
  return { before: text.slice(0, slash), database, query: query.join('?') };
}

function hostOf(text: string): MysqlHost {
  const [, host = '', port = ''] =
    /^\s*(\[[^\]]*\]|[^:[\]\s]*)(?::(\d+))?\s*$/.exec(text) ?? refuse();
  const number = Number(port || PORT);
  if (number < 1 || number > 65_535)
    throw invalidRequest('connection_url has a port that is not a number from 1 to 65535');
  return { host: host.replace(/^\[|\]$/g, '') || '127.0.0.1', port: number };
}

function loginOf(text: string): Partial<Login> {
  const colon = text.indexOf(':');
  const username = colon < 0 ? text : text.slice(0, colon);
  const password = colon < 0 ? '' : text.slice(colon + 1);
  return {
    ...(isLiteral(username, 'username') ? { username } : {}),
    ...(isLiteral(password, 'password') ? { password } : {}),
  };
}

function settingsIn(query: string): Readonly<Record<string, string>> {
  const settings: Record<string, string> = {};
  for (const pair of query.split('&').filter((parameter) => parameter !== '')) {
    const [, name = '', value = ''] = /^(\w+)=(.*)$/s.exec(pair) ?? refuse();
    if (!IGNORED.has(name)) settings[name] = decodeUrlPart(value);
  }
  return settings;
}

function refuse(): never {
  throw invalidRequest(EXAMPLE);
}
