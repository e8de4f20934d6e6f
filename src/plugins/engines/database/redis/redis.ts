import {
  hasCode,
  hex,
  invalidRequest,
  StrongroomError,
  sha256,
  utf8Bytes,
} from '../../../../lib/index.ts';
import {
  type Login,
  type LoginResponse,
  refusalOf,
  requireGone,
  serverUnreachable,
} from '../../../account-rotation/index.ts';
import { readWritten } from '../addresses.ts';
import {
  type Database,
  type DatabaseKind,
  type DatabaseSettings,
  type LoginStatements,
  type NewLogin,
  type PasswordChange,
  UNREACHABLE_SERVERS,
} from '../database-kind.ts';
import { aclRules } from './acl-rules.ts';
import { partsOf, readAddress } from './address.ts';
import { codeOf, failureOf } from './failures.ts';
import { RedisServer } from './redis-server.ts';

const UNDO_MS = 10_000;

/** The database kind for Redis and Valkey, from release 6. */
export const redis: DatabaseKind = {
  plugins: ['redis-database-plugin', 'valkey-database-plugin'],
  takes: [
    'connectionUrl',
    'host',
    'port',
    'tls',
    'insecureTls',
    'caCert',
    'tlsCa',
    'usernameTemplate',
    'disableEscaping',
  ],
  usernames: {
    // The default template replaces spaces, because Redis user names can't contain them.
    template:
      '{{ printf "V_%s_%s_%s_%s" (.DisplayName | truncate 26) (.RoleName | truncate 26) (random 20) (unix_time) | replace " " "_" | uppercase | truncate 100 }}',
    lengthMax: 100,
  },
  keepsFormer: true,
  read: (details) =>
    details.connectionUrl === ''
      ? { details, login: {}, warnings: [] }
      : readWritten(details, partsOf(details.connectionUrl)),
  plaintextOption: (details) =>
    readAddress(details).isTlsImplied ? 'tls=false and insecure_tls=true' : undefined,
  endpoints: (details) => readAddress(details).nodes.map(({ host, port }) => `${host}:${port}`),
  clientSettings(details) {
    const checked = details.insecureTls ? 'require' : 'verify-full';
    return {
      kind: 'redis',
      database: '',
      tls: readAddress(details).isEncrypted ? checked : 'disable',
    };
  },
  open: (settings) => Promise.resolve(new RedisDatabase(settings)),
};

/**
 * Redis does not replicate accounts, so the vault changes them on each configured server. If a server does not answer,
 * new logins are made on the others, and it gets them when they are renewed. Passwords change on all servers or on
 * none.
 */
class RedisDatabase implements Database {
  readonly #name: string;
  readonly #servers: readonly RedisServer[];

  constructor({ name, details, login, reach }: DatabaseSettings) {
    const { nodes, isEncrypted } = readAddress(details);
    this.#name = name;
    this.#servers = nodes.map((node) => new RedisServer(node, isEncrypted, details, login, reach));
  }

