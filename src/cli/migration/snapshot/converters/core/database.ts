import type { Payload } from '../../../../../lib/index.ts';
import { type Converter, eachEntry, type Item, msOfNs, msOfTime } from '../../converter.ts';
import { type LeaseConverter, leaseItems } from './leases.ts';

type Statements = readonly string[] | null | undefined;

interface OldConnection {
  readonly plugin_name: string;
  readonly plugin_version?: string;
  readonly connection_details: Payload;
  readonly allowed_roles: readonly string[] | null;
  readonly root_credentials_rotate_statements: Statements;
  readonly password_policy?: string;
  readonly rotation_period?: number;
  readonly rotation_schedule?: string;
  readonly rotation_window?: number;
  readonly disable_automated_rotation?: boolean;
}

interface OldRole {
  readonly db_name: string;
  readonly statements: Partial<
    Record<'creation' | 'revocation' | 'rollback' | 'renewal' | 'rotation', Statements>
  >;
  readonly default_ttl: number;
  readonly max_ttl: number;
  readonly credential_type?: number;
  readonly credential_config?: Payload | null;
  readonly static_account: {
    readonly username: string;
    readonly password: string;
    readonly last_vault_rotation: string;
    readonly rotation_period?: number;
    readonly rotation_schedule?: string;
    readonly rotation_window?: number;
  };
}

interface OldLease {
  readonly role: string;
  readonly username: string;
  readonly db_name?: string;
  readonly revocation_statements?: Statements;
}

const CREDENTIAL_TYPES = ['password', 'rsa_private_key', 'client_certificate'];

/** Connections with their root passwords, roles, the passwords of static roles, and leases. No database is contacted. */
export const databaseConverter: Converter = {
  knows: ['config/', 'role/', 'static-role/'],
  hasLeases: true,
  *convert(mount) {
    const { storage } = mount;
    const write = (what: string, from: string, to: string, bodyOf: (old: never) => Payload) =>
      eachEntry(storage, from, what, (entry) => ({
        kind: 'write',
        what,
        path: to + entry.name,
        body: bodyOf(entry.json<never>()),
      }));
    yield* write('connections', 'config/', 'config/', connectionOf);
    yield* write('roles', 'role/', 'roles/', roleOf);
    yield* write('static roles', 'static-role/', 'static-roles/', staticRoleOf);
    yield* eachEntry(storage, 'static-role/', '', (entry): Item => {
      const { password, last_vault_rotation: rotated } = entry.json<OldRole>().static_account;
      const value = { password, rotatedAtMs: msOfTime(rotated) };
      return { kind: 'record', what: '', importer: 'database.password', name: entry.name, value };
    });
    yield* leaseItems(mount, { creds: login });
  },
};

/** The old vault uses the present statements of a lease's role, and those in the lease if the role is gone. */
const login: LeaseConverter<OldLease> = (lease, { storage }) => {
  const role = storage.json<OldRole>(`role/${lease.role}`);
  const data = {
    connection: role?.db_name ?? lease.db_name,
    username: lease.username,
    revocationStatements: (role ? role.statements.revocation : lease.revocation_statements) ?? [],
    renewStatements: role?.statements.renewal ?? [],
  };
  return { importer: 'database.lease', data };
};

/** The version of a plug-in, unless it is that of a built-in one. */
export function externalVersion(version = ''): string {
  return version.includes('+builtin') ? '' : version;
}

function connectionOf(old: OldConnection): Payload {
  return {
    ...old.connection_details,
    plugin_name: old.plugin_name,
    plugin_version: externalVersion(old.plugin_version),
    allowed_roles: old.allowed_roles ?? [],
    root_rotation_statements: old.root_credentials_rotate_statements ?? [],
    password_policy: old.password_policy ?? '',
    ...planOf(old),
    disable_automated_rotation: old.disable_automated_rotation === true,
    verify_connection: false,
  };
}

function roleOf(role: OldRole): Payload {
  const { creation, revocation, rollback, renewal } = role.statements;
  return {
    ...commonOf(role),
    creation_statements: creation ?? [],
    revocation_statements: revocation ?? [],
    rollback_statements: rollback ?? [],
    renew_statements: renewal ?? [],
    default_ttl: seconds(role.default_ttl),
    max_ttl: seconds(role.max_ttl),
  };
}

function staticRoleOf(role: OldRole): Payload {
  return {
    ...commonOf(role),
    ...planOf(role.static_account),
    username: role.static_account.username,
    rotation_statements: role.statements.rotation ?? [],
    skip_import_rotation: true,
  };
}

function commonOf(role: OldRole): Payload {
  return {
    db_name: role.db_name,
    credential_type: CREDENTIAL_TYPES[role.credential_type ?? 0] ?? 'unknown',
    credential_config: role.credential_config ?? {},
  };
}

function planOf(
  old: Pick<OldConnection, 'rotation_period' | 'rotation_schedule' | 'rotation_window'>,
): Payload {
  return old.rotation_schedule
    ? { rotation_schedule: old.rotation_schedule, rotation_window: seconds(old.rotation_window) }
    : { rotation_period: seconds(old.rotation_period) };
}

function seconds(ns: number | undefined): number {
  return Math.round(msOfNs(ns) / 1000);
}
