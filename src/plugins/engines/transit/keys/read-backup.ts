import { createECDH, createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { anyKeyPairTypeOf, isMlDsa, requireMlDsa } from '../../../../formats/key-pairs/index.ts';
import { certificatePem } from '../../../../formats/x509/index.ts';
import { bytesOfBase64 } from '../../../../lib/index.ts';
import {
  type Backup,
  backupForm,
  CONVERGENT,
  HKDF,
  NANOSECONDS,
  type StoredVersion,
  typeNumbers,
  type WholeKey,
} from './backup-form.ts';
import { ed25519Pkcs8 } from './ed25519.ts';
import { invalid } from './faults.ts';
import type { KeyRecord, VersionRecord } from './key-record.ts';
import { isRsa, type KeyType, pairTypeOf } from './key-type.ts';
import { newKeyRecord, requireLength } from './new-key-record.ts';

/** Parses and checks a backup. @throws StrongroomError `request.invalid` if the key would not work. */
export async function keyOfBackup(
  backup: string,
  { isOfSnapshot = false } = {},
): Promise<WholeKey & { readonly name: string }> {
  const { policy, archived_keys: archived } = parsed(backup);
  const isForeign = isOfSnapshot || policy.storage_prefix !== undefined;
  const type = typeOf(policy);
  if (isMlDsa(type)) requireMlDsa();
  const { latest_version: latest, min_available_version: minAvailable } = policy;
  if (policy.derived && policy.kdf !== HKDF) throw unusable('it uses an obsolete key derivation');
  const first = Math.max(1, minAvailable);
  const versions: VersionRecord[] = [];
  for (let number = first; number <= latest; number++) {
    const version = policy.keys[number] ?? archived.keys[number - minAvailable];
    if (version === undefined) throw unusable(`version ${number} is missing`);
    const convergent = version.convergent_version || policy.convergent_version;
    if (policy.convergent_encryption && convergent !== CONVERGENT)
      throw unusable('its convergent encryption is an obsolete version, which is not safe');
    const isOfVault = policy.convergent_encryption && (isForeign || version.of_vault);
    versions.push({ ...versionOf(type, version), ...(isOfVault && { isOfVault }) });
    if (versions.length % atOnce(type) === 0) await nextTurn();
  }
  const last = versions.at(-1);
  if (last === undefined) throw unusable('it has no versions');
  return { name: policy.name, key: keyOf(type, policy, last), versions };
}

/** How many versions of a key are checked before other work gets a turn on the event loop. */
function atOnce(type: KeyType): number {
  return pairTypeOf(type) === undefined ? 256 : 1;
}

function keyOf(type: KeyType, policy: Backup['policy'], last: VersionRecord): KeyRecord {
  const { latest_version: latest, min_available_version: minAvailable } = policy;
  const minDecryption = Math.max(1, minAvailable, policy.min_decryption_version);
  const minEncryption = policy.min_encryption_version;
  // `minEncryption` may be one more than the latest version, because that version may have reached its limit of
  // messages.
  if (minDecryption > latest || minEncryption > latest + 1)
    throw unusable(`its settings name versions after its latest, which is ${latest}`);
  const requested = {
    type,
    derived: policy.derived,
    convergentEncryption: policy.convergent_encryption,
    exportable: policy.exportable,
    allowPlaintextBackup: policy.allow_plaintext_backup,
    autoRotatePeriodMs: Math.floor(policy.auto_rotate_period / NANOSECONDS),
  };
  const { backup_info: backedUp } = policy;
  return {
    ...newKeyRecord(requested, type === 'hmac' ? Buffer.from(last.key ?? '', 'base64').length : 0),
    latest,
    latestAtMs: last.atMs,
    minDecryption,
    minEncryption,
    minAvailable,
    mayDelete: policy.deletion_allowed,
    isImported: policy.Imported,
    mayRotate: policy.AllowImportedKeyRotation,
    ...(isRsa(type) && !policy.oaep_only ? { mayUsePkcs1: true } : {}),
    ...(backedUp && { backedUp: [timeOf(backedUp.time), backedUp.version] }),
  };
}

/** Parses a time in a backup. Other servers write the year 1 for versions that were never created. */
function timeOf(text: string): number {
  return Math.max(0, Date.parse(text) || 0);
}

function parsed(backup: string): Backup {
  try {
    const text = Buffer.from(backup, 'base64').toString();
    // Long numbers are put in quotes before parsing, because JavaScript can't represent them exactly.
    const json = text.replace(/([:[,]\s*)(\d{16,})(?=\s*[,\]}])/g, '$1"$2"');
    return backupForm.parse(JSON.parse(json));
  } catch {
    // The error must not quote the backup, because that contains keys.
    throw unusable('it is not a backup, or was truncated or modified');
  }
}

/**
 * Returns the type of a backup's key. Vault and OpenBao use one number for two different types. An HMAC key can be
 * recognized because `key` and `hmac_key` are equal.
 */
function typeOf({ type, keys }: Backup['policy']): KeyType {
  const named = typeNumbers.get(type);
  if (named === undefined) throw unusable('its key type is not supported');
  const isHmac = Object.values(keys).every(({ key, hmac_key }) => key === hmac_key);
  return named === 'xchacha20-poly1305' && isHmac ? 'hmac' : named;
}

