import {
  type KeyPairType,
  type PrivateKey,
  softwareKey,
} from '../../../formats/key-pairs/index.ts';
import { equalBytes, newUuid, type Random } from '../../../lib/index.ts';
import { decodeRecord, type ManagedKey } from '../../../vault/index.ts';
import { failure, type PkiError, refused } from './errors.ts';
import { type ListIn, namesIn, type ReadIn, type WriteIn, writeRecord } from './mount-records.ts';
import { keysConfig } from './pki-setting.ts';
import { type KeyRecord, kinds } from './records.ts';
import { refIn, requireFreeName } from './references.ts';

/** A private key of the mount. */
export interface StoredKey {
  readonly id: string;
  readonly record: KeyRecord;
  readonly key: PrivateKey;
}

/**
 * Parses a stored private key, which takes as long as signing with it. The result is cached with the barrier's keys,
 * and dropped with them when the node is sealed.
 */
function openKey(bytes: Uint8Array) {
  const record = decodeRecord<KeyRecord>(bytes);
  const { secret } = record;
  return { record, key: secret === undefined ? undefined : softwareKey(fromBase64(secret)) };
}

export function readKey(at: ReadIn, id: string): StoredKey | undefined {
  const found = at.storage.read(at.mount.area(kinds.key), [id], openKey);
  return found && { id, record: found.record, key: found.key ?? keyInHsm(at, found.record) };
}

/** Opens a key in an HSM. If it is unavailable, only its use fails, so that its name and issuers can still be read. */
function keyInHsm({ storage, mount }: ReadIn, { type, managed }: KeyRecord): PrivateKey {
  try {
    const found = mount.managedKey?.(storage, managed?.id ?? '');
    if (found !== undefined) return found;
    throw refused('this node has no managed keys in HSMs');
  } catch (error) {
    const fail = () => Promise.reject(error);
    return { type, publicKey: fromBase64(managed?.publicKey ?? ''), sign: fail, decrypt: fail };
  }
}

const fromBase64 = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'base64'));

/** @throws StrongroomError `pki.key-not-found` */
export function requireKey(
  at: ReadIn,
  ref: string,
  code: PkiError = 'pki.key-not-found',
): StoredKey {
  const id = refIn(at, 'key', ref);
  const found = id === undefined ? undefined : readKey(at, id);
  if (found === undefined)
    throw failure(code, `unable to find PKI key for reference: ${ref || 'default'}`);
  return found;
}

/** A key to store, with its new id. */
export interface NewKey {
  readonly id: string;
  readonly name: string;
  readonly type: KeyPairType;
  /** The private key as PKCS#8, in DER. */
  readonly pkcs8: Uint8Array;
}

export function newKey(random: Random, name: string, pkcs8: Uint8Array): NewKey {
  return { id: newUuid(random), name, type: softwareKey(pkcs8).type, pkcs8 };
}

/**
 * Stores a key unless the mount has it.
 * @returns its id.
 */
export async function putKey(
  at: WriteIn,
  { id, name, type, pkcs8 }: NewKey,
): Promise<{ readonly id: string; readonly isNew: boolean }> {
  const secret = Buffer.from(pkcs8).toString('base64');
  const record = { name, type, secret };
  return await store(at, { id, record }, softwareKey(pkcs8).publicKey);
}

/** Stores a reference to a key that stays in an HSM. */
export async function putManagedKey(
  at: WriteIn,
  { id, name, key }: { readonly id: string; readonly name: string; readonly key: ManagedKey },
): Promise<string> {
  const managed = { id: key.id, publicKey: Buffer.from(key.publicKey).toString('base64') };
  const record: KeyRecord = { name, type: key.type, managed };
  return (await store(at, { id, record }, key.publicKey)).id;
}

async function store(
  at: WriteIn,
  { id, record }: Omit<StoredKey, 'key'>,
  publicKey: Uint8Array,
): Promise<{ readonly id: string; readonly isNew: boolean }> {
  const { name } = record;
  const known = await keyFor(at, publicKey);
  if (known !== undefined) {
    if (name !== '' && name !== known.record.name)
      throw refused('the key already exists in this mount under another name');
    return { id: known.id, isNew: false };
  }
  requireFreeName(at, 'key', name, id);
  writeRecord(at, 'key', [id], record);
  const config = keysConfig.read(at);
  if ((config?.defaultId ?? '') === '') keysConfig.save(at, { defaultId: id });
  return { id, isNew: true };
}

/** Finds the private key for a public one. */
export async function keyFor(at: ListIn, publicKey: Uint8Array): Promise<StoredKey | undefined> {
  for (const id of await namesIn(at, 'key')) {
    const found = readKey(at, id);
    if (found !== undefined && equalBytes(found.key.publicKey, publicKey)) return found;
  }
  return undefined;
}
