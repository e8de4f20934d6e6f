import { createHmac, hash as digest } from 'node:crypto';
import type { Payload } from '../../../lib/index.ts';
import {
  type MessageOf,
  MountRecords,
  type MountRef,
  type StorageView,
  type WritesMount,
} from '../../../vault/index.ts';
import { loginRoles } from '../login-records.ts';
import type { TokenSettings } from '../token-settings.ts';
import { readableRole, type roleFields, roleRequest } from './messages.ts';

/** Kinds of records. On disk: never renumber. */
export const kinds = {
  /** Roles, by name. */
  role: 1,
  /** Maps a role id to the name of its role. */
  roleId: 2,
  /** Secret ids, by role and hash, so that none can be reached through another role. */
  secretId: 3,
  /** Maps a role and an accessor to the hash of the secret id. */
  accessor: 4,
  /** The key with which another vault has hashed the secret ids that were imported, by role. */
  importedKey: 5,
} as const;

export type Role = TokenSettings &
  Omit<MessageOf<typeof roleFields>, 'localSecretIds'> & {
    readonly roleId: string;
    /** Whether secret ids are local to this cluster. Absent in older records. */
    readonly localSecretIds?: boolean;
    /** Absent in older records, for which it is off unless the mount `hasRolesOf020`. */
    readonly bindLoginToTokenCidrs?: boolean | undefined;
  };

export interface SecretId {
  readonly accessor: string;
  readonly createdAtMs: number;
  /** When the secret id expires; 0: never. */
  readonly expiresAtMs: number;
  readonly ttlMs: number;
  /** Remaining logins; 0: unlimited. */
  readonly usesLeft: number;
  readonly metadata: Readonly<Record<string, string>>;
  readonly cidrList: readonly string[];
  /** The networks that may use the issued tokens. Absent in older records. */
  readonly tokenBoundCidrs?: readonly string[];
  readonly updatedAtMs?: number;
  /** Id of the entity that created the secret id. Absent if the caller had none, and in older records. */
  readonly madeBy?: string;
}

/**
 * The hash under which a role stores a secret id. A plain hash is enough for generated ones, because they are random.
 * Imported ones are only known by their HMAC.
 */
export function hashOf(
  storage: StorageView,
  mount: Pick<MountRef, 'area'>,
  role: string,
  secretId: string,
): string {
  const hash = digest('sha256', secretId, 'base64url');
  if (storage.get(mount.area(kinds.secretId), [role, hash]) !== undefined) return hash;
  const key = importedKeys.read({ storage, mount }, role)?.key;
  const hmac = key && createHmac('sha256', key).update(secretId).digest('hex');
  return hmac && storage.has(mount.area(kinds.secretId), [role, hmac]) ? hmac : hash;
}

export const ROLE = 'auth/{mount}/role/{role}';
export const roles = loginRoles<Role>('approle', kinds.role, {
  setting: {
    alsoChangedBy: ['approle.putRoleField', 'approle.deleteRoleField'],
    undelete: {
      save: (c, { role }): Payload => ({ roleId: roles.require(c, String(role)).roleId }),
      adapt: (_c, _values, values) => ({
        values,
        warnings: ['Its secret ids stay revoked, so create new ones'],
      }),
    },
  },
  path: ROLE,
  request: roleRequest,
  readableFields: readableRole,
});

export const secretIds = new MountRecords<SecretId>(kinds.secretId);
export const accessors = new MountRecords<{ readonly hash: string }>(kinds.accessor);
export const roleIdIndex = new MountRecords<{ readonly name: string }>(kinds.roleId);
export const importedKeys = new MountRecords<{ readonly key: string }>(kinds.importedKey);

type SecretIdPath = readonly [role: string, hash: string];

export function writeSecretId(c: WritesMount, path: SecretIdPath, stored: SecretId): void {
  secretIds.write(c, path, stored, stored.expiresAtMs);
}

export function dropSecretId(c: WritesMount, [role, hash]: SecretIdPath, stored: SecretId): void {
  secretIds.delete(c, role, hash);
  accessors.delete(c, role, stored.accessor);
}
