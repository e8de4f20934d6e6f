import {
  postgresServers,
  postgresSettings,
  readDsn,
  readPostgres,
  readServers,
  readUrl,
} from '../../formats/connection-strings/index.ts';
import { type DatabaseAddress, databaseOfRole } from '../../formats/database-setup/index.ts';
import { hasCode, invalidRequest, StrongroomError } from '../../lib/index.ts';
import type { CallOperation } from '../../lib/wire/index.ts';

type Settings = Partial<DatabaseAddress['settings']>;

const DEFAULT_PORTS = { postgres: 5432, mysql: 3306, mongodb: 27_017, redis: 6379 };

/**
 * Rejects a name whose connection or roles are for another database, because the users of its roles would get logins for
 * the new one. The account and options such as TLS may change.
 *
 * @returns a warning if the caller may not read them. A right to write has always been enough to connect a database.
 * @throws StrongroomError `request.invalid`
 */
export async function checkName(
  call: CallOperation,
  { mount, name }: { readonly mount: string; readonly name: string },
  { settings, username, roles }: DatabaseAddress,
): Promise<readonly string[]> {
  const warnings = new Set<string>();
  const unlessUnknown = (error: unknown): undefined => {
    if (hasCode(error, 'auth.permission-denied', 'auth.approval-needed'))
      warnings.add(`Did not check whether "${name}" was in use: you may not read its settings`);
    else if (!(error instanceof StrongroomError && error.code.endsWith('.not-found'))) throw error;
  };
  const inUse = (what: string) =>
    invalidRequest(
      `Cannot connect "${name}": ${what} is for another database. Choose another name, or pass --replace if the database has moved`,
    );
  const stored = await call('database.getConnection', { mount, name }).catch(unlessUnknown);
  if (stored !== undefined) {
    const details = JSON.parse(stored.connectionDetails) as Settings;
    const present = locationOf({
      ...details,
      pluginName: stored.pluginName,
      connectionUrl: details['connection_url'],
    });
    const wanted = locationOf({ ...settings, username });
    // The members of a replica set may change.
    if (!wanted.some((one) => present.includes(one))) throw inUse('the connection of that name');
  }
  for (const kind of ['read', 'write'] as const) {
    const roleName = `${name}-${kind}`;
    const role = await call('database.getRole', { mount, name: roleName }).catch(unlessUnknown);
    if (role === undefined) continue;
    const wanted = databaseOfRole(roles[kind]);
    const present = (stored && databaseOfRole(role.creationStatements)) ?? wanted;
    if (role.dbName !== name || present !== wanted) throw inUse(`the role "${roleName}"`);
  }
  return [...warnings];
}

/** The database of a connection, as a text for each of its servers that does not depend on the spelling. */
function locationOf(settings: Settings): readonly string[] {
  const [kind = '', port = 0] =
    Object.entries(DEFAULT_PORTS).find(([one]) => `${settings['pluginName']}`.includes(one)) ?? [];
  const { servers = [], database } = addressIn(settings, kind, Number(settings['port'] ?? port));
  return servers.map((server) => {
    const host = ['127.0.0.1', '::1'].includes(server.host) ? 'localhost' : server.host;
    return `${kind} ${host.toLowerCase()} ${server.port} ${database}`;
  });
}

function addressIn(
  { connectionUrl = '', host = '', username }: Settings,
  kind: string,
  port: number,
) {
  const read = { postgres: readPostgres, mysql: readDsn }[kind] ?? readUrl;
  const parts = read(`${connectionUrl}`);
  if (parts !== undefined && kind === 'postgres') {
    const settings = postgresSettings(parts);
    return { servers: postgresServers(settings), database: settings['dbname'] ?? username };
  }
  // In MySQL and Redis, the roles name the database.
  const database = kind === 'mongodb' ? parts?.database : '';
  return { servers: readServers(parts?.hosts ?? `${host}`, port), database };
}
