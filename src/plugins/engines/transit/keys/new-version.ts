import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { newKeyPair } from '../../../../formats/key-pairs/index.ts';
import type { Random } from '../../../../lib/index.ts';
import {
  type RequesterContext,
  requesterOf,
  type StorageTransaction,
} from '../../../../vault/index.ts';
import { refused } from './faults.ts';
import {
  type InMount,
  isRotatable,
  type KeyRecord,
  type VersionRecord,
  writeKey,
  writeVersion,
} from './key-record.ts';
import { cipherOf, pairTypeOf } from './key-type.ts';

const HMAC_KEY_BYTES = 32;

interface Making extends RequesterContext {
  readonly random: Random;
  readonly nowMs: number;
}

/** The context for changing keys, which all write requests have. */
export interface KeyChange extends InMount<StorageTransaction>, Making {}

/** Creates the key material for the next version. */
export async function newMaterial(
  { type, keyBytes = HMAC_KEY_BYTES }: Pick<KeyRecord, 'type' | 'keyBytes'>,
  c: Making,
): Promise<VersionRecord> {
  const { random, nowMs } = c;
  const pair = pairTypeOf(type);
  if (pair !== undefined)
    return pairMaterial(await newKeyPair(pair, requesterOf(c)), { random, nowMs });
  return bytesMaterial(type, random.bytes(cipherOf(type)?.keyBytes ?? keyBytes), { random, nowMs });
}

/** Builds the material of a key pair's version. @param pkcs8 is overwritten. */
export function pairMaterial(pkcs8: Uint8Array, { random, nowMs }: Making): VersionRecord {
  const bytes = Buffer.from(pkcs8);
  pkcs8.fill(0);
  const privateKey = createPrivateKey({ key: bytes, format: 'der', type: 'pkcs8' });
  const key = bytes.toString('base64');
  bytes.fill(0);
  return { ...publicMaterial(createPublicKey(privateKey), { random, nowMs }), key };
}

/** Builds the material of a version of which only the public key is known. */
export function publicMaterial(publicKey: KeyObject, { random, nowMs }: Making): VersionRecord {
  return {
    atMs: nowMs,
    publicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64'),
    hmacKey: hmacKeyText(random),
  };
}

/** Builds the material of a symmetric key's version. @param bytes are overwritten. */
export function bytesMaterial(
  type: KeyRecord['type'],
  bytes: Uint8Array,
  { random, nowMs }: Making,
): VersionRecord {
  const material = { atMs: nowMs, key: text(bytes) };
  return type === 'hmac' ? material : { ...material, hmacKey: hmacKeyText(random) };
}

/** Stores a new key with its first version. */
export async function addKey(c: KeyChange, name: string, key: KeyRecord): Promise<KeyRecord> {
  return addVersion(c, name, key, await newMaterial(key, c));
}

/** Adds a new version to a key. @throws StrongroomError `transit.refused` if its versions are imported or in an HSM. */
export async function rotated(c: KeyChange, name: string, key: KeyRecord): Promise<KeyRecord> {
  if (!isRotatable(key))
    throw refused(
      'rotate',
      'its versions are created outside the vault, import or name the next one',
    );
  const { isImported: _, mayRotate: __, ...own } = key;
  return await addKey(c, name, own);
}

/** Stores the material as the latest version, and returns the updated record of the key. */
export function addVersion(
  c: InMount<StorageTransaction>,
  name: string,
  key: KeyRecord,
  material: VersionRecord,
): KeyRecord {
  const changed = { ...key, latest: key.latest + 1, latestAtMs: material.atMs };
  writeVersion(c, name, changed.latest, material);
  writeKey(c, name, changed);
  return changed;
}

export function hmacKeyText(random: Random): string {
  return text(random.bytes(HMAC_KEY_BYTES));
}

function text(bytes: Uint8Array): string {
  const base64 = Buffer.from(bytes).toString('base64');
  bytes.fill(0);
  return base64;
}
