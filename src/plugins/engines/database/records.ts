import { MountRecords } from '../../../vault/index.ts';
import type { RotatingAccount } from '../../account-rotation/index.ts';

/** The numbers of the database engine's kinds of records. They are stored on disk, so never change them. */
export const kinds = {
  /** Database connections, by name. */
  connection: 1,
  /** The login with which the vault manages others, by the connection's id. */
  root: 2,
  /** Roles for temporary logins, by name. */
  role: 3,
  /** Static roles, by name. */
  staticRole: 4,
  /** The login of a static role, by the role's name. */
  account: 5,
  /** The lease of each login, by the connection's id and the login's name. */
  login: 6,
  /** Connections that were deleted while they had logins, by id. They are deleted with the last login. */
  retired: 7,
  /** Statements that leases need after their role is gone, by their hash. */
  statements: 8,
  /** The static role that changes an account's password, by the connection's name and the account's. */
  accountOwner: 9,
  /** New passwords of static roles that only some consumers have so far, by the role's name. */
  trial: 10,
  /** The order of rotations: what each static role follows and what follows it, by the role's name. */
  order: 11,
  /** The server of a deleted connection whose static roles have remained, by the connection's name. */
  lastServer: 12,
} as const;

export const lastServers = new MountRecords<{
  readonly id: string;
  readonly endpoints: readonly string[];
}>(kinds.lastServer);
export const roots = new MountRecords<RotatingAccount>(kinds.root);
