import type { Document } from 'mongodb';
import { invalidRequest, StrongroomError } from '../../../../lib/index.ts';
import {
  isRefusal,
  type Login,
  type LoginResponse,
  requireGone,
} from '../../../account-rotation/index.ts';
import type {
  Database,
  DatabaseSettings,
  LoginStatements,
  NewLogin,
  PasswordChange,
} from '../database-kind.ts';
import { type MongoAddress, readAddress } from './address.ts';
import { readStatement, writeConcernOf } from './documents.ts';
import { CODES, codeOf, failureOf } from './failures.ts';
import { MongoServers } from './mongo-servers.ts';

interface User {
  readonly user: string;
  readonly db: string;
}

interface Privilege {
  readonly resource: { readonly db?: string; readonly anyResource?: boolean };
  readonly actions: readonly string[];
}

/**
 * MongoDB stores each user in one of its databases, and a revocation must not succeed by looking in the wrong one. So the
 * vault looks a user up in every database that it may manage. Without the privilege `viewUser`, it relies on the lease.
 */
export class MongoDatabase implements Database {
  readonly #settings: DatabaseSettings;
  readonly #address: MongoAddress;
  readonly #writeConcern: Document;
  readonly #servers: MongoServers;

  constructor(settings: DatabaseSettings) {
    this.#settings = settings;
    this.#address = readAddress(settings.details.connectionUrl);
    this.#writeConcern = writeConcernOf(settings.details.writeConcern, this.#address);
    this.#servers = new MongoServers(settings, this.#address, settings.login);
  }

  async check(signal: AbortSignal): Promise<readonly string[]> {
    await this.#visibleUsers(this.#at('Cannot log in'), { user: '' }, signal);
    return [];
  }

  locationOf(creation: readonly string[]): string {
    return readStatement('creation_statements', creation).db;
  }

  /** One command creates the user with all roles. If its outcome is unknown, the lease's revocation removes the user. */
  async makeLogin(
    { username, password }: NewLogin,
    { creation }: LoginStatements,
    signal: AbortSignal,
  ): Promise<void> {
    const { db, roles } = readStatement('creation_statements', creation);
    if (roles.length === 0) throw invalidRequest('roles array is required in creation statement');
    const command = { createUser: username, pwd: password, roles };
    await this.#write(this.#at('Cannot create the login'), db, command, signal);
  }

