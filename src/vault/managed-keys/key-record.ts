import { createHash } from 'node:crypto';
import type { Uuid } from '../../barrier/index.ts';
import type { KeyPairType } from '../../formats/key-pairs/index.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { isName } from '../storage/paths.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import type { HsmKeyPair } from './hsm-keys.ts';
import type { KeyUse } from './key-uses.ts';

/** A managed key as stored, under its name. */
export interface ManagedKeyRecord {
  /** The key's id, which is derived from its public key. */
  readonly id: string;
  /** The HSM's name in the configuration of the nodes. */
  readonly hsm: string;
  /** The label of the HSM's token. */
  readonly token: string;
  readonly label: string;
  /** CKA_ID, in hex. */
  readonly keyId: string;
  readonly type: KeyPairType;
  /** SubjectPublicKeyInfo, in base64, so that another key with the same label isn't mistaken for this one. */
  readonly publicKey: string;
  /** The operations that the HSM performed in a test. */
  readonly uses: readonly KeyUse[];
  /** The mechanism as it was provided, for tools that read it back. */
  readonly mechanism: string;
  readonly allowsGenerating: boolean;
  readonly allowsReplacing: boolean;
  readonly isForAnyMount: boolean;
  readonly createdAtMs: number;
}

/** The format of an id. Names in this format are rejected, because they could be mistaken for another key. */
export const MANAGED_KEY_ID = /^[0-9a-f]{32}$/;

/** Parses the id of a managed key. It also accepts dashes, as clients of Vault write them. */
export function managedKeyIdIn(named: string): string | undefined {
  const id = named.replaceAll('-', '').toLowerCase();
  return MANAGED_KEY_ID.test(id) ? id : undefined;
}

/** Everything needed to use a key, stored under its id. It remains if its name passes to another key. */
export interface KeyByIdRecord
  extends Pick<ManagedKeyRecord, 'hsm' | 'label' | 'keyId' | 'type' | 'publicKey' | 'uses'> {
  /** All names that the key has had. Their current settings decide who may use it. */
  readonly names: readonly string[];
}

/** Derives a managed key's id from its public key, so that the same key always has the same id. */
export function managedKeyIdOf(publicKey: Uint8Array): string {
  return createHash('sha256').update(publicKey).digest('hex').slice(0, 32);
}

export function readNamedKey(
  storage: Pick<StorageView, 'get'>,
  namespace: Uuid,
  name: string,
): ManagedKeyRecord | undefined {
  const bytes = isName(name)
    ? storage.get(systemArea(namespace, systemKind.managedKey), [name])
    : undefined;
  return bytes && decodeRecord<ManagedKeyRecord>(bytes);
}

export function readKeyById(
  storage: Pick<StorageView, 'get'>,
  namespace: Uuid,
  id: string,
): KeyByIdRecord | undefined {
  const bytes = storage.get(systemArea(namespace, systemKind.managedKeyId), [id]);
  return bytes && decodeRecord<KeyByIdRecord>(bytes);
}

export function writeKeyById(
  storage: StorageTransaction,
  namespace: Uuid,
  name: string,
  {
    id,
    hsm,
    label,
    keyId,
    type,
    publicKey,
    uses,
  }: Omit<KeyByIdRecord, 'names'> & { readonly id: string },
): void {
  const { names = [] } = readKeyById(storage, namespace, id) ?? {};
  const record: KeyByIdRecord = {
    hsm,
    label,
    keyId,
    type,
    publicKey,
    uses,
    names: [...names.filter((candidate) => candidate !== name), name],
  };
  storage.put(systemArea(namespace, systemKind.managedKeyId), [id], encodeRecord(record));
}

/** Removes a name from all keys that have had it. A key without names can no longer be used. */
export async function forgetName(
  storage: StorageTransaction,
  namespace: Uuid,
  name: string,
): Promise<void> {
  const ids = systemArea(namespace, systemKind.managedKeyId);
  for await (const { path, value } of storage.walk(ids, [])) {
    const record = decodeRecord<KeyByIdRecord>(value);
    if (!record.names.includes(name)) continue;
    const names = record.names.filter((candidate) => candidate !== name);
    if (names.length === 0) storage.delete(ids, path);
    else storage.put(ids, path, encodeRecord({ ...record, names }));
  }
}

export function pairOf({
  label,
  keyId,
  type,
  publicKey,
}: Omit<KeyByIdRecord, 'hsm' | 'uses' | 'names'>): HsmKeyPair {
  return {
    label,
    id: new Uint8Array(Buffer.from(keyId, 'hex')),
    type,
    publicKey: new Uint8Array(Buffer.from(publicKey, 'base64')),
  };
}
