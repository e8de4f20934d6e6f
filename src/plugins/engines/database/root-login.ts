import { invalidRequest, type Random } from '../../../lib/index.ts';
import type { StorageView } from '../../../vault/index.ts';
import {
  type MountAccess,
  type PasswordRotator,
  type RootLogin,
  type RotatingAccount,
  rootRotation,
} from '../../account-rotation/index.ts';
import { mountField } from '../common-fields.ts';
import { type Connection, connections, requireConnection } from './connections.ts';
import type { Databases } from './databases.ts';
import { rootUse } from './in-restore.ts';
import { connectionField } from './names.ts';
import { passwordServer } from './password-server.ts';
import { DEFAULT_PASSWORD_POLICY } from './passwords.ts';
import { roots } from './records.ts';
import { sharingConnections } from './shared-logins.ts';

/** Rotates the vault's own login of each database connection. */
export function databaseRootRotation(
  databases: Databases,
  rotator: PasswordRotator,
  random: Random,
) {
  async function rootLogin(
    { storage, mount, namespace }: MountAccess & { readonly storage: StorageView },
    name: string,
    connection: Connection,
    root: RotatingAccount,
  ): Promise<RootLogin> {
    const sharing = await sharingConnections(databases, storage, namespace, connection, root.login);
    const statements = connection.rootRotationStatements;
    return {
      key: connection.id,
      server: passwordServer(databases, { mount, name }, { connection, root }, statements),
      plan: connection.rotation,
      passwordPolicy: connection.passwordPolicy,
      defaultPolicy: DEFAULT_PASSWORD_POLICY,
      sharing,
      disconnect: () => databases.drop(mount, connection),
    };
  }

  return rootRotation({
    use: rootUse(databases),
    engine: 'database',
    summary:
      "Rotates the vault's own (root) password for a database, so that only the vault knows it",
    pathTemplate: '{mount}/rotate-root/{name}',
    request: { mount: mountField, name: connectionField },
    roots,
    rotator,
    random,
    requested(at, name) {
      const connection = requireConnection(at, name);
      const root = roots.read(at, connection.id);
      if (root === undefined || root.login.username === '')
        throw invalidRequest('unable to rotate root credentials: no username in configuration');
      if (root.login.password === '')
        throw invalidRequest('unable to rotate root credentials: no password in configuration');
      return rootLogin(at, name, connection, root);
    },
    async due(at, id) {
      const root = roots.read(at, id);
      if (root === undefined) return undefined;
      for await (const [name, connection] of connections.all(at))
        if (connection.id === id) return await rootLogin(at, name, connection, root);
      // The connection was deleted. Its login is only stored to revoke the remaining leases.
      roots.write(at, [id], { ...root, dueAtMs: 0 });
      return undefined;
    },
  });
}
