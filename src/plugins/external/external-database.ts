import type { Payload } from '../../lib/index.ts';

/**
 * A database plug-in with the settings of one connection. Its process starts with the first call. The methods throw
 * `plugin.refused` with the plug-in's own text, or `plugin.unavailable` and `plugin.failed` if the outcome is unknown.
 */
export interface ExternalDatabase extends AsyncDisposable {
  /** Lets the plug-in log in at its server. */
  verify(): Promise<void>;
  /**
   * Creates a user, whose name the plug-in chooses.
   * @param keep stores its lease. The process stays until this is done, so that `drop` can undo the creation.
   */
  create<T>(
    user: NewUser,
    keep: (username: string, drop: (statements: readonly string[]) => Promise<void>) => Promise<T>,
  ): Promise<T>;
  setPassword(username: string, password: string, statements: readonly string[]): Promise<void>;
  setExpiry(username: string, expiresAtMs: number, statements: readonly string[]): Promise<void>;
  drop(username: string, statements: readonly string[]): Promise<void>;
}

interface NewUser {
  readonly displayName: string;
  readonly roleName: string;
  readonly password: string;
  readonly expiresAtMs: number;
  readonly creation: readonly string[];
  readonly rollback: readonly string[];
}

/** A connection that a database plug-in serves. */
export interface DatabaseTarget {
  readonly name: string;
  readonly version: string;
  /** The name of the connection. */
  readonly connection: string;
  /** Whether a tenant has written the settings. */
  readonly isOfTenant: boolean;
  readonly settings: Payload;
}
