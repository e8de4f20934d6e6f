import {
  areLocal,
  type ConnectionString,
  endpointOf,
  PLACEHOLDERS,
  parameter,
  percentDecoded,
  postgresServers,
  postgresSettings,
  readServers,
  readUrl,
  type Server,
  write,
} from '../connection-strings/index.ts';
import {
  mongoRoles,
  mysqlRoles,
  postgresRoles,
  type ReadyMadeRoles,
  redisRoles,
} from './ready-made-roles.ts';

/** A database, with the fields of its connection, as read from its address. */
export interface DatabaseAddress {
  readonly username: string;
  /** The settings of the connection that the address contains. */
  readonly settings: Readonly<Record<string, string | number | boolean>>;
  readonly roles: ReadyMadeRoles;
}

/** The reason why an address can't be used. It does not repeat the address, which may contain a password. */
export interface UnusableAddress {
  readonly problem: string;
}

type Read = Omit<DatabaseAddress, 'username'> | UnusableAddress;

type Kind = readonly [
  read: (url: ConnectionString, servers: readonly Server[]) => Read,
  port: number,
];

const KINDS = new Map<string, Kind>([
  ['postgresql', [postgres, 5432]],
  ['postgres', [postgres, 5432]],
  ['mysql', [mysql, 3306]],
  ['mariadb', [mysql, 3306]],
  ['redis', [redis, 6379]],
  ['rediss', [redis, 6379]],
  ['valkey', [redis, 6379]],
  ['mongodb', [mongodb, 27_017]],
  ['mongodb+srv', [mongodb, 27_017]],
]);

/** Reads an address such as "postgresql://admin@db.example.com/shop". */
export function parseDatabaseAddress(text: string): DatabaseAddress | UnusableAddress {
  const url = readUrl(text);
  const scheme = url?.scheme.toLowerCase() ?? '';
  const [kind, port = 0] = KINDS.get(scheme) ?? [];
  const servers = url && readServers(url.hosts, port);
  if (url === undefined || kind === undefined || !servers?.every(({ host }) => host !== ''))
    return {
      problem:
        'use postgresql://ACCOUNT@HOST/DATABASE; mysql://, redis:// and mongodb:// are supported too',
    };
  if (url.isAmbiguous) return { problem: 'it has an "@" behind its host: write it as %40' };
  if (url.password || has(url, /^password$/))
    return { problem: 'it contains a password, which others could see: remove it' };
  if (!url.username)
    return { problem: 'it has no user name: use postgresql://ACCOUNT@HOST/DATABASE' };
  const parameters = url.parameters.filter(({ value }) => value !== '');
  const read = kind({ ...url, ...PLACEHOLDERS, scheme, parameters }, servers);
  return 'problem' in read ? read : { username: percentDecoded(url.username), ...read };
}

function postgres(url: ConnectionString): Read {
  const sslmode = areLocal(postgresServers(postgresSettings(url))) ? 'prefer' : 'verify-full';
  const complete = has(url, /^sslmode$/) ? url : adding(url, 'sslmode', sslmode);
  return {
    settings: {
      pluginName: 'postgresql-database-plugin',
      connectionUrl: write({ ...complete, scheme: 'postgresql' }),
    },
    roles: postgresRoles(),
  };
}

function mysql(url: ConnectionString, servers: readonly Server[]): Read {
  if (!url.database)
    return {
      problem:
        "it has no database, and permissions on all databases would include the server's accounts: use mysql://ACCOUNT@HOST/DATABASE",
    };
  const complete = has(url, /^tls$/) || areLocal(servers) ? url : adding(url, 'tls', 'true');
  const hosts = servers.map(endpointOf).join(',');
  return {
    settings: {
      pluginName: 'mysql-database-plugin',
      connectionUrl: write({ ...complete, syntax: 'dsn', scheme: 'tcp', hosts, database: '' }),
    },
    roles: mysqlRoles(percentDecoded(url.database)),
  };
}

function redis(url: ConnectionString, servers: readonly Server[]): Read {
  const { scheme, hosts, database = '', parameters } = url;
  if (!/^\d{0,5}$/.test(database))
    return { problem: 'Redis databases are numbers: use redis://ACCOUNT@HOST/0' };
  const isPlain =
    scheme !== 'rediss' && parameters.find(({ name }) => name === 'tls')?.value === 'false';
  const [only] = servers.length === 1 ? servers : [];
  return {
    settings: {
      pluginName: 'redis-database-plugin',
      host: only === undefined ? hosts : hosts.replace(/:\d+$/, ''),
      port: only?.port ?? 6379,
      tls: scheme === 'rediss' || !(isPlain || areLocal(servers)),
      insecureTls: isPlain,
    },
    roles: redisRoles(Number(database)),
  };
}

function mongodb(url: ConnectionString, servers: readonly Server[]): Read {
  const database = percentDecoded(url.database ?? '');
  if (['', 'admin', 'config', 'local'].includes(database))
    return {
      problem:
        "it must name the application's database, not one of the server's own: use mongodb://ACCOUNT@HOST/DATABASE",
    };
  const secure = areLocal(servers) || has(url, /^(?:tls|ssl)$/i) ? url : adding(url, 'tls', 'true');
  const complete = has(url, /^authSource$/i) ? secure : adding(secure, 'authSource', 'admin');
  return {
    settings: { pluginName: 'mongodb-database-plugin', connectionUrl: write(complete) },
    roles: mongoRoles(database),
  };
}

function has({ parameters }: ConnectionString, pattern: RegExp): boolean {
  return parameters.some(({ name }) => pattern.test(name));
}

function adding(url: ConnectionString, name: string, value: string): ConnectionString {
  return { ...url, parameters: [...url.parameters, parameter(name, value)] };
}
