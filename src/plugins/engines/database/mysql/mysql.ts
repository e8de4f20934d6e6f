import { goTime } from '../../../../formats/go-template/index.ts';
import { hasCode } from '../../../../lib/index.ts';
import {
  afterChange,
  type Login,
  type LoginResponse,
  refusalOf,
} from '../../../account-rotation/index.ts';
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
import { accountOf, isAbsent, quoted } from './accounts.ts';
import { IGNORED, partsOf, readAddress, withPlainTls } from './address.ts';
import { hasNumber, NOT_UNDERSTOOD } from './failures.ts';
import { MysqlConnections } from './mysql-connections.ts';
import { removeLogin } from './remove-login.ts';
import { supportsTwoPasswords } from './server-version.ts';

const RULES = {
  hasBackslashes: true,
  hasDollars: false,
  hasHashes: true,
  runsComments: true,
} as const;
const TIME = '2006-01-02 15:04:05-0700';
const LIMITS_LOGIN = /^(?:serverPubKey=.|allowNativePasswords=(?:false|0))/is;
const UNDO_MS = 10_000;
const PRESERVED_METHODS = ['ed25519', 'parsec'] as const;
/**
 * A statement that tests whether the server supports two passwords per account. It changes nothing, because no account
 * has this address, which is reserved for documentation (RFC 5737 3).
 */
const TRY_TWO_PASSWORDS = `ALTER USER IF EXISTS 'strongroom-tries'@'192.0.2.0' DISCARD OLD PASSWORD`;

/** The database kind for MySQL, MariaDB and compatible services. */
export const mysql: DatabaseKind = {
  plugins: ['mysql-database-plugin', 'mysql-aurora-database-plugin', 'mysql-rds-database-plugin'],
  takes: [
    'connectionUrl',
    'tlsCa',
    'tlsCertificateKey',
    'tlsServerName',
    'tlsSkipVerify',
    'maxOpenConnections',
    'maxIdleConnections',
    'maxConnectionLifetimeMs',
    'usernameTemplate',
    'disableEscaping',
  ],
  usernames: {
    template:
      '{{ printf "v-%s-%s-%s-%s" (.DisplayName | truncate 10) (.RoleName | truncate 10) (random 20) (unix_time) | truncate 32 }}',
    lengthMax: 32,
  },
  keepsFormer: true,
  read: (details) => readWritten(details, partsOf(details.connectionUrl), IGNORED),
  urlToStore: ({ connectionUrl }) => withPlainTls(connectionUrl),
  unsupported: ({ connectionUrl }) =>
    partsOf(connectionUrl).parameters.some(({ head, value }) => LIMITS_LOGIN.test(head + value))
      ? 'serverPubKey and allowNativePasswords=false are not supported: protect the login with tls=true or tls_ca'
      : undefined,
  endpoints: ({ connectionUrl, tlsCa, tlsCertificateKey }) =>
    readAddress(connectionUrl, tlsCa !== '' || tlsCertificateKey !== '').hosts.map((host) =>
      'socketPath' in host ? host.socketPath : `${host.host}:${host.port}`,
    ),
  plaintextOption: ({ connectionUrl, tlsCa, tlsCertificateKey }) =>
    tlsCa + tlsCertificateKey === '' && readAddress(connectionUrl).isTlsImplied
      ? 'tls=preferred in connection_url'
      : undefined,
  fallsBackToPlaintext: ({ connectionUrl, tlsCa, tlsCertificateKey }) =>
    tlsCa === '' && readAddress(connectionUrl, tlsCertificateKey !== '').tls === 'preferred',
  clientSettings({ connectionUrl, tlsCa, tlsCertificateKey, tlsSkipVerify }) {
    const isTlsSet = tlsCa !== '' || tlsCertificateKey !== '';
    const { database, tls } = readAddress(connectionUrl, isTlsSet);
    const checked = tlsSkipVerify ? 'require' : 'verify-full';
    const modes = {
      false: 'disable',
      preferred: 'prefer',
      'skip-verify': 'require',
      true: checked,
    };
    return { kind: 'mysql', database, tls: isTlsSet ? checked : modes[tls] };
  },
  open: (settings) => Promise.resolve(new MysqlDatabase(settings)),
};

