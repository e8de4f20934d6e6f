import type { Reach } from '../../../lib/index.ts';
import type { Login, LoginResponse } from '../../account-rotation/index.ts';
import type { ExternalDatabase } from '../../external/index.ts';
import type { Details } from './connection-fields.ts';

/** A database login that is about to be created. */
export interface NewLogin extends Login {
  readonly expiresAtMs: number;
}

/** A kind of database: how it is configured, and how its logins are made. */
export interface DatabaseKind {
  /** The values of `plugin_name` that select this kind of database. */
  readonly plugins: readonly string[];
  /** The connection details that this kind of database supports. */
  readonly takes: readonly (keyof Details)[];
  readonly usernames: {
    readonly template: string;
    /** The maximum length of a user name, in bytes. */
    readonly lengthMax: number;
  };
  /** Whether some servers of this kind let an account have two passwords, which gives applications time to switch. */
  readonly keepsFormer?: boolean;
  /** Whether the client follows the names that a server gives to other members of its cluster. */
  readonly namesMembers?: boolean;
  /**
   * Validates the connection details and extracts the login from them. The details are stored and returned without the
   * password.
   * @throws StrongroomError `request.invalid`
   */
  read(details: Details): ReadDetails;
  /**
   * Spells out a written address, if the previous release would read it differently. All methods below get the result.
   * @param previous the details that the write replaces.
   * @throws StrongroomError `request.invalid`
   */
  urlToStore?(details: Details, username: string, previous?: Details): string;
  /** The address for reads and exports, if the written one may mean something else in a new connection. */
  urlToShow?(details: Details, username: string): string;
  /** Names a protection that the address requests, but that cannot be provided. */
  unsupported?(details: Details): string | undefined;
  /** Returns the addresses of the database's servers as "host:port", to recognize connections to the same server. */
  endpoints(details: Details): readonly string[];
  /** The connection settings that a client needs besides the endpoints. */
  clientSettings?(details: Details): ClientSettings;
  /** Whether logins must be bound to the TLS channel (RFC 5929), which defeats an impostor. */
  bindsChannel?(details: Details): boolean;
  /** If TLS is on only because the servers are remote: the setting that turns it off. */
  plaintextOption?(details: Details): string | undefined;
  /** Whether a server without TLS is accepted, although certificates are checked. */
  fallsBackToPlaintext?(details: Details): boolean;
  /** Creates a client without connecting yet, so an unreachable server only fails the first query. */
  open(settings: DatabaseSettings): Promise<Database>;
}

interface ClientSettings {
  readonly kind: string;
  readonly database: string;
  /** In the words of PostgreSQL's `sslmode`. */
  readonly tls: string;
}

export interface ReadDetails {
  readonly details: Details;
  readonly login: Partial<Login>;
  /** Warnings about the configuration. */
  readonly warnings: readonly string[];
}

export interface DatabaseSettings {
  /** The name of the database in messages. */
  readonly name: string;
  readonly details: Details;
  /** The account with which the vault manages others. */
  readonly login: Login;
  readonly reach: Reach;
}

/**
 * The key in an error's details for the servers of a cluster that didn't answer while others did. Such an error is a
 * refusal, so that the cluster as a whole doesn't count as unreachable.
 */
export const UNREACHABLE_SERVERS = 'away';

/**
 * An open database. Its methods throw `account.refused` and `account.server-unreachable`. Statements are those of the
 * role; without any, the default of the database applies.
 */
export interface Database extends AsyncDisposable {
  /** Tests that the server answers and accepts the vault's own login. @returns warnings */
  check(signal: AbortSignal): Promise<readonly string[]>;
  /** Warnings about accounts that a restart of the server would lose. Absent if it never loses any. */
  restartWarnings?(signal: AbortSignal): Promise<readonly string[]>;
  /** Creates a login, and leaves nothing behind if that fails. */
  makeLogin(login: NewLogin, statements: LoginStatements, signal: AbortSignal): Promise<void>;
  /**
   * Replaces `makeLogin` if an external plug-in chooses the name.
   * @param keep stores the lease, and calls `drop` if it can't.
   */
  readonly makeNamedLogin?: ExternalDatabase['create'];
  /** Extends a login's expiry date, if the database has one. */
  renewLogin(
    login: Pick<NewLogin, 'username' | 'expiresAtMs'>,
    statements: readonly string[],
    signal: AbortSignal,
  ): Promise<void>;
  /** Refuses new sessions, ends the open ones and removes the login. Succeeds if the login does not exist. */
  dropLogin(
    username: string,
    statements: readonly string[],
    signal: AbortSignal,
    location?: string,
  ): Promise<void>;
  /** Where these statements create a login, for `dropLogin`. Absent if a server stores all logins together. */
  locationOf?(creation: readonly string[]): string;
  setPassword(login: Login, signal: AbortSignal, change: PasswordChange): Promise<void>;
  /** Tests a password by logging in once, over a new connection. */
  tryLogin(login: Login, signal: AbortSignal): Promise<LoginResponse>;
  /** Whether an account can have two passwords at the same time on this server. Absent: it can't. */
  keepsFormer?(signal: AbortSignal): Promise<boolean>;
  /** Removes the previous password, if an account can have two. */
  dropPassword?(previous: Login, current: Login, signal: AbortSignal): Promise<void>;
  /** Names of the logins with a prefix, for comparing them with the vault's records. */
  loginsWith(prefix: string, signal: AbortSignal): Promise<readonly string[]>;
}

export interface PasswordChange {
  readonly statements: readonly string[];
  /** The password that applications still use. Where an account can have two, it stays valid until `dropPassword`. */
  readonly former?: Login | undefined;
}

export interface LoginStatements {
  readonly creation: readonly string[];
  /** The statements that undo a failed creation of a login. */
  readonly rollback: readonly string[];
}