  async check(signal: AbortSignal): Promise<readonly string[]> {
    const what = this.#at('Cannot log in');
    // The check runs an ACL command, which needs the right to manage accounts.
    const unreachable = await this.#onMost(what, async (server) => {
      await server.send(what, ['ACL', 'USERS'], signal);
    });
    return [
      ...(unreachable.length === 0 ? [] : [`${unreachable.join(', ')} is unreachable`]),
      ...(await this.restartWarnings(signal)),
    ];
  }

  async restartWarnings(signal: AbortSignal): Promise<readonly string[]> {
    const forgetful: string[] = [];
    await this.#onMost(this.#at('Cannot save the logins'), async (server) => {
      if (!(await save(server, signal))) forgetful.push(server.name);
    });
    if (forgetful.length === 0) return [];
    return [
      `A restart of ${forgetful.join(', ')} loses all logins and new passwords: it has neither an aclfile nor a configuration file that it can write`,
    ];
  }

  async makeLogin(
    { username, password }: NewLogin,
    { creation }: LoginStatements,
    signal: AbortSignal,
  ): Promise<void> {
    const rules = aclRules(creation, username);
    const what = this.#at('Cannot create the login');
    await this.#onMost(what, async (server) => {
      if ((await find(server, what, username, signal)) !== null)
        throw refused(what, `a user with this name already exists at ${server.name}`);
    });
    try {
      await this.#onMost(what, async (server) => {
        const command = ['ACL', 'SETUSER', username, 'on', hashOf(password), ...rules];
        await server.send(what, command, signal, rules);
        await save(server, signal);
      });
    } catch (error) {
      await this.dropLogin(username, [], AbortSignal.timeout(UNDO_MS)).catch(() => {});
      throw error;
    }
  }

  /** Copies a login to Redis servers that lack it, such as after a restart. There is no expiry date to extend. */
  async renewLogin(
    { username }: Pick<NewLogin, 'username'>,
    _: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    const what = this.#at('Cannot renew the login');
    const missing: RedisServer[] = [];
    const holders: RedisServer[] = [];
    await this.#onMost(what, async (server) => {
      if ((await find(server, what, username, signal)) === null) missing.push(server);
      else holders.push(server);
    });
    if (missing.length === 0) return;
    const [holder] = holders;
    if (holder === undefined)
      throw refused(what, 'it no longer exists, as after a restart without an aclfile');
    const lines = await holder.send(what, ['ACL', 'LIST'], signal);
    const begin = `user ${username} `;
    const line = (Array.isArray(lines) ? lines : []).find((candidate) =>
      String(candidate).startsWith(begin),
    );
    if (line === undefined) return;
    const rules = String(line).slice(begin.length).split(' ');
    for (const server of missing) {
      await server.send(what, ['ACL', 'SETUSER', username, ...rules], signal);
      await save(server, signal);
    }
  }

  /** Deletes a login on all servers. Redis closes its connections at once. */
  async dropLogin(username: string, _: readonly string[], signal: AbortSignal): Promise<void> {
    const what = this.#at('Cannot remove the login');
    await this.#onEach(what, async (server) => {
      await server.send(what, ['ACL', 'DELUSER', username], signal);
      await save(server, signal);
      await requireGone(what, async () => (await find(server, what, username, signal)) !== null);
    });
  }

  async setPassword(
    login: Login,
    signal: AbortSignal,
    { statements, former }: PasswordChange,
  ): Promise<void> {
    if (statements.length > 0)
      throw invalidRequest('Redis and Valkey do not support rotation statements: remove them');
    const what = this.#at('Cannot change the password');
    // No password changes unless all servers answer, because an application may connect to any of them.
    await this.#onEach(what, async (server) => {
      if ((await find(server, what, login.username, signal)) === null)
        throw refused(what, `there is no such account at ${server.name}`);
    });
    const stored = former === undefined ? [] : [former];
    const { away } = await this.#all(passwordsOf(what, [...stored, login], signal));
    // Servers that didn't answer may have the old or the new password. A retry sets the same new one again.
    if (away.length > 0) throw serverUnreachable(what, `${away.join(', ')} is unreachable`);
  }

  keepsFormer(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async dropPassword(_: Login, current: Login, signal: AbortSignal): Promise<void> {
    const what = this.#at('Cannot revoke the previous password');
    await this.#onEach(what, passwordsOf(what, [current], signal));
  }

  async tryLogin(login: Login): Promise<LoginResponse> {
    const what = this.#at('Cannot test the credentials');
    const responses = new Set<LoginResponse>();
    await this.#onEach(what, async (server) => {
      try {
        await server.enter(login);
        responses.add('accepted');
      } catch (error) {
        const code = codeOf(error);
        if (code === undefined) throw failureOf(`${what} at ${server.name}`, error);
        responses.add(code === 'WRONGPASS' ? 'refused' : 'undecided');
      }
    });
    const worst = (['refused', 'undecided'] as const).find((response) => responses.has(response));
    return worst ?? 'accepted';
  }

  async loginsWith(prefix: string, signal: AbortSignal): Promise<readonly string[]> {
    const what = this.#at('Cannot list the logins');
    const found = new Set<string>();
    await this.#onEach(what, async (server) => {
      const names = await server.send(what, ['ACL', 'USERS'], signal);
      for (const name of Array.isArray(names) ? names : []) found.add(String(name));
    });
    return [...found].filter((name) => name.startsWith(prefix));
  }

  [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#servers) server[Symbol.dispose]();
    return Promise.resolve();
  }

  #at(what: string): string {
    return `${what} at database ${JSON.stringify(this.#name)}`;
  }

  /** Runs work on every Redis server. @throws StrongroomError if any of them fails. */
  async #onEach(what: string, work: (server: RedisServer) => Promise<void>): Promise<void> {
    const { away, done, why } = await this.#all(work);
    if (away.length === 0) return;
    if (done === 0) throw serverUnreachable(what, why);
    // Unreachable servers are reported as a refusal, so that the servers that answer stay in use.
    throw refused(what, why, { [UNREACHABLE_SERVERS]: away.join(', ') });
  }

  /**
   * Runs work on every Redis server, and tolerates some that don't answer.
   * @returns the servers that didn't answer.
   * @throws StrongroomError if one of them refuses, or none answers.
   */
  async #onMost(
    what: string,
    work: (server: RedisServer) => Promise<void>,
  ): Promise<readonly string[]> {
    const { away, done, why } = await this.#all(work);
    if (done === 0) throw serverUnreachable(what, why);
    return away;
  }

  /** Runs work on all Redis servers at once, so that a slow one holds up no other. Throws if one refuses. */
  async #all(work: (server: RedisServer) => Promise<void>) {
    const away: string[] = [];
    const reasons = new Set<string>();
    const results = await Promise.allSettled(this.#servers.map(work));
    for (const [at, result] of results.entries()) {
      if (result.status === 'fulfilled') continue;
      if (!hasCode(result.reason, 'account.server-unreachable')) throw result.reason;
      away.push(this.#servers[at]?.name ?? '');
      const [, reason] = /: (its? .*\([A-Z_\d]+\))$/.exec(result.reason.message) ?? [];
      if (reason !== undefined) reasons.add(reason);
    }
    const why = [`${away.join(', ')} is unreachable`, ...reasons].join(': ');
    return { away, done: results.length - away.length, why };
  }
}

