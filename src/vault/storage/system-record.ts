import { systemKey, type Uuid } from '../../barrier/index.ts';

export { systemKey };

/** The record with the encrypted keyring. */
export const KEYRING_RECORD = 'keyring';

/** Each restore writes this record with its last entry. */
export const RESTORED_RECORD = 'cluster/restoring/finished';

/** The mount of the vault's own records, in every namespace. */
export const SYSTEM_MOUNT: Uuid = new Uint8Array(16);

/**
 * The record whose revision is that of the newest key, which makes a backup due. Transactions write it without reading
 * it, so it causes no conflicts. Earlier releases ignore it, and a restore retains it.
 */
export const NEW_KEY_RECORD = 'integrity/new-key';

/** The write that a transaction adds if it stores new key material. */
export const NEW_KEY_WRITE = {
  kind: 'put',
  key: systemKey(NEW_KEY_RECORD),
  value: Uint8Array.of(1),
} as const;