  /** MongoDB's users have no expiry date to extend. */
  async renewLogin(
    { username }: Pick<NewLogin, 'username'>,
    _: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    const what = this.#at('Cannot renew the login');
    if ((await this.#visibleUsers(what, { user: username }, signal))?.length === 0)
      throw new StrongroomError('account.refused', `${what}: it no longer exists`);
  }

  /** Drops a user. MongoDB then refuses the next command on each of their connections. */
  async dropLogin(
    username: string,
    statements: readonly string[],
    signal: AbortSignal,
    location?: string,
  ): Promise<void> {
    const what = this.#at('Cannot remove the login');
    const filter = { user: username };
    const named =
      statements.length > 0 ? [readStatement('revocation_statements', statements).db] : [];
    const users = await this.#visibleUsers(what, filter, signal);
    if (users === undefined) {
      if (location === undefined) await this.#dropUnseen(what, username, named, signal);
      else await this.#drop(what, username, [location], signal);
      return;
    }
    const places = [...users.map(({ db }) => db), ...named];
    // If the user is gone, a previous attempt may have reached too few servers. So the command is still sent, because it
    // waits for them.
    if (places.length === 0) places.push((await this.#managed(what, signal))[0] || 'admin');
    await this.#drop(what, username, places, signal);
    await requireGone(what, async () => (await this.#users(what, filter, signal)).length > 0);
  }

  async setPassword(
    { username, password }: Login,
    signal: AbortSignal,
    { statements }: PasswordChange,
  ): Promise<void> {
    if (statements.length > 0)
      throw invalidRequest('MongoDB does not support rotation statements: remove them');
    const what = this.#at('Cannot change the password');
    const db = await this.#databaseOf(what, username, signal);
    await this.#write(what, db, { updateUser: username, pwd: password }, signal);
  }

  async tryLogin(login: Login, signal: AbortSignal): Promise<LoginResponse> {
    const what = this.#at('Cannot test the credentials');
    // The vault's own user isn't looked up, because its stored password may be the one that no longer works.
    const isOwn = login.username === this.#settings.login.username;
    const place = isOwn ? {} : { db: await this.#databaseOf(what, login.username, signal) };
    await using servers = new MongoServers(this.#settings, this.#address, { ...login, ...place });
    try {
      await servers.run('admin', { connectionStatus: 1 }, signal);
      return 'accepted';
    } catch (error) {
      const failure = failureOf(what, error);
      if (!isRefusal(failure)) throw failure;
      return codeOf(error) === CODES.wrongLogin ? 'refused' : 'undecided';
    }
  }

  async loginsWith(prefix: string, signal: AbortSignal): Promise<readonly string[]> {
    const filter = { user: { $regex: `^${prefix.replace(/[^\w\u0080-\uffff]/g, '\\$&')}` } };
    const users = await this.#users(this.#at('Cannot list the logins'), filter, signal);
    return [...new Set(users.map(({ user }) => user))];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#servers[Symbol.asyncDispose]();
  }

  #at(what: string): string {
    return `${what} at database ${JSON.stringify(this.#settings.name)}`;
  }

  /** Drops a user whose database is unknown, wherever the vault may. @param named by the role's revocation statement. */
  async #dropUnseen(
    what: string,
    username: string,
    named: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    const managed = await this.#managed(what, signal, ['createUser', 'dropUser']);
    const likely = managed.flatMap((db) => db || ['admin', this.#address.database || 'admin']);
    const wasThere = await this.#drop(what, username, [...named, ...likely], signal);
    const areAllTried = managed.length > 0 && !managed.includes('');
    if (wasThere || areAllTried || named.length > 0) return;
    throw new StrongroomError(
      'account.refused',
      `${what}: its database is unknown; grant the connection's user viewUser`,
    );
  }

  /** @returns whether one of the databases had the user. */
  async #drop(
    what: string,
    username: string,
    databases: readonly string[],
    signal: AbortSignal,
  ): Promise<boolean> {
    let wasThere = false;
    for (const db of new Set(databases))
      try {
        await this.#write(what, db, { dropUser: username }, signal);
        wasThere = true;
      } catch (error) {
        if (!isRefusalWith(error, CODES.noUser)) throw error;
      }
    return wasThere;
  }

  /** The database that stores an existing account. If several have the name, the one in the address decides. */
  async #databaseOf(what: string, user: string, signal: AbortSignal): Promise<string> {
    const isOwn = user === this.#settings.login.username;
    const users = isOwn
      ? (await this.#status(what, signal)).authenticatedUsers
      : await this.#visibleUsers(what, { user }, signal);
    const ofAddress = this.#address.database || 'admin';
    if (users === undefined) return ofAddress;
    const named = users.find(({ db }) => db === ofAddress);
    const found = users.length === 1 ? users[0] : named;
    if (found !== undefined) return found.db;
    const why =
      users.length === 0
        ? 'there is no such account'
        : 'several databases have an account of this name: name one in connection_url';
    throw new StrongroomError('account.refused', `${what}: ${why}`);
  }

  /** @returns undefined if the vault's user may manage users, but not view them. */
  async #visibleUsers(what: string, filter: Document, signal: AbortSignal) {
    try {
      return await this.#users(what, filter, signal);
    } catch (error) {
      if (!isRefusalWith(error, CODES.unauthorized)) throw error;
      if ((await this.#managed(what, signal)).length === 0) throw error;
      return undefined;
    }
  }

  async #users(what: string, filter: Document, signal: AbortSignal): Promise<readonly User[]> {
    const list = async (db: string, usersInfo: unknown): Promise<readonly User[]> =>
      (await this.#run(what, db, { usersInfo, filter }, signal))['users'];
    try {
      return await list('admin', { forAllDBs: true });
    } catch (error) {
      if (!isRefusalWith(error, CODES.unauthorized)) throw error;
      const managed = await this.#managed(what, signal);
      if (managed.length === 0 || managed.includes('')) throw error;
      return (await Promise.all(managed.map((db) => list(db, 1)))).flat();
    }
  }

  /** The databases in which the vault's user may create, change or drop others; "" stands for all. */
  async #managed(
    what: string,
    signal: AbortSignal,
    wanted = ['createUser', 'dropUser', 'changePassword'],
  ): Promise<readonly string[]> {
    const { authenticatedUserPrivileges: all = [] } = await this.#status(what, signal);
    const managing = all.filter(({ actions }) => actions.some((action) => wanted.includes(action)));
    return [...new Set(managing.map(({ resource }) => resource.db ?? ''))].sort();
  }

  async #status(what: string, signal: AbortSignal) {
    const command = { connectionStatus: 1, showPrivileges: true };
    return (await this.#run(what, 'admin', command, signal))['authInfo'] as {
      readonly authenticatedUsers: readonly User[];
      readonly authenticatedUserPrivileges?: readonly Privilege[];
    };
  }

  async #write(what: string, db: string, command: Document, signal: AbortSignal): Promise<void> {
    const writeConcern = { ...this.#writeConcern };
    if (writeConcern['w'] === 'majority') {
      // Asked for a majority, a standalone MongoDB 8 responds before the change is on disk, despite `j`.
      const { setName, msg } = await this.#run(what, 'admin', { isMaster: 1 }, signal);
      if (setName === undefined && msg !== 'isdbgrid') writeConcern['w'] = 1;
    }
    await this.#run(what, db, { ...command, writeConcern }, signal);
  }

  async #run(what: string, db: string, command: Document, signal: AbortSignal): Promise<Document> {
    try {
      return await this.#servers.run(db, command, signal);
    } catch (error) {
      throw failureOf(what, error);
    }
  }
}

function isRefusalWith(error: unknown, code: number): boolean {
  return isRefusal(error) && error.details['code'] === String(code);
}
