import { invalidRequest, type Random, RecentCache } from '../../../lib/index.ts';
import {
  defineOperation,
  type IssuedLease,
  issueLease,
  leaseCreated,
  type MountRef,
  newPassword,
  type Operation,
  type ProcedureContext,
  plannedEndMs,
  type ReadsMount,
  type StorageTransaction,
} from '../../../vault/index.ts';
import {
  AccountNames,
  issueAccountOperation,
  type NamedFor,
  nameTaken,
} from '../../account-rotation/index.ts';
import { mountField, roleField } from '../common-fields.ts';
import { isAllowed, notAllowed, requireConnection } from './connections.ts';
import { type Databases, noRoot } from './databases.ts';
import { GRACE_MS, isThere, type LoginLease, loginLeases } from './login-lease.ts';
import { DEFAULT_PASSWORD_POLICY } from './passwords.ts';
import { roots } from './records.ts';
import { roles } from './roles.ts';
import { statementsFor } from './statement-fields.ts';

export function issueLogin(databases: Databases, random: Random): Operation {
  const usernames = new KnownTemplates(random);
  return defineOperation({
    name: 'database.login',
    ...issueAccountOperation,
    engine: 'database',
    request: { mount: mountField, name: roleField },
    run: {
      kind: 'procedure',
      async handle(c, { name }) {
        const { mount } = c;
        const { result: plan } = await c.transact((storage) =>
          planned(c, { storage, mount }, name),
        );
        const { role, connection, root, password } = plan;
        const displayName = withoutQuotes(c.caller.record.displayName);
        const grantOf = (username: string, location?: string) =>
          loginGrant(mount, name, plan, username, location);
        const statements = {
          creation: statementsFor(connection, role.creationStatements),
          rollback: statementsFor(connection, role.rollbackStatements),
        };
        // A database that is known to be unreachable fails here, before a lease is stored that would have to be
        // revoked.
        const at = { mount, name: role.dbName };
        return await databases.use(at, connection, root, async (database) => {
          const named = { displayName, roleName: name };
          if (database.makeNamedLogin !== undefined) {
            const expiresAtMs =
              plannedEndMs(c, grantOf('')) + c.leaseDeferralMsMax(mount) + GRACE_MS;
            const revocation = statementsFor(connection, role.revocationStatements);
            const login = { ...named, ...statements, password, expiresAtMs };
            return await database.makeNamedLogin(login, (username, drop) =>
              leaseCreated(c, grantOf(username), { username, password }, () => drop(revocation)),
            );
          }
          const { template, lengthMax } = databases.kindOf(connection.plugin).usernames;
          const { usernameTemplate } = connection.details;
          const username = usernames.make(usernameTemplate || template, lengthMax, named, c.nowMs);
          // Default names are unique. A name from a custom template may belong to an existing account, which the vault
          // must not remove with the lease.
          if (usernameTemplate !== '' && (await isThere(database, username)))
            throw nameTaken(username);
          const grant = grantOf(username, database.locationOf?.(statements.creation));
          return await issueLease(c, grant, async ({ endsAtMs, deferralMsMax = 0 }, signal) => {
            const login = { username, password, expiresAtMs: endsAtMs + deferralMsMax + GRACE_MS };
            await database.makeLogin(login, statements, signal);
            return { username, password };
          });
        });
      },
    },
  });
}

function loginGrant(
  mount: MountRef,
  name: string,
  { role, connection }: ReturnType<typeof planned>,
  username: string,
  location: string | undefined,
) {
  const data: LoginLease = {
    connection: role.dbName,
    connectionId: connection.id,
    username,
    revocationId: role.revocationId,
    renewalId: role.renewalId,
    ...(location === undefined ? {} : { location }),
  };
  return {
    kind: 'login',
    path: `creds/${name}`,
    data,
    ttlMs: role.defaultTtlMs,
    maxTtlMs: role.maxTtlMs,
    noted(storage: StorageTransaction, { id }: IssuedLease) {
      const at = { storage, mount };
      if (loginLeases.read(at, connection.id, username) !== undefined) throw nameTaken(username);
      loginLeases.write(at, [connection.id, username], { lease: id });
    },
  };
}

const TEMPLATES_MAX = 64;

/** Caches parsed templates of names, because each new login needs one. */
class KnownTemplates {
  readonly #random: Random;
  readonly #known = new RecentCache<string, AccountNames>({ sizeMax: TEMPLATES_MAX });
  #nowMs = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** @throws StrongroomError `request.invalid` */
  make(template: string, lengthMax: number, login: NamedFor, nowMs: number): string {
    this.#nowMs = nowMs;
    const id = `${lengthMax} ${template}`;
    let names = this.#known.get(id);
    if (names === undefined) {
      names = new AccountNames(template, this.#random, lengthMax, () => this.#nowMs);
      this.#known.set(id, names);
    }
    return names.make(login);
  }
}

/**
 * Removes quotes from a display name, which people choose themselves. A statement may have the name in nested quotes,
 * as in EXECUTE '.. "{{name}}" ..', where escaping it once is not enough.
 */
function withoutQuotes(displayName: string): string {
  return displayName.replace(/['"`\\$;]/g, '-');
}

/** @throws StrongroomError `request.invalid` */
function planned(
  c: ProcedureContext,
  at: ReadsMount & { readonly storage: Parameters<typeof newPassword>[0]['storage'] },
  name: string,
) {
  const role = roles.read(at, name);
  if (role === undefined) throw invalidRequest(`unknown role: ${name}`);
  const connection = requireConnection(at, role.dbName);
  if (!isAllowed(connection.allowedRoles, name)) throw notAllowed(name);
  const root = roots.read(at, connection.id);
  if (root === undefined) throw noRoot(role.dbName);
  const policy = role.credentialConfig['password_policy'] ?? connection.passwordPolicy;
  const password = newPassword({ ...c, storage: at.storage }, policy, DEFAULT_PASSWORD_POLICY);
  return { role, connection, root, password };
}
