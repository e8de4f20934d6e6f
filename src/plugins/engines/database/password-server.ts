import type { MountRef } from '../../../vault/index.ts';
import type { PasswordServer, RotatingAccount } from '../../account-rotation/index.ts';
import type { Connection } from './connections.ts';
import type { Database } from './database-kind.ts';
import type { Databases } from './databases.ts';
import { statementsFor } from './statement-fields.ts';

/** Lets `PasswordRotator` change passwords at a database. @param at the mount and the name of the connection. */
export function passwordServer(
  databases: Databases,
  at: { readonly mount: MountRef; readonly name: string },
  { connection, root }: { readonly connection: Connection; readonly root: RotatingAccount },
  customStatements: readonly string[],
): PasswordServer {
  const kind = databases.kindOf(connection.plugin);
  const statements = statementsFor(connection, customStatements);
  const use = <T>(work: (database: Database) => Promise<T>) =>
    databases.use(at, connection, root, work);
  const server: PasswordServer = {
    setPassword: (login, signal, former) =>
      use((database) => database.setPassword(login, signal, { statements, former })),
    tryLogin: (login, signal) => use((database) => database.tryLogin(login, signal)),
  };
  // There is no grace period with custom statements, because it is unknown whether they leave the previous password
  // valid.
  if (kind.keepsFormer !== true || statements.length > 0) return server;
  return {
    ...server,
    dropPassword: (previous, current, signal) =>
      use(async (database) => await database.dropPassword?.(previous, current, signal)),
  };
}
