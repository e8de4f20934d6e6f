import { areLocal } from './local-hosts.ts';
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

const KINDS: Readonly<Record<string, (url: URL, others: string) => Read>> = {
  'postgresql:': postgres,
  'postgres:': postgres,
  'mysql:': mysql,
  'mariadb:': mysql,
  'redis:': redis,
  'rediss:': redis,
  'valkey:': redis,
  'mongodb:': mongodb,
  'mongodb+srv:': mongodb,
};

/** Reads an address such as "postgresql://admin@db.example.com/shop". */
export function parseDatabaseAddress(text: string): DatabaseAddress | UnusableAddress {
  // A URL has one host, but the address of a MongoDB replica set lists several.
  const [, first = text, others = '', rest = ''] =
    /^(mongodb:\/\/[^/?#]*@[^/?#@,]+)(,[^/?#@]+)([/?].*)?$/.exec(text) ?? [];
  const url = URL.canParse(first + rest) ? new URL(first + rest) : undefined;
  const kind = url === undefined ? undefined : KINDS[url.protocol];
  if (url === undefined || kind === undefined || url.hostname === '')
    return {
      problem:
        'use postgresql://ACCOUNT@HOST/DATABASE; mysql://, redis:// and mongodb:// are supported too',
    };
  if (url.password !== '')
    return { problem: 'it contains a password, which others could see: remove it' };
  if (url.username === '')
    return { problem: 'it has no user name: use postgresql://ACCOUNT@HOST/DATABASE' };
  const read = kind(url, others);
  return 'problem' in read ? read : { username: decodeURIComponent(url.username), ...read };
}

function postgres(url: URL): Read {
  if (!url.searchParams.has('sslmode'))
    url.searchParams.set('sslmode', areLocal([url.hostname]) ? 'prefer' : 'verify-full');
  return {
    settings: {
      pluginName: 'postgresql-database-plugin',
      connectionUrl: `postgresql://{{username}}:{{password}}@${url.host}${url.pathname}${url.search}`,
    },
    roles: postgresRoles(),
  };
}

function mysql(url: URL): Read {
  const database = decodeURIComponent(url.pathname.slice(1));
  if (database === '')
    return {
      problem:
        "it has no database, and permissions on all databases would include the server's accounts: use mysql://ACCOUNT@HOST/DATABASE",
    };
  if (!url.searchParams.has('tls') && !areLocal([url.hostname]))
    url.searchParams.set('tls', 'true');
  return {
    settings: {
      pluginName: 'mysql-database-plugin',
      connectionUrl: `{{username}}:{{password}}@tcp(${url.hostname}:${url.port || 3306})/${url.search}`,
    },
    roles: mysqlRoles(database),
  };
}

function redis(url: URL): Read {
  const [, database] = /^(?:\/(\d{1,5})?)?$/.exec(url.pathname) ?? [url.pathname, 'none'];
  if (database === 'none')
    return { problem: 'Redis databases are numbers: use redis://ACCOUNT@HOST/0' };
  const isPlain = url.protocol !== 'rediss:' && url.searchParams.get('tls') === 'false';
  return {
    settings: {
      pluginName: 'redis-database-plugin',
      host: url.hostname,
      port: Number(url.port || 6379),
      tls: url.protocol === 'rediss:' || !(isPlain || areLocal([url.hostname])),
      insecureTls: isPlain,
    },
    roles: redisRoles(Number(database ?? 0)),
  };
}

/** @param others the hosts after the first, each with a comma before it. */
function mongodb(url: URL, others: string): Read {
  const database = decodeURIComponent(url.pathname.slice(1));
  if (['', 'admin', 'config', 'local'].includes(database))
    return {
      problem:
        "it must name the application's database, not one of the server's own: use mongodb://ACCOUNT@HOST/DATABASE",
    };
  const hosts = url.host + others;
  const isNear = areLocal(hosts.split(',').map((one) => one.replace(/:\d+$/, '')));
  const has = (pattern: RegExp) => [...url.searchParams.keys()].some((name) => pattern.test(name));
  if (!isNear && !has(/^(?:tls|ssl)$/i)) url.searchParams.set('tls', 'true');
  if (!has(/^authSource$/i)) url.searchParams.set('authSource', 'admin');
  return {
    settings: {
      pluginName: 'mongodb-database-plugin',
      connectionUrl: `${url.protocol}//{{username}}:{{password}}@${hosts}${url.pathname}${url.search}`,
    },
    roles: mongoRoles(database),
  };
}