/** Replaces all passwords of an account. The logins have the same username. */
function passwordsOf(what: string, logins: readonly Login[], signal: AbortSignal) {
  const username = logins[0]?.username ?? '';
  const hashes = logins.map(({ password }) => hashOf(password));
  return async (server: RedisServer) => {
    // The account's existence is checked first, because `SETUSER` would create an account that was deleted.
    if ((await find(server, what, username, signal)) === null) return;
    await server.send(what, ['ACL', 'SETUSER', username, 'resetpass', ...hashes], signal);
    await save(server, signal);
  };
}

/** Reads a Redis account; null if it doesn't exist. */
async function find(server: RedisServer, what: string, username: string, signal: AbortSignal) {
  return await server.send(what, ['ACL', 'GETUSER', username], signal);
}

/** Saves the accounts, so that they survive a restart. @returns false if the server can't write them to a file. */
async function save(server: RedisServer, signal: AbortSignal): Promise<boolean> {
  const send = (...command: string[]) => server.send('Cannot save the logins', command, signal);
  if ((await refusalOf(send('ACL', 'SAVE'))) === undefined) return true;
  // A server with an `aclfile` that it can't write is not asked to rewrite its configuration, because that would leave
  // the accounts out.
  const file = await send('CONFIG', 'GET', 'aclfile').catch((error: unknown) => {
    if (!hasCode(error, 'account.refused')) throw error;
    return [];
  });
  if (Array.isArray(file) && (file[1] ?? '') !== '') return false;
  return (await refusalOf(send('CONFIG', 'REWRITE'))) === undefined;
}

/** Hashes a password as Redis stores it, so that the password itself is never sent. */
function hashOf(password: string): string {
  return `#${hex(sha256(utf8Bytes(password)))}`;
}

function refused(what: string, why: string, details = {}): StrongroomError {
  return new StrongroomError('account.refused', `${what}: ${why}`, { details });
}