/** The database kind for MySQL before 5.7, where user names are shorter. */
export const legacyMysql: DatabaseKind = {
  ...mysql,
  plugins: ['mysql-legacy-database-plugin'],
  usernames: {
    template: '{{ printf "v-%s-%s" (.RoleName | truncate 4) (random 20) | truncate 16 }}',
    lengthMax: 16,
  },
};

class MysqlDatabase implements Database {
  readonly #connections: MysqlConnections;
  /** The user name of the vault's own login. */
  readonly #own: string;
  #supportsTwo: boolean | undefined;

  constructor(settings: DatabaseSettings) {
    this.#connections = new MysqlConnections(settings);
    this.#own = settings.login.username;
  }

  async check(signal: AbortSignal): Promise<readonly string[]> {
    // This query returns a row if the vault's account has the privilege itself, or may see other accounts that have it.
    const text =
      "SELECT 1 FROM information_schema.USER_PRIVILEGES WHERE PRIVILEGE_TYPE = 'CREATE USER' LIMIT 1";
    const rows = await this.#connections.query('Cannot log in', text, signal);
    return rows.length === 0
      ? ["The connection's user may not create users: grant it CREATE USER"]
      : [];
  }

  async makeLogin(
    login: NewLogin,
    { creation, rollback }: LoginStatements,
    signal: AbortSignal,
  ): Promise<void> {
    requireCreation(creation);
    const [making, undoing] = [filled(creation, login), filled(rollback, login)];
    try {
      await this.#connections.run('Cannot create the login', making, signal);
    } catch (error) {
      // MySQL commits each statement by itself, so the statements before the error have to be undone.
      if (!isAbsent(error)) await this.#undo(login.username, undoing).catch(() => {});
      throw error;
    }
  }

  async renewLogin(
    login: Pick<NewLogin, 'username' | 'expiresAtMs'>,
    statements: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    // A MySQL login has no expiry date, so a renewal only runs the role's own statements.
    if (statements.length > 0)
      await this.#connections.run('Cannot renew the login', filled(statements, login), signal);
  }

  async dropLogin(
    username: string,
    statements: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    await removeLogin(this.#connections, username, filled(statements, { username }), signal);
  }

  async setPassword(
    login: Login,
    signal: AbortSignal,
    { statements, former }: PasswordChange,
  ): Promise<void> {
    const what = 'Cannot change the password';
    if (statements.length > 0) return await this.#runEach(what, filled(statements, login), signal);
    const host = await this.#hostToChange(login, signal);
    const account = accountOf(login.username, host);
    const supportsTwo = await this.#supportsTwoPasswords(signal);
    const method = await this.#methodOf(login.username, host, signal);
    const password = quoted(login.password);
    const change = `ALTER USER ${account} IDENTIFIED ${
      method === undefined ? `BY ${password}` : `VIA ${method} USING PASSWORD(${password})`
    }`;
    const retainsPrevious = supportsTwo && former !== undefined;
    const discard =
      supportsTwo && !retainsPrevious ? [`ALTER USER ${account} DISCARD OLD PASSWORD`] : [];
    const changes = [retainsPrevious ? `${change} RETAIN CURRENT PASSWORD` : change, ...discard];
    await this.#runEach(what, changes, signal);
  }

  keepsFormer(signal: AbortSignal): Promise<boolean> {
    return this.#supportsTwoPasswords(signal);
  }

  async dropPassword(_: Login, current: Login, signal: AbortSignal): Promise<void> {
    if (!(await this.#supportsTwoPasswords(signal))) return;
    const account = accountOf(current.username, await this.#hostToChange(current, signal));
    const what = 'Cannot revoke the previous password';
    await this.#run(what, `ALTER USER ${account} DISCARD OLD PASSWORD`, signal).catch(
      (error: unknown) => {
        // A missing account is no error, because its passwords were deleted with it.
        if (!isAbsent(error)) throw error;
      },
    );
  }

  async tryLogin(login: Login, signal: AbortSignal): Promise<LoginResponse> {
    const number = await this.#connections.tryLogin(login);
    if (number === undefined) return 'accepted';
    // The server only reports a locked account, an expired password or too many connections if the password was
    // right.
    if ([1044, 1049, 1226, 1820, 1862, 3118, 4151].includes(number)) return 'accepted';
    if (number !== 1045) return 'undecided';
    const isOwn = login.username === this.#own;
    return isOwn || (await this.#matchesOwnHost(login.username, signal)) ? 'refused' : 'undecided';
  }

  async loginsWith(prefix: string, signal: AbortSignal): Promise<readonly string[]> {
    const rows = await this.#connections.query(
      'Cannot list the logins',
      'SELECT DISTINCT User AS name FROM mysql.user WHERE LEFT(User, CHAR_LENGTH(?)) = ?',
      signal,
      [prefix, prefix],
    );
    return rows.map(({ name }) => String(name));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connections[Symbol.asyncDispose]();
  }

  async #run(what: string, statement: string, signal: AbortSignal): Promise<void> {
    await this.#connections.run(what, [statement], signal);
  }

  /** Runs the statements of a password change. Each commits, so the password may have changed if one fails. */
  async #runEach(what: string, statements: readonly string[], signal: AbortSignal): Promise<void> {
    let done = 0;
    try {
      await this.#connections.run(what, statements, signal, () => done++);
    } catch (error) {
      throw done === 0 ? error : afterChange(error);
    }
  }

  async #undo(username: string, statements: readonly string[]): Promise<void> {
    const signal = AbortSignal.timeout(UNDO_MS);
    await refusalOf(this.#connections.run('Cannot roll back', statements, signal));
    await this.dropLogin(username, [], signal);
  }

  /**
   * Returns the host of the account whose password is changed. If several accounts have the name of the vault's own
   * login, only the one in use is changed.
   */
  async #hostToChange({ username }: Login, signal: AbortSignal): Promise<string> {
    if (username !== this.#own) return '%';
    const text = 'SELECT CURRENT_USER() AS account';
    const [row] = await this.#connections.query(
      "Cannot find the connection's own user",
      text,
      signal,
    );
    const account = String(row?.['account']);
    return account.slice(account.lastIndexOf('@') + 1);
  }

