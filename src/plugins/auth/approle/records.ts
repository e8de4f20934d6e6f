import { createHmac, hash as digest } from 'node:crypto';
import type { Payload } from '../../../lib/index.ts';
import {
  decodeRecord,
  eachAlone,
  encodeRecord,
  type MessageOf,
  type MountRef,
  NamedRecords,
  type StorageTransaction,
  type StorageView,
} from '../../../vault/index.ts';
import { roleNames } from '../names.ts';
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
    /** Absent in roles of earlier releases: see `bindsLogin`. */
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
  const key = importedKeyOf(storage, mount, role);
  const hmac = key && createHmac('sha256', key).update(secretId).digest('hex');
  return hmac && storage.has(mount.area(kinds.secretId), [role, hmac]) ? hmac : hash;
}

export function importedKeyOf(
  storage: StorageView,
  mount: Pick<MountRef, 'area'>,
  role: string,
): string | undefined {
  const bytes = storage.get(mount.area(kinds.importedKey), [role]);
  return bytes && decodeRecord<{ readonly key: string }>(bytes).key;
}

export const ROLE = 'auth/{mount}/role/{role}';
export const roles = new NamedRecords<Role>({
  type: 'approle',
  what: 'Role',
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
  names: roleNames,
  store: eachAlone(({ mount }) => mount.area(kinds.role)),
  readableFields: readableRole,
});

export function readSecretId(
  storage: StorageView,
  mount: Pick<MountRef, 'area'>,
  role: string,
  hash: string,
): SecretId | undefined {
  const bytes = storage.get(mount.area(kinds.secretId), [role, hash]);
  return bytes === undefined ? undefined : decodeRecord<SecretId>(bytes);
}

export function writeSecretId(
  storage: StorageTransaction,
  mount: MountRef,
  [role, hash]: readonly [string, string],
  stored: SecretId,
): void {
  const ends = stored.expiresAtMs === 0 ? {} : { expiresAtMs: stored.expiresAtMs };
  storage.put(mount.area(kinds.secretId), [role, hash], encodeRecord(stored), ends);
}

export function dropSecretId(
  storage: StorageTransaction,
  mount: MountRef,
  [role, hash]: readonly [string, string],
  { accessor }: SecretId,
): void {
  storage.delete(mount.area(kinds.secretId), [role, hash]);
  storage.delete(mount.area(kinds.accessor), [role, accessor]);
}
