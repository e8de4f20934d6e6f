import { hasCode, hex, StrongroomError, sha256, utf8Bytes } from '../../../lib/index.ts';
import { type LeaseContext, MountRecords } from '../../../vault/index.ts';
import { isRefusal } from '../../account-rotation/index.ts';
import { type TypedLeaseKind } from '../typed-lease-kind.ts';
import {
  type Connection,
  connectionOfLogin,
  connections,
  forgetRetired,
  isAllowed,
} from './connections.ts';
import { type Database, UNREACHABLE_SERVERS } from './database-kind.ts';
import { type Databases, noRoot } from './databases.ts';
import { kinds, roots } from './records.ts';
import { roles } from './roles.ts';
import { statementsOf } from './stored-statements.ts';

/** A login outlives its lease by this time, so that it never ends before its user expects it. */
export const GRACE_MS = 5_000;

/** The data that a lease stores about its login. */
export interface LoginLease {
  readonly connection: string;
  readonly connectionId: string;
  readonly username: string;
  readonly revocationId: string;
  readonly renewalId: string;
  /** The result of `Database.locationOf`. Older and imported leases lack it. */
  readonly location?: string;
}

/** The lease id of each database login, by connection and user name. */
export const loginLeases = new MountRecords<{ readonly lease: string }>(kinds.login);

type Work = (database: Database, statements: readonly string[]) => Promise<void>;

/** The lease of a database login. Renewing or revoking it renews or removes the login. */
export function loginLease(databases: Databases): TypedLeaseKind<LoginLease> {
  return {
    server: (data) => data.connectionId,
    needs: [kinds.connection, kinds.root, kinds.login, kinds.retired, kinds.statements],
    currentLimits(c, [, ...name]) {
      const role = roles.read(c, name.join('/'));
      if (role === undefined) return undefined;
      const connection = connections.read(c, role.dbName);
      if (connection && !isAllowed(connection.allowedRoles, name.join('/'))) return undefined;
      return { ttlMs: role.defaultTtlMs, maxTtlMs: role.maxTtlMs };
    },
    async revoke(c, { data: lease }) {
      const drop: Work = async (database, statements) => {
        try {
          await database.dropLogin(lease.username, statements, limit(), lease.location);
        } catch (error) {
          if (isRefusal(error) && unreachableServersIn(error) === undefined)
            await requireAdmission(database);
          throw error;
        }
      };
      try {
        const failure = await useWhereItIs(databases, c, lease, lease.revocationId, drop);
        if (failure !== undefined) throw failure;
      } catch (error) {
        const unreachable = unreachableServersIn(error);
        if (unreachable === undefined) throw error;
        // The error names the unreachable server of the cluster, so that only leases that need this server wait for it.
        const server = `${lease.connectionId} ${hex(sha256(utf8Bytes(unreachable))).slice(0, 16)}`;
        const { message } = error as Error;
        throw new StrongroomError('account.server-unreachable', message, { details: { server } });
      }
    },
    async renew(c, { data: lease, endsAtMs, deferralMsMax = 0 }) {
      const login = { username: lease.username, expiresAtMs: endsAtMs + deferralMsMax + GRACE_MS };
      await useWhereItIs(databases, c, lease, lease.renewalId, (database, statements) =>
        database.renewLogin(login, statements, limit()),
      );
    },
    async forgotten(storage, mount, { data }) {
      const { connectionId, username } = data;
      loginLeases.delete({ storage, mount }, connectionId, username);
      await forgetRetired({ storage, mount }, connectionId);
    },
  };
}

/**
 * Runs `work` with the database that has the login. After a move of the connection, this is the previous server. The
 * present one is included if it has the login, too, because it may be the same server at a new address, or a copy.
 * @param statementsId of the role's statements for this step.
 * @returns the error of the present server, if the previous one succeeded.
 */
async function useWhereItIs(
  databases: Databases,
  { mount, transact }: LeaseContext,
  { connection: name, connectionId, username }: LoginLease,
  statementsId: string,
  work: Work,
): Promise<StrongroomError | undefined> {
  const { own, now, statements } = await transact((storage) => {
    const at = { storage, mount };
    const withRoot = (connection: Connection | undefined) => {
      const root = connection && roots.read(at, connection.id);
      return root && { connection, root };
    };
    const made = connectionOfLogin(at, name, connectionId);
    return {
      own: withRoot(made),
      now: withRoot(connections.read(at, name)),
      statements: made === undefined ? [] : statementsOf(at, statementsId, made),
    };
  });
  if (own === undefined) throw noRoot(name);
  const isAt = ({ connection, root }: typeof own) =>
    databases.use({ mount, name }, connection, root, async (database) => {
      if (!(await isThere(database, username))) return false;
      await work(database, statements);
      return true;
    });
  const isMoved =
    now?.connection.plugin === own.connection.plugin && now.connection.id !== connectionId;
  let isDone = false;
  let failure: StrongroomError | undefined;
  try {
    isDone = isMoved && (await isAt(now));
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    failure = error;
  }
  try {
    await databases.use({ mount, name }, own.connection, own.root, (database) =>
      work(database, statements),
    );
  } catch (error) {
    if (!isDone || !hasCode(error, 'account.server-unreachable')) throw error;
  }
  if (!hasCode(failure, 'account.server-unreachable')) return failure;
  // The error names the current server, so that leases that only need the previous server don't wait for it.
  const server = now?.connection.id ?? connectionId;
  return new StrongroomError(failure.code, failure.message, { details: { server } });
}

export async function isThere(database: Database, username: string): Promise<boolean> {
  try {
    return (await database.loginsWith(username, limit())).includes(username);
  } catch (error) {
    // If the vault's account may not list logins, the operation is tried without that check.
    if (!isRefusal(error)) throw error;
    return false;
  }
}

/** Returns the servers of a cluster that an error names as unreachable while the others succeeded. */
function unreachableServersIn(error: unknown): string | undefined {
  const unreachable =
    error instanceof StrongroomError ? error.details[UNREACHABLE_SERVERS] : undefined;
  return typeof unreachable === 'string' ? unreachable : undefined;
}

/**
 * Reports the database as unreachable if the database rejects the vault's own login. It would refuse every request, so
 * the lease has to wait for it.
 * @throws StrongroomError `account.server-unreachable`
 */
async function requireAdmission(database: Database): Promise<void> {
  try {
    await database.check(limit());
  } catch (error) {
    if (!(error instanceof StrongroomError) || !isRefusal(error)) throw error;
    throw new StrongroomError('account.server-unreachable', error.message);
  }
}

/** The timeout for creating or removing one login. A slower database counts as unreachable. */
const TIMEOUT_MS = 20_000;

function limit(): AbortSignal {
  return AbortSignal.timeout(TIMEOUT_MS);
}
