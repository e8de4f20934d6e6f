import { createPrivateKey, createPublicKey } from 'node:crypto';
import { isMlDsa } from '../../../../formats/key-pairs/index.ts';
import { pemBlocks } from '../../../../formats/x509/index.ts';
import { CONVERGENT, HKDF, NANOSECONDS, typeNumbers, type WholeKey } from './backup-form.ts';
import { publicPem } from './describe-key.ts';
import { ed25519Both, ed25519Public } from './ed25519.ts';
import type { KeyRecord, VersionRecord } from './key-record.ts';
import { isRsa, pairTypeOf } from './key-type.ts';

/** Marks numbers that JSON.stringify would write as strings. */
const LONG = 'number:';

/** Says which usable versions a backup would lack, because its format has one version for each number. */
export function omissionOf({ key, versions }: WholeKey): string | undefined {
  const last = (key.minAvailable || 1) + versions.findLastIndex(({ twins }) => twins !== undefined);
  if (last < key.minDecryption || !versions.some(({ twins }) => twins)) return undefined;
  return `its version ${last} exists twice since a restore or undelete, and only one can be copied: rotate the key, rewrap its ciphertexts, and raise min_decryption_version to ${last + 1}`;
}

export function backupText(name: string, { key, versions }: WholeKey): string {
  const { latest, minDecryption, minEncryption = 0, minAvailable = 0 } = key;
  const first = Math.max(1, minAvailable);
  const stored = versions.map((version) => storedVersion(key, version));
  const used = stored.flatMap((version, at) =>
    first + at < minDecryption ? [] : [[first + at, version] as const],
  );
  const moment = ([atMs, version]: readonly [number, number]) => ({ time: isoTime(atMs), version });
  const policy = {
    name,
    type: [...typeNumbers].find(([, type]) => type === key.type)?.[0],
    keys: Object.fromEntries(used),
    ...(key.keyBytes === undefined ? {} : { key_size: key.keyBytes }),
    derived: key.isDerived ?? false,
    kdf: key.isDerived === true ? HKDF : 0,
    convergent_encryption: key.isConvergent ?? false,
    convergent_version: -1,
    exportable: key.isExportable ?? false,
    allow_plaintext_backup: key.mayBackUp ?? false,
    deletion_allowed: key.mayDelete ?? false,
    min_decryption_version: minDecryption,
    min_encryption_version: minEncryption,
    min_available_version: minAvailable,
    latest_version: latest,
    archive_version: latest,
    archive_min_version: minAvailable,
    auto_rotate_period: (key.rotateMs ?? 0) * NANOSECONDS,
    backup_info: key.backedUp && moment(key.backedUp),
    Imported: key.isImported ?? false,
    AllowImportedKeyRotation: key.mayRotate ?? false,
    soft_deleted: false,
    ...(isRsa(key.type) && key.mayUsePkcs1 !== true ? { oaep_only: true } : {}),
  };
  // Vault finds versions by their index, counted from the first available one.
  const archived = minAvailable === 0 ? [{}, ...stored] : stored;
  const json = JSON.stringify({ policy, archived_keys: { keys: archived } });
  const numbers = new RegExp(`"${LONG}(\\d+)"`, 'g');
  return Buffer.from(json.replace(numbers, '$1')).toString('base64');
}

function isoTime(ms: number): string {
  return new Date(ms).toISOString();
}

function storedVersion(key: KeyRecord, version: VersionRecord): object {
  const common = {
    time: isoTime(version.atMs),
    creation_time: Math.floor(version.atMs / 1000),
    hmac_key: version.hmacKey ?? version.key ?? '',
    ...(key.isConvergent === true ? { convergent_version: CONVERGENT } : {}),
    ...(version.isOfVault && { of_vault: true }),
    ...(version.certificates === undefined
      ? {}
      : {
          certificate_chain: pemBlocks(version.certificates).map(({ der }) =>
            Buffer.from(der).toString('base64'),
          ),
        }),
  };
  const { key: secret, publicKey = '' } = version;
  if (pairTypeOf(key.type) === undefined) return { ...common, key: secret ?? '' };
  if (isMlDsa(key.type)) return { ...common, key: secret ?? '', public_key: publicKey };
  const spki = Buffer.from(publicKey, 'base64');
  const pkcs8 = secret === undefined ? undefined : Buffer.from(secret, 'base64');
  if (key.type === 'ed25519') {
    const both = pkcs8 && ed25519Both(pkcs8, spki).toString('base64');
    return { ...common, key: both ?? '', public_key: ed25519Public(spki).toString('base64') };
  }
  const opened =
    pkcs8 === undefined
      ? createPublicKey({ key: spki, format: 'der', type: 'spki' })
      : createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
  const jwk = opened.export({ format: 'jwk' });
  if (!isRsa(key.type)) {
    const numbers = { ec_x: long(jwk.x), ec_y: long(jwk.y), ec_d: pkcs8 ? long(jwk.d) : null };
    return { ...common, ...numbers, public_key: publicPem(version) };
  }
  const publicPart = { N: long(jwk.n), E: Number(BigInt(hexOf(jwk.e))) };
  if (pkcs8 === undefined) return { ...common, rsa_public_key: publicPart };
  const rsa = { ...publicPart, D: long(jwk.d), Primes: [long(jwk.p), long(jwk.q)] };
  return { ...common, rsa_key: rsa, rsa_public_key: publicPart };
}

function hexOf(base64url = ''): string {
  return `0x0${Buffer.from(base64url, 'base64url').toString('hex')}`;
}

function long(base64url: string | undefined): string {
  return `${LONG}${BigInt(hexOf(base64url))}`;
}
