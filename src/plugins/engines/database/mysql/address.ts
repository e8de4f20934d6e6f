import {
  areLocal,
  type ConnectionString,
  parameter,
  percentDecoded,
  readDsn,
  readServers,
  type Server,
  write,
} from '../../../../formats/connection-strings/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';

/** The location of a MySQL or MariaDB server: a network address, or a socket on the node's own machine. */
export type MysqlHost = Server | { readonly socketPath: string };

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

/**
 * Parses addresses for Go's driver: `user:password@tcp(host:3306)/database?tls=true`.
 * @param isTlsSet accepts any value of `tls`, because the certificates are set separately.
 * @throws StrongroomError `request.invalid` without the address, which may contain a password.
 */
export function readAddress(text: string, isTlsSet = false): MysqlAddress {
  const parts = partsOf(text);
  const hosts = parts.scheme === 'unix' ? [{ socketPath: parts.hosts }] : serversOf(parts);
  const { tls: chosen, ...session } = settingsIn(parts);
  const isTlsImplied = chosen === undefined && !areLocal(hosts.filter((one) => 'host' in one));
  const tls = chosen ?? (isTlsImplied ? 'true' : 'preferred');
  if (!TLS_MODES.includes(tls) && !isTlsSet)
    throw invalidRequest(
      `tls in connection_url must be one of ${TLS_MODES.join(', ')}; certificates are set with tls_ca and tls_certificate_key`,
    );
  return {
    hosts,
    database: percentDecoded(parts.database ?? ''),
    tls: (TLS_MODES.includes(tls) ? tls : 'true') as TlsMode,
    isTlsImplied,
    session,
  };
}

/** @throws StrongroomError `request.invalid` */
export function partsOf(text: string): ConnectionString {
  if (text.trim() === '') throw invalidRequest('connection_url cannot be empty');
  return readDsn(text) ?? refuse();
}

/** Replaces the other spellings of `tls` that Go's driver knows. An empty one chooses no mode. */
export function withPlainTls(text: string): string {
  const parts = partsOf(text);
  const chosen = parts.parameters.findLast(({ name }) => name === 'tls')?.value;
  if (chosen === undefined || TLS_MODES.includes(chosen)) return text;
  const mode = chosen.toLowerCase().replace(/^0$/, 'false').replace(/^1$/, 'true');
  const others = parts.parameters.filter(({ name }) => name !== 'tls');
  return write({
    ...parts,
    parameters: mode === '' ? others : [...others, parameter('tls', mode)],
  });
}

function serversOf({ hosts }: ConnectionString): readonly Server[] {
  const servers = readServers(hosts, PORT) ?? refuse();
  return servers.map(({ host, port }) => ({ host: host || '127.0.0.1', port }));
}

function settingsIn({ parameters }: ConnectionString): Readonly<Record<string, string>> {
  if (!parameters.every(({ head }) => /^(?:\w+=)?$/.test(head))) refuse();
  const used = parameters.filter(({ name }) => name !== '' && !IGNORED.has(name));
  return Object.fromEntries(used.map(({ name, value }) => [name, percentDecoded(value)]));
}

function refuse(): never {
  throw invalidRequest(
    'connection_url must look like "{{username}}:{{password}}@tcp(db.example:3306)/"',
  );
}
