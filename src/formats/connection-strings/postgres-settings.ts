import {
  type ConnectionString,
  PLACEHOLDERS,
  parameter,
  valueIn,
  write,
} from './connection-string.ts';
import { endpointOf, type Server, splitHosts } from './servers.ts';

/** By libpq's names, such as "host" and "dbname". */
export type PostgresSettings = Readonly<Record<string, string>>;

const PORT = 5432;
/** For these, an empty value is the same as none. */
const EMPTY_IS_UNSET = /^(?:dbname|channel_binding|ssl\w+|passfile|service)$/;

/** What an address means to libpq and Go's driver: a parameter wins over the same part of the URL. */
export function postgresSettings(parts: ConnectionString): PostgresSettings {
  const all = [...Object.entries(settingsBeforeQuery(parts)), ...postgresParameters(parts)].map(
    ([name, written]) => [name, valueIn(parts, written)] as const,
  );
  const named = Object.entries(Object.fromEntries(all));
  const { sslrootcert, ...settings } = Object.fromEntries(
    named.filter(([name, value]) => value !== '' || !EMPTY_IS_UNSET.test(name)),
  );
  // Anybody can get a certificate from a public CA, so it proves nothing without its name.
  if (sslrootcert === 'system') return { ...settings, sslmode: 'verify-full' };
  return sslrootcert === undefined ? settings : { ...settings, sslrootcert };
}

/** The parameters with their written values. As in Go's driver, "database" is "dbname", and "+" in a URL is a space. */
export function postgresParameters(
  parts: ConnectionString,
): readonly (readonly [string, string])[] {
  return parts.parameters
    .filter(({ head }) => head !== '')
    .map(({ name, value }) => [
      name === 'database' ? 'dbname' : name,
      parts.syntax === 'url' ? value.replaceAll('+', ' ') : value,
    ]);
}

/** The settings in the login, the hosts and the path of a URL, as they are written. */
export function settingsBeforeQuery(parts: ConnectionString): PostgresSettings {
  const { username, password, database } = parts;
  const hosts = parts.hosts === '' ? undefined : splitHosts(parts.hosts);
  return {
    ...(hosts && { host: hosts.map(({ host }) => host).join(',') }),
    ...(hosts && { port: hosts.map(({ port }) => port).join(',') }),
    ...(database && { dbname: database }),
    ...(username !== undefined && { user: username }),
    ...(password !== undefined && { password }),
  };
}

/** The servers, in the order in which they are tried. One without a port has that of the first. A port may be invalid. */
export function postgresServers({ host = '', port = '' }: PostgresSettings): readonly Server[] {
  const ports = port.split(',');
  return host.split(',').map((one, at) => ({
    host: one || 'localhost',
    port: Number(ports[at] || ports[0] || PORT),
  }));
}

/** Writes an address that names each setting once, and escapes whatever drivers could read differently. */
export function writePostgres(settings: PostgresSettings, asUrl: boolean): string {
  const servers = postgresServers(settings);
  const location = {
    host: servers.map(({ host }) => host).join(','),
    port: servers.map(({ port }) => port).join(','),
  };
  if (!asUrl) {
    const pairs = Object.entries({ ...settings, ...location });
    return pairs.map(([name, value]) => `${name}=${keywordValue(value)}`).join(' ');
  }
  const { host: _, port: __, user, password, dbname = '', ...others } = settings;
  const hasOnlyNames = servers.every(({ host }) => /^[\w.:-]+$/.test(host));
  const named = Object.entries(hasOnlyNames ? others : { ...location, ...others });
  return write({
    syntax: 'url',
    scheme: 'postgresql',
    username: user === undefined && password === undefined ? undefined : escaped(user ?? ''),
    password: password && escaped(password),
    hosts: hasOnlyNames ? servers.map(endpointOf).join(',') : '',
    database: escaped(dbname),
    parameters: named.map(([name, value]) => parameter(encodeURIComponent(name), escaped(value))),
  });
}

export function keywordValue(value: string): string {
  return /^[^\s'\\]+$/.test(value) ? value : `'${value.replace(/['\\]/g, '\\$&')}'`;
}

function escaped(value: string): string {
  const isPlaceholder = value === PLACEHOLDERS.username || value === PLACEHOLDERS.password;
  return isPlaceholder ? value : encodeURIComponent(value);
}
