import type {
  FieldSpec,
  MessageOf,
  MessageSpec,
  ProcedureContext,
  ReadsMount,
  WriteContext,
  WritesMount,
} from '../../../vault/index.ts';
import { type AccountUse } from '../in-restore.ts';
import type { RotationOrder } from '../order/rotation-order.ts';
import type { PasswordRotator } from '../password-rotator.ts';
import type { RotatingAccount } from '../rotating-account.ts';
import type { ManagedAccount, MountAccess } from './managed-account.ts';
import type { StaticRoleSettings, StaticRoles } from './static-roles.ts';

/** A request that creates or changes a static role, merged with the stored role. */
export interface RoleChange<Role, Settings> {
  readonly name: string;
  readonly settings: Settings;
  /** The stored role; undefined if the role is new. */
  readonly before: Role | undefined;
}

/**
 * Everything in which the static roles of one engine differ from those of another. `Settings` are the fields that
 * callers write, and `Role` is the stored record, which may have more.
 */
export interface StaticRoleEngine<
  Settings extends StaticRoleSettings,
  Role extends Settings = Settings,
  LoginFields extends MessageSpec = MessageSpec,
> {
  readonly roles: StaticRoles<Role>;
  readonly rotator: PasswordRotator;
  readonly order: RotationOrder;
  readonly use: AccountUse;
  /** The descriptions of operations and fields in the API. */
  readonly help: Readonly<Record<'delete' | 'rotate' | 'endsFormer', string>>;
  /** The error messages for reading and for rotating a role that doesn't exist. Vault words them differently. */
  readonly unknownRole: Readonly<Record<'read' | 'rotate', (name: string) => string>>;
  readonly skipImportRotation: FieldSpec & { readonly type: 'bool' };
  readonly loginFields: LoginFields;
  loginResponse(role: Role, account: RotatingAccount, nowMs: number): MessageOf<LoginFields>;
  /** Whether two accounts take turns, so that the one that readers have is untouched by a rotation. */
  hasTwoAccounts?(role: Role): boolean;
  /** Returns undefined for an account that the vault no longer manages. @throws StrongroomError `request.invalid` */
  account(at: MountAccess, key: string): ManagedAccount | undefined;

  /**
   * Validates a role's settings without calling the server, and fills in defaults.
   * @param isScheduled whether the role has its own plan or follows another rotation.
   */
  check(at: ReadsMount, change: RoleChange<Role, Settings>, isScheduled: boolean): Settings;
  /**
   * Runs the checks of a role that need the server or other mounts, before anything is written.
   * @param skipsRotation whether the caller wants to keep the account's password; undefined if they didn't say.
   */
  prepare(
    c: ProcedureContext,
    change: RoleChange<Role, Settings>,
    skipsRotation: boolean | undefined,
  ): Promise<{ readonly role: Role; readonly rotatesNow: boolean }>;
  /** Records that the role owns its accounts, in the transaction that writes it. Throws if another one owns them. */
  claim(at: WritesMount, name: string, role: Role, before: Role | undefined): void;
  /** Deletes the records that say that the role owns its accounts. */
  release(at: WritesMount, role: Role): void;
  /** Returns what to check if the server refuses a new password, for a role that sets it in its own way. */
  refusalHint?(role: Role): string | undefined;
  /** Returns warnings about a role that is written without a rotation, which would have tested it. */
  warnings?(role: Role): readonly string[];
  /** Returns warnings for the caller after the first rotation of a new role. */
  warningsAfterCreation?(c: ProcedureContext, name: string, role: Role): Promise<readonly string[]>;
  /** Returns warnings for the caller who deletes a role. */
  deleteWarnings?(at: ReadsMount, name: string): readonly string[];
  /** Runs in the transaction that deletes a role, while its records still exist. */
  beforeDelete?(c: WriteContext, name: string, role: Role): void;
}
