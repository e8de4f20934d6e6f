import { keywordValue } from '../../../src/formats/connection-strings/index.ts';
import type { ResponseFields } from '../components/messages.ts';

export type DatabaseAddress = Omit<ResponseFields<'database.getAddress'>, 'revision'>;

/**
 * The words of a command that connects to a database. Each client asks for the password, because other users of the
 * machine can see arguments. Undefined for an unknown kind of database.
 */
export function connectCommand(
  { kind, servers, database, tls }: DatabaseAddress,
  username: string,
): readonly string[] | undefined {
  const endpoints = servers.map((server) => {
    const [, host = server, port] = /^(.*):(\d+)$/s.exec(server) ?? [];
    return { host, port };
  });
  const [first] = endpoints;
  if (first === undefined) return undefined;
  const { host, port = '' } = first;
  switch (kind) {
    case 'postgresql': {
      const settings = {
        host: endpoints.map((one) => one.host).join(','),
        port: endpoints.map((one) => one.port).join(','),
        dbname: database,
        user: username,
        sslmode: tls,
      };
      const pairs = Object.entries(settings).map(
        ([name, value]) => `${name}=${keywordValue(value)}`,
      );
      return ['psql', pairs.join(' ')];
    }
    case 'mysql':
      return [
        'mysql',
        ...(port === ''
          ? [`--socket=${host}`]
          : ['--protocol=tcp', `--host=${host}`, `--port=${port}`]),
        `--user=${username}`,
        '--password',
        ...(database === '' ? [] : [`--database=${database}`]),
        ...(MYSQL_TLS[tls] ?? []),
      ];
    case 'redis':
      return ['redis-cli', '-h', host, '-p', port, '--user', username, '--askpass'].concat(
        REDIS_TLS[tls] ?? [],
      );
    default:
      return undefined;
  }
}

/** The clients of MySQL and MariaDB have different options. With "loose", each only warns about the other's. */
const MYSQL_TLS: Readonly<Record<string, readonly string[]>> = {
  require: ['--loose-ssl-mode=REQUIRED', '--loose-ssl'],
  'verify-full': ['--loose-ssl-mode=VERIFY_IDENTITY', '--loose-ssl-verify-server-cert'],
};
const REDIS_TLS: Readonly<Record<string, readonly string[]>> = {
  require: ['--tls', '--insecure'],
  'verify-full': ['--tls'],
};
