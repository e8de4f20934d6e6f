import { invalidRequest, SystemRandom } from '../../../lib/index.ts';
import {
  type Operation,
  type ProcedureContext,
  type RegisteredAccount,
  type StorageTransaction,
  type SweptServer,
  sweepOperation,
} from '../../../vault/index.ts';
import { formOfNames } from '../../account-rotation/index.ts';
import { type Connection, connections, requireConnection } from './connections.ts';
import type { Database } from './database-kind.ts';
import { type Databases, noRoot } from './databases.ts';
import { loginLeases } from './login-lease.ts';
import { kinds, roots } from './records.ts';

/** Finds logins without a lease, for example after a restore of an old snapshot, and leases without a login. */
export function sweepLogins(databases: Databases): Operation {
  return sweepOperation('database', async (c, name) => {
    const { mount } = c;
    const { result: request } = await c.transact(async (storage) => {
      const at = { storage, mount };
      if (name !== '') return [{ name, connection: requireConnection(at, name) }];
      const all: { readonly name: string; readonly connection: Connection }[] = [];
      for await (const [one, connection] of connections.all(at))
        all.push({ name: one, connection });
      return all;
    });
    return request.map((one) => swept(databases, c, one));
  });
}

function swept(
  databases: Databases,
  c: ProcedureContext,
  { name, connection }: { readonly name: string; readonly connection: Connection },
): SweptServer {
  const { mount } = c;
  const kind = databases.kindOf(connection.plugin);
  const use = async <T>(work: (database: Database) => Promise<T>) => {
    const { result: root } = await c.transact((storage) =>
      roots.read({ storage, mount }, connection.id),
    );
    if (root === undefined) throw noRoot(name);
    return await databases.use({ mount, name }, connection, root, work);
  };
  return {
    name,
    async accounts(signal) {
      if (connection.details.external !== undefined)
        throw invalidRequest(`Cannot compare the logins: ${connection.plugin} cannot list them`);
      const { template, lengthMax } = kind.usernames;
      const { usernameTemplate } = connection.details;
      const { start, lengthMin } = formOfNames(
        usernameTemplate || template,
        new SystemRandom(),
        lengthMax,
      );
      const { result: others } = await c.transact((storage) => ownedOtherwise(storage, c));
      const found = await use((database) => database.loginsWith(start, signal));
      return found.filter((one) => one.length >= lengthMin && !others.has(one));
    },
    registered: (storage) => leasedAccountsOf(storage, c, connection.id),
    remove: (username, signal) => use((database) => database.dropLogin(username, [], signal)),
  };
}

/** Lists the accounts that need no lease: the vault's own logins, and the accounts of static roles. */
async function ownedOtherwise(
  storage: StorageTransaction,
  { mount }: ProcedureContext,
): Promise<ReadonlySet<string>> {
  const found = new Set<string>();
  for await (const [{ login }] of roots.walk({ storage, mount })) found.add(login.username);
  for await (const { path } of storage.walk(mount.area(kinds.accountOwner), []))
    found.add(path.at(-1) ?? '');
  return found;
}

async function leasedAccountsOf(
  storage: StorageTransaction,
  { mount }: ProcedureContext,
  connectionId: string,
): Promise<readonly RegisteredAccount[]> {
  const booked: RegisteredAccount[] = [];
  for await (const [{ lease }, [connection, account = '']] of loginLeases.walk({ storage, mount }))
    booked.push({ account, lease, isHere: connection === connectionId });
  return booked;
}