function versionOf(type: KeyType, stored: StoredVersion): VersionRecord {
  const atMs = timeOf(stored.time);
  if (bytesOfBase64(stored.hmac_key) === undefined) throw damaged();
  const certificates = stored.certificate_chain
    .map((der) => certificatePem(Buffer.from(der, 'base64')))
    .join('\n');
  const common = {
    atMs,
    ...(stored.hmac_key === '' ? {} : { hmacKey: stored.hmac_key }),
    ...(certificates === '' ? {} : { certificates }),
  };
  if (pairTypeOf(type) === undefined) {
    const { key } = stored;
    requireLength(type, bytesOfBase64(key)?.length ?? 0);
    return type === 'hmac' ? { atMs, key } : { ...common, key };
  }
  let opened: KeyObject;
  try {
    opened = openedPair(type, stored);
  } catch {
    throw damaged();
  }
  if (anyKeyPairTypeOf(opened) !== type) throw unusable('one of its versions is of another type');
  const isPrivate = opened.type === 'private';
  const publicPart = isPrivate ? createPublicKey(opened) : opened;
  const publicKey = publicPart.export({ type: 'spki', format: 'der' }).toString('base64');
  if (!isPrivate) return { ...common, publicKey };
  const key = opened.export({ type: 'pkcs8', format: 'der' }).toString('base64');
  return { ...common, key, publicKey };
}

/** Opens a key pair from a backup. Throws if its numbers don't belong together, which Node doesn't check. */
function openedPair(type: KeyType, stored: StoredVersion): KeyObject {
  if (type === 'ed25519') return openedEd25519(stored);
  if (isMlDsa(type)) return openedMlDsa(stored);
  return isRsa(type) ? openedRsa(stored) : openedEcdsa(type, stored);
}

function openedEd25519({ key, public_key: publicKey }: StoredVersion): KeyObject {
  if (key !== '') {
    const seed = Buffer.from(key, 'base64').subarray(0, 32);
    return createPrivateKey({ key: ed25519Pkcs8(seed), format: 'der', type: 'pkcs8' });
  }
  const x = Buffer.from(publicKey, 'base64').toString('base64url');
  return createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' });
}

function openedMlDsa({ key, public_key: publicKey }: StoredVersion): KeyObject {
  return key === ''
    ? createPublicKey({ key: Buffer.from(publicKey, 'base64'), format: 'der', type: 'spki' })
    : createPrivateKey({ key: Buffer.from(key, 'base64'), format: 'der', type: 'pkcs8' });
}

const curves: Readonly<Record<string, string>> = {
  'P-256': 'prime256v1',
  'P-384': 'secp384r1',
  'P-521': 'secp521r1',
};

function openedEcdsa(type: KeyType, { ec_x: x, ec_y: y, ec_d: d }: StoredVersion): KeyObject {
  const crv = type.slice('ecdsa-'.length).replace('p', 'P-');
  const length = Math.ceil(Number(crv.slice(2)) / 8);
  const point = { kty: 'EC', crv, x: url(x, length), y: url(y, length) };
  const publicKey = createPublicKey({ key: point, format: 'jwk' });
  if (d === 0n) return publicKey;
  const pair = createECDH(curves[crv] ?? '');
  pair.setPrivateKey(bytesOf(d, length));
  const right = Buffer.concat([bytesOf(x, length), bytesOf(y, length)]);
  if (!pair.getPublicKey().subarray(1).equals(right))
    throw new RangeError('The private key does not match the public key');
  return createPrivateKey({ key: { ...point, d: url(d, length) }, format: 'jwk' });
}

function openedRsa({ rsa_key: whole, rsa_public_key: publicPart }: StoredVersion): KeyObject {
  const {
    N: n = 0n,
    E: e = 0n,
    D: d = 0n,
    Primes: [p = 0n, q = 0n] = [],
  } = whole ?? publicPart ?? {};
  const publicKey = { kty: 'RSA', n: url(n), e: url(e) };
  if (d === 0n) return createPublicKey({ key: publicKey, format: 'jwk' });
  const [dp, dq] = [d % (p - 1n), d % (q - 1n)];
  if (p * q !== n || (dp * e) % (p - 1n) !== 1n || (dq * e) % (q - 1n) !== 1n)
    throw new RangeError('The private key does not match the public key');
  const secret = { d: url(d), p: url(p), q: url(q), dp: url(dp), dq: url(dq) };
  const key = { ...publicKey, ...secret, qi: url(modularInverse(q, p)) };
  return createPrivateKey({ key, format: 'jwk' });
}

function url(number: bigint, length = 0): string {
  return bytesOf(number, length).toString('base64url');
}

function bytesOf(number: bigint, length: number): Buffer {
  const hex = number.toString(16);
  return Buffer.from(hex.padStart(Math.max(2 * length, hex.length + (hex.length % 2)), '0'), 'hex');
}

function damaged() {
  return unusable('one of its versions is damaged');
}

function unusable(why: string) {
  return invalid(`the backup cannot be restored: ${why}`);
}

/** The modular inverse, by the extended Euclidean algorithm. @param by the modulus */
function modularInverse(number: bigint, by: bigint): bigint {
  let [a, b, x, y] = [number % by, by, 1n, 0n];
  while (a > 1n) {
    const times = b / a;
    [a, b, x, y] = [b - times * a, a, y - times * x, x];
  }
  return ((x % by) + by) % by;
}
