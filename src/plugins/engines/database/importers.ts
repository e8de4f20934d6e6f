import { leaseImporter } from '../../../vault/index.ts';
import { passwordImporter } from '../../account-rotation/index.ts';
import { requireConnection } from './connections.ts';
import type { Databases } from './databases.ts';
import { type LoginLease, loginLease, loginLeases } from './login-lease.ts';
import { staticRoles } from './static-role-records.ts';
import { storeStatements } from './stored-statements.ts';

interface OldLogin {
  readonly connection: string;
  readonly username: string;
  readonly revocationStatements: readonly string[];
  readonly renewStatements: readonly string[];
}

/** What the engine takes from another vault's snapshot, apart from ordinary writes. */
export function databaseImporters(databases: Databases) {
  const lease = leaseImporter(
    'login',
    loginLease(databases),
    (c, old: OldLogin, id): LoginLease => {
      const { connection, username, revocationStatements, renewStatements } = old;
      const connectionId = requireConnection(c, connection).id;
      loginLeases.write(c, [connectionId, username], { lease: id });
      return {
        connection,
        connectionId,
        username,
        revocationId: storeStatements(c, revocationStatements),
        renewalId: storeStatements(c, renewStatements),
      };
    },
  );
  return { password: passwordImporter(staticRoles), lease };
}
