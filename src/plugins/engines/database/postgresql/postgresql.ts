import { postgresSettings } from '../../../../formats/connection-strings/index.ts';
import { goTime } from '../../../../formats/go-template/index.ts';
import { invalidRequest, SystemRandom } from '../../../../lib/index.ts';
import { afterChange, Batcher, isRefusal } from '../../../account-rotation/index.ts';
import { readWritten } from '../addresses.ts';
import type {
  Database,
  DatabaseKind,
  DatabaseSettings,
  LoginStatements,
  NewLogin,
  PasswordChange,
} from '../database-kind.ts';
import { eachStatement, filledStatement, requireCreation } from '../statements.ts';
import { IGNORED, partsOf, readAddress } from './address.ts';
import { READ_ONLY } from './failures.ts';
import { PostgresConnections } from './postgres-connections.ts';
import { GRANT_LOCK, removeLoginBy, removeLogins } from './remove-logins.ts';
import { DEFAULT_ITERATIONS, scramVerifier } from './scram.ts';
import { type TakenPasswords, takenPasswords } from './taken-passwords.ts';
import { urlToShow, urlToStore } from './written-address.ts';

const RULES = {
  hasBackslashes: false,
  hasDollars: true,
  hasHashes: false,
  runsComments: false,
} as const;
/** The separator between SQL statements. Its line break ends a comment at the end of a statement. */
const NEXT = '\n;\n';
const TIME = '2006-01-02 15:04:05-0700';
/** The timeout for creating or removing a batch of logins. The server cancels each single statement earlier. */
const TOGETHER_MS = 30_000;
/** Matches statements that can share a transaction with those of other logins, unlike SET or COMMIT. */
const HARMLESS = /^(?:CREATE|ALTER|GRANT|REVOKE)\s/i;
const MAKE = 'Cannot create the login';
/** At most this many batches create logins at the same time, and as many remove them. */
const GROUPS = 2;

export const postgresql: DatabaseKind = {
  plugins: ['postgresql-database-plugin'],
  takes: [
    'connectionUrl',
    'tlsCa',
    'tlsCertificate',
    'privateKey',
    'maxOpenConnections',
    'maxIdleConnections',
    'maxConnectionLifetimeMs',
    'usernameTemplate',
    'disableEscaping',
    'passwordAuthentication',
  ],
  usernames: {
    template:
      '{{ printf "v-%s-%s-%s-%s" (.DisplayName | truncate 8) (.RoleName | truncate 8) (random 20) (unix_time) | truncate 63 }}',
    lengthMax: 63,
  },
  read(details) {
    const parts = partsOf(details.connectionUrl);
    if (!['', 'password', 'scram-sha-256'].includes(details.passwordAuthentication))
      throw invalidRequest('\'password_authentication\' must be "password" or "scram-sha-256"');
    const { user = '', password = '' } = postgresSettings(parts);
    return readWritten(details, parts, IGNORED, { username: user, password });
  },
  urlToStore,
  urlToShow,
  unsupported: (details) =>
    readAddress(details).needsGss
      ? 'gssencmode=require is not supported: use sslmode=verify-full'
      : undefined,
  endpoints: (details) => readAddress(details).hosts.map(({ host, port }) => `${host}:${port}`),
  clientSettings(details) {
    const { database, sslmode } = readAddress(details);
    return { kind: 'postgresql', database, tls: sslmode };
  },
  plaintextOption: (details) =>
    readAddress(details).isTlsImplied ? 'sslmode=prefer in connection_url' : undefined,
  bindsChannel: (details) => readAddress(details).isBoundToTls,
  open: (settings) => Promise.resolve(new PostgresDatabase(settings)),
};

class PostgresDatabase implements Database {
  readonly #connections: PostgresConnections;
  readonly #passwordAuthentication: string;
  readonly #random = new SystemRandom();
  /** Logins are created in batches, because grants wait for each other and for the disk anyway. */
  readonly #creations: Batcher<string>;
  readonly #removed: Batcher<string>;
  #taken: TakenPasswords | undefined;

