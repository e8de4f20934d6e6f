import {
  areLocal,
  type ConnectionString,
  isPort,
  type PostgresSettings,
  percentDecoded,
  postgresServers,
  readPostgres,
  type Server,
  settingsBeforeQuery,
  splitHosts,
  unquoted,
} from '../../../../formats/connection-strings/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import type { Details } from '../connection-fields.ts';

/** The parsed `connection_url`. */
export interface PostgresAddress {
  /** The servers, in the order in which they are tried. */
  readonly hosts: readonly Server[];
  readonly database: string;
  readonly sslmode: string;
  /** A server is remote and nobody has chosen an `sslmode`, so it is `verify-full`. */
  readonly isTlsImplied: boolean;
  /** The PostgreSQL settings that each session gets, by name. */
  readonly session: Readonly<Record<string, string>>;
  /** More settings in the format of the server's command line; "" for none. */
  readonly options: string;
  readonly applicationName: string;
  /** `channel_binding=require`: logins without channel binding are refused. */
  readonly isBoundToTls: boolean;
  /** `gssencmode=require`, which the driver can't provide. */
  readonly needsGss: boolean;
}

/** The database of a stored address that names none. */
export const STORED_DATABASE = 'postgres';
const CHANNEL_BINDINGS = ['disable', 'prefer', 'require'];
const SSLMODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'];
/** Address parameters that name certificate files. They are rejected, because any node can become the leader. */
const FILES = ['sslrootcert', 'sslcert', 'sslkey', 'sslpassword', 'passfile', 'service'];
/**
 * Address parameters of libpq and pgx that are accepted and ignored. The vault has its own limits, and always looks for
 * a server that accepts writes.
 */
export const IGNORED: ReadonlySet<string> = new Set(
  `client_encoding connect_timeout default_query_exec_mode description_cache_capacity fallback_application_name gssdelegation
  gssencmode gsslib keepalives keepalives_count keepalives_idle keepalives_interval krbspn krbsrvname load_balance_hosts
  pool_health_check_period pool_max_conn_idle_time pool_max_conn_lifetime pool_max_conn_lifetime_jitter pool_max_conns
  pool_min_conns pool_min_idle_conns sslcompression sslnegotiation sslsni statement_cache_capacity target_session_attrs
  tcp_user_timeout`.split(/\s+/),
);

type Address = Pick<Details, 'connectionUrl' | 'disableEscaping'>;

/** Reads a stored address. @throws StrongroomError without the address, which may contain a password. */
export function readAddress(details: Address): PostgresAddress {
  const settings = storedSettings(details);
  const {
    host: _host,
    port: _port,
    user: _user,
    password: _password,
    dbname: database = '',
    sslmode,
    options = '',
    application_name: applicationName = 'strongroom',
    channel_binding: channelBinding = 'prefer',
    ...rest
  } = settings;
  const file = Object.keys(rest).find((name) => FILES.includes(name));
  if (file !== undefined)
    throw invalidRequest(
      `connection_url refers to a file in ${file}: put the PEM contents into tls_ca, tls_certificate and private_key instead`,
    );
  if (sslmode !== undefined && !SSLMODES.includes(sslmode))
    throw invalidRequest(`sslmode must be one of ${SSLMODES.join(', ')}`);
  if (!CHANNEL_BINDINGS.includes(channelBinding))
    throw invalidRequest(`channel_binding must be one of ${CHANNEL_BINDINGS.join(', ')}`);
  const hosts = postgresServers(settings);
  if (!hosts.every(({ port }) => isPort(port)))
    throw invalidRequest('connection_url has a port that is not a number from 1 to 65535');
  // Without verified TLS, an impostor could relay the login, even SCRAM, and then own the session.
  const isTlsImplied = sslmode === undefined && !areLocal(hosts);
  return {
    hosts,
    database,
    sslmode: sslmode ?? (isTlsImplied ? 'verify-full' : 'prefer'),
    isTlsImplied,
    session: Object.fromEntries(Object.entries(rest).filter(([name]) => !IGNORED.has(name))),
    options,
    applicationName,
    isBoundToTls: channelBinding === 'require',
    needsGss: rest['gssencmode'] === 'require',
  };
}

/** @throws StrongroomError `request.invalid` */
export function partsOf(text: string): ConnectionString {
  if (text.trim() === '') throw invalidRequest('connection_url is missing');
  const parts = readPostgres(text);
  if (parts === undefined)
    throw invalidRequest(
      'connection_url must look like "postgresql://{{username}}:{{password}}@db.example:5432/app"',
    );
  if (splitHosts(parts.hosts) === undefined)
    throw invalidRequest('connection_url has an invalid host');
  if (parts.parameters.some(({ head }) => head !== '' && !head.includes('=')))
    throw invalidRequest('connection_url has a setting without a value');
  return parts;
}

/** What a stored address means, in every release. `written-address.ts` explains why that can differ from a new one. */
export function storedSettings({ connectionUrl, disableEscaping }: Address): PostgresSettings {
  const parts = partsOf(connectionUrl);
  const decoded = (written: string) => {
    if (parts.syntax === 'keywords') return unquoted(written).replace(/\\(.)/gs, '$1');
    return disableEscaping ? written : percentDecoded(written);
  };
  const named = parts.parameters.filter(({ head }) => head !== '');
  const { dbname, ...location } = settingsBeforeQuery(parts);
  return {
    dbname: STORED_DATABASE,
    ...Object.fromEntries(named.map(({ name, value }) => [name, decoded(value)])),
    ...location,
    ...(parts.username !== undefined && { user: decoded(parts.username) }),
    ...(dbname !== undefined && { dbname: decoded(dbname) }),
  };
}
