import { type DatabaseAddress, parseDatabaseAddress } from '../../formats/database-setup/index.ts';
import { hasCode } from '../../lib/index.ts';
import type { CallOperation } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { checkName } from './check-name.ts';

interface ConnectionSettings {
  readonly mount: string;
  readonly name: string;
  /** The account's password. If undefined, that of another connection to this server with the same account is used. */
  readonly password: string | undefined;
  readonly server: DatabaseAddress;
  /** Whether others use the account, too, so that its password must not change. */
  readonly keepsPassword: boolean;
  /** Whether the name may be that of another database. */
  readonly replaces: boolean;
  readonly tlsCa: string | undefined;
  readonly ttlMs: number;
  readonly maxTtlMs: number;
}

/**
 * Creates an engine if there is none, a connection whose password only the vault knows, and one role each for reading
 * and writing. It can be repeated for the same database, and then updates all of them.
 */
export async function connectDatabase(
  call: CallOperation,
  {
    mount,
    name,
    password,
    server,
    keepsPassword,
    replaces,
    tlsCa,
    ttlMs,
    maxTtlMs,
  }: ConnectionSettings,
): Promise<{ readonly roles: readonly string[]; readonly warnings: readonly string[] }> {
  await mounted(call, mount);
  const unchecked = replaces ? [] : await checkName(call, { mount, name }, server);
  const roles = [`${name}-read`, `${name}-write`];
  const { warnings } = await call('database.putConnection', {
    mount,
    name,
    ...server.settings,
    username: server.username,
    ...(password === undefined ? {} : { password }),
    allowedRoles: { items: roles },
    ...(tlsCa === undefined ? {} : { tlsCa }),
  });
  const { read, write } = server.roles;
  for (const [at, statements] of [read, write].entries())
    await call('database.putRole', {
      mount,
      name: roles[at] ?? '',
      dbName: name,
      creationStatements: { items: statements },
      defaultTtlMs: ttlMs,
      maxTtlMs,
    });
  if (!keepsPassword) await call('database.rotateRoot', { mount, name });
  return { roles, warnings: [...warnings, ...unchecked] };
}

/** @throws StrongroomError `cli.usage` */
export function addressOf(text: string): DatabaseAddress {
  const server = parseDatabaseAddress(text);
  if ('problem' in server) throw usageError(`Invalid address: ${server.problem}`);
  return server;
}

async function mounted(call: CallOperation, path: string): Promise<void> {
  try {
    await call('namespace.mount', { path, type: 'database', description: 'Logins of databases' });
  } catch (error) {
    // The existing engine is used. If it is not one for databases, the next request fails.
    if (!hasCode(error, 'mount.in-use')) throw error;
  }
}
