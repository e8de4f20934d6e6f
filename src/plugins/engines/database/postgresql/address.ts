import { areLocal } from '../../../../formats/database-setup/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import type { Login } from '../../../account-rotation/index.ts';
import { decodeUrlPart, isLiteral, MASK } from '../addresses.ts';

/** The parsed `connection_url`. */
export interface PostgresAddress {
  /** The servers, in the order in which they are tried. */
  readonly hosts: readonly { readonly host: string; readonly port: number }[];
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
  /** The login, if the address contains one instead of "{{username}}" and "{{password}}". */
  readonly login: Partial<Login>;
}

const PORT = 5432;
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

/** Parses a PostgreSQL address. @throws StrongroomError without the address, which may contain a password. */
export function readAddress(text: string, isEscaped = true): PostgresAddress {
  if (text.trim() === '') throw invalidRequest('connection_url is missing');
  const parsed = /^postgres(?:ql)?:\/\//.test(text.trim())
    ? fromUri(text.trim(), isEscaped)
    : fromKeywords(text);
  const {
    host = 'localhost',
    port = '',
    dbname,
    user = '',
    password = '',
    sslmode,
    options = '',
    application_name: applicationName = 'strongroom',
    channel_binding: channelBinding = 'prefer',
    ...rest
  } = parsed;
  const file = Object.keys(rest).find((name) => FILES.includes(name));
  if (file !== undefined)
    throw invalidRequest(
      `connection_url refers to a file in ${file}: put the PEM contents into tls_ca, tls_certificate and private_key instead`,
    );
  if (sslmode !== undefined && !SSLMODES.includes(sslmode))
    throw invalidRequest(`sslmode must be one of ${SSLMODES.join(', ')}`);
  if (!CHANNEL_BINDINGS.includes(channelBinding))
    throw invalidRequest(`channel_binding must be one of ${CHANNEL_BINDINGS.join(', ')}`);
  const ports = port.split(',');
  const hosts = host.split(',').map((item, at) => {
    const number = Number(ports[at] || ports[0] || PORT);
    if (!Number.isInteger(number) || number < 1 || number > 65_535)
      throw invalidRequest('connection_url has a port that is not a number from 1 to 65535');
    return { host: item || 'localhost', port: number };
  });
  // Without verified TLS, an impostor could relay the login, even SCRAM, and then own the session.
  const isTlsImplied = sslmode === undefined && !areLocal(hosts.map((one) => one.host));
  return {
    hosts,
    database: dbname ?? 'postgres',
    sslmode: sslmode ?? (isTlsImplied ? 'verify-full' : 'prefer'),
    isTlsImplied,
    session: Object.fromEntries(Object.entries(rest).filter(([name]) => !IGNORED.has(name))),
    options,
    applicationName,
    isBoundToTls: channelBinding === 'require',
    login: {
      ...(isLiteral(user, 'username') ? { username: user } : {}),
      ...(isLiteral(password, 'password') ? { password } : {}),
    },
  };
}

/** The address without its password. */
export function withoutPassword(text: string): string {
  const hidden = (all: string, before: string, password: string) =>
    isLiteral(password, 'password') ? before + MASK : all;
  const [, scheme = '', userinfo, rest = ''] = URI.exec(text.trim()) ?? [];
  if (scheme === '')
    return text.replace(
      /(\bpassword\s*=\s*)('(?:[^'\\]|\\.)*'|(?:\\.|\S)*)/gs,
      (all, before: string, value: string) => hidden(all, before, value.replace(/^'|'$/g, '')),
    );
  const login = userinfo?.replace(/^([^:]*:)(.*)$/s, hidden);
  const location = rest.replace(/([?&]password=)([^&]*)/g, hidden);
  return `${scheme}${login === undefined ? '' : `${login}@`}${location}`;
}

/** Splits a PostgreSQL URI. The login ends at the last "@", because the password may contain others. */
const URI = /^(postgres(?:ql)?:\/\/)(?:(.*)@)?([^/?@]*(?:\/[^?]*)?(?:\?.*)?)$/s;

type Settings = Readonly<Record<string, string>>;

function fromUri(text: string, isEscaped: boolean): Settings {
  const [, , userinfo, location = ''] = URI.exec(text) ?? [];
  const [, hosts = '', database = '', query = ''] =
    /^([^/?]*)(?:\/([^?]*))?(?:\?(.*))?$/s.exec(location) ?? [];
  const decoded = (part: string) => (isEscaped ? decodeUrlPart(part) : part);
  const settings: Record<string, string> = {};
  for (const pair of query.split('&').filter((parameter) => parameter !== '')) {
    const at = pair.indexOf('=');
    if (at < 0) throw invalidRequest('connection_url has a setting without a value');
    settings[pair.slice(0, at)] = decoded(pair.slice(at + 1));
  }
  if (hosts !== '') {
    const endpoints = hosts.split(',').map((item) => /^(\[[^\]]*\]|[^:]*)(?::(\d*))?$/.exec(item));
    if (endpoints.some((endpoint) => endpoint === null))
      throw invalidRequest('connection_url has an invalid host');
    settings['host'] = endpoints
      .map((endpoint) => (endpoint?.[1] ?? '').replace(/^\[|\]$/g, ''))
      .join(',');
    settings['port'] = endpoints.map((endpoint) => endpoint?.[2] ?? '').join(',');
  }
  if (database !== '') settings['dbname'] = decoded(database);
  if (userinfo !== undefined) {
    const at = userinfo.indexOf(':');
    settings['user'] = decoded(at < 0 ? userinfo : userinfo.slice(0, at));
    if (at >= 0) settings['password'] = decoded(userinfo.slice(at + 1));
  }
  return settings;
}

function fromKeywords(text: string): Settings {
  const settings: Record<string, string> = {};
  const pairs = /\s*(\w+)\s*=\s*(?:'((?:[^'\\]|\\.)*)'|((?:[^\s'\\]|\\.)*))(?=\s|$)/sy;
  while (pairs.lastIndex < text.trimEnd().length) {
    const [, name, quoted, plain = ''] = pairs.exec(text) ?? [];
    if (name === undefined)
      throw invalidRequest(
        'connection_url must look like "postgresql://{{username}}:{{password}}@db.example:5432/app"',
      );
    settings[name] = (quoted ?? plain).replace(/\\(.)/gs, '$1');
  }
  return settings;
}