  constructor(settings: DatabaseSettings) {
    const connections = new PostgresConnections(settings);
    this.#connections = connections;
    this.#passwordAuthentication = settings.details.passwordAuthentication;
    this.#creations = new Batcher(
      async (texts) => {
        const text = [GRANT_LOCK, ...texts].join(NEXT);
        await connections.query(MAKE, text, AbortSignal.timeout(TOGETHER_MS));
      },
      connections.busy,
      GROUPS,
    );
    this.#removed = new Batcher(
      (names) => removeLogins(connections, names, AbortSignal.timeout(TOGETHER_MS)),
      connections.busy,
      GROUPS,
    );
  }

  async check(signal: AbortSignal): Promise<readonly string[]> {
    const text =
      'SELECT rolsuper OR rolcreaterole AS may FROM pg_roles WHERE rolname = current_user';
    await this.#connections.query('Cannot log in', 'SELECT 1', signal);
    const [row] = await this.#queryIfSupported(text, signal);
    return row?.['may'] === false
      ? ["The connection's user may not create users: grant it CREATEROLE"]
      : [];
  }

  async makeLogin(
    login: NewLogin,
    { creation }: LoginStatements,
    signal: AbortSignal,
  ): Promise<void> {
    requireCreation(creation);
    const text = await this.#filled(creation, login);
    const isHarmless = creation.every((one) =>
      eachStatement(one, RULES).every((statement) => HARMLESS.test(statement)),
    );
    if (isHarmless) await this.#creations.do(text, signal);
    else await this.#connections.query(MAKE, GRANT_LOCK + NEXT + text, signal);
  }

  async renewLogin(
    login: Pick<NewLogin, 'username' | 'expiresAtMs'>,
    statements: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    const defaultStatements = [`ALTER ROLE "{{name}}" VALID UNTIL '{{expiration}}'`];
    const text = await this.#filled(
      statements.length === 0 ? defaultStatements : statements,
      login,
    );
    await this.#connections.query('Cannot renew the login', text, signal);
  }

  async setPassword(
    login: { readonly username: string; readonly password: string },
    signal: AbortSignal,
    { statements }: PasswordChange,
  ): Promise<void> {
    const defaultStatements = [`ALTER ROLE "{{name}}" WITH PASSWORD '{{password}}'`];
    const what = 'Cannot change the password';
    const text = await this.#filled(
      statements.length === 0 ? defaultStatements : statements,
      login,
    );
    try {
      await this.#connections.query(what, text, signal);
    } catch (error) {
      // After an error the password is unchanged, because the statements run in one transaction, unless they contain a
      // COMMIT.
      throw /\bCOMMIT\b/i.test(text) ? afterChange(error) : error;
    }
  }

  async tryLogin(login: { readonly username: string; readonly password: string }) {
    const code = await this.#connections.tryLogin(login);
    if (code === '28P01') return 'refused' as const;
    // An error about the database or about rights means that the password was right, because the server checks that
    // first.
    return code === undefined || !code.startsWith('28') ? 'accepted' : 'undecided';
  }

  async dropLogin(
    username: string,
    statements: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    if (statements.length === 0) return await this.#removed.do(username, signal);
    const filled = async () => await this.#filled([GRANT_LOCK, ...statements], { username });
    await removeLoginBy(this.#connections, username, signal, filled);
  }

  async loginsWith(prefix: string, signal: AbortSignal): Promise<readonly string[]> {
    const text = 'SELECT rolname FROM pg_roles WHERE starts_with(rolname, $1)';
    const rows = await this.#connections.query('Cannot list the logins', text, signal, [prefix]);
    return rows.map(({ rolname }) => String(rolname));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connections[Symbol.asyncDispose]();
  }

  /** Runs a query that PostgreSQL-compatible servers may not support, and returns no rows if the server refuses it. */
  async #queryIfSupported(text: string, signal: AbortSignal) {
    try {
      return await this.#connections.query('Cannot log in', text, signal);
    } catch (error) {
      if (!isRefusal(error) || error.details['code'] === READ_ONLY) throw error;
      return [];
    }
  }

  /** Finds out whether the server takes passwords as plain text or as hashes, and with how many iterations. */
  async #passwordForm(): Promise<TakenPasswords> {
    if (this.#passwordAuthentication === 'password') return { form: 'plain' };
    this.#taken ??= await takenPasswords(async (text) => {
      const [row] = await this.#queryIfSupported(text, AbortSignal.timeout(TOGETHER_MS));
      return row;
    });
    const isWanted = this.#passwordAuthentication === 'scram-sha-256';
    return isWanted && this.#taken.form === 'plain'
      ? { form: 'verifier', iterations: DEFAULT_ITERATIONS }
      : this.#taken;
  }

  /** @throws StrongroomError `request.invalid` */
  async #filled(
    statements: readonly string[],
    login: { readonly username: string; readonly password?: string; readonly expiresAtMs?: number },
  ): Promise<string> {
    const { username, password, expiresAtMs } = login;
    const taken = password === undefined ? undefined : await this.#passwordForm();
    const verifier =
      password !== undefined && taken?.form === 'verifier'
        ? await scramVerifier(password, this.#random, taken.iterations)
        : undefined;
    const values = {
      name: username,
      username,
      ...(password === undefined ? {} : { password }),
      ...(expiresAtMs === undefined ? {} : { expiration: goTime(expiresAtMs, TIME) }),
    };
    const fill = (name: string, before: string) =>
      name === 'password' && isPasswordOfRole(before) ? verifier : undefined;
    return statements
      .map((statement) =>
        filledStatement(statement.trim().replace(/;+\s*$/, ''), values, RULES, fill),
      )
      .join(NEXT);
  }
}

/**
 * Whether the next value is the password of a role, which can be sent as a hash. In a list of options, such as those of
 * `CREATE USER MAPPING`, the server needs the password itself to log in to another server.
 */
function isPasswordOfRole(before: string): boolean {
  return /\bPASSWORD\s+'$/i.test(before) && !/\bOPTIONS\s*\([^;]*$/i.test(before);
}