  /** Returns a MariaDB account's authentication method, if a plain password change would reset it. */
  async #methodOf(
    username: string,
    host: string,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    const text = 'SELECT plugin FROM mysql.user WHERE User = ? AND Host = ?';
    const what = 'Cannot find the login';
    try {
      const [row] = await this.#connections.query(what, text, signal, [username, host]);
      return PRESERVED_METHODS.find((method) => method === row?.['plugin']);
    } catch (error) {
      if (!hasCode(error, 'account.refused')) throw error;
      return undefined;
    }
  }

  /**
   * Whether a login from this node is checked against the password of `'name'@'%'`. It is not if a more specific
   * account matches, such as one for this address or one without a name.
   */
  async #matchesOwnHost(username: string, signal: AbortSignal): Promise<boolean> {
    const text = `SELECT Host AS host FROM mysql.user
      WHERE User IN (?, '') AND SUBSTRING_INDEX(USER(), '@', -1) LIKE Host`;
    const rows = await this.#connections
      .query('Cannot find the login', text, signal, [username])
      .catch((error: unknown) => {
        if (!hasCode(error, 'account.refused')) throw error;
        return [{ host: '%' }];
      });
    return rows.length > 0 && rows.every(({ host }) => host === '%');
  }

  /**
   * Whether the server supports two passwords per account. The feature is tested, because compatible servers may report
   * a MySQL version without having all of its features.
   */
  async #supportsTwoPasswords(signal: AbortSignal): Promise<boolean> {
    if (this.#supportsTwo === undefined) {
      const what = 'Cannot read the version';
      const text = 'SELECT VERSION() AS version';
      const [row] = await this.#connections.query(what, text, signal);
      this.#supportsTwo =
        supportsTwoPasswords(String(row?.['version'])) &&
        (await this.#run(what, TRY_TWO_PASSWORDS, signal).then(
          () => true,
          (error: unknown) => {
            if (!hasCode(error, 'account.refused')) throw error;
            return !hasNumber(error, NOT_UNDERSTOOD);
          },
        ));
    }
    return this.#supportsTwo;
  }
}

/** Splits the statements and fills in their values. @throws StrongroomError `request.invalid` */
function filled(
  statements: readonly string[],
  login: { readonly username: string; readonly password?: string; readonly expiresAtMs?: number },
): readonly string[] {
  const { username, password, expiresAtMs } = login;
  const values = {
    name: username,
    username,
    ...(password === undefined ? {} : { password }),
    ...(expiresAtMs === undefined ? {} : { expiration: goTime(expiresAtMs, TIME) }),
  };
  return statements
    .flatMap((text) => eachStatement(text, RULES))
    .map((text) => filledStatement(text, values, RULES));
}
