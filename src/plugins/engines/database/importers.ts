import { type Importer, leaseImporter } from '../../../vault/index.ts';
import { nextRotationMs, planOf } from '../../account-rotation/index.ts';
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

/** The current password of a static role, by the role's name. Its schedule goes on from the last rotation. */
const password: Importer<{ readonly password: string; readonly rotatedAtMs: number }> = {
  // Writing the role plans its next rotation, and the role may have been deleted and written again.
  isAlwaysStored: true,
  async put(c, name, { password: current, rotatedAtMs }) {
    const role = staticRoles.require(c, name);
    const dueAtMs = await nextRotationMs(planOf(role), rotatedAtMs || c.nowMs, c.nowMs);
    const account = { login: { username: role.username, password: current }, rotatedAtMs, dueAtMs };
    staticRoles.writeAccount(c, name, account, dueAtMs);
  },
  // The password is deleted with its role.
  remove() {},
};

/** What the engine takes from another vault's snapshot, apart from ordinary writes. */
export function databaseImporters(databases: Databases) {
  const { forgotten } = loginLease(databases);
  const lease = leaseImporter<OldLogin>({
    kind: 'login',
    forgotten,
    dataOf(c, { connection, username, revocationStatements, renewStatements }, id): LoginLease {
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
  });
  return { password, lease };
}
