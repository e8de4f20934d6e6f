import { createHash, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto';
import { type PrivateKey, softwareKey } from '../../../../formats/key-pairs/index.ts';
import { invariant, RecentCache } from '../../../../lib/index.ts';
import { decodeRecord, type StorageView } from '../../../../vault/index.ts';
import type { CipherKey } from './cipher.ts';
import { derivedKey } from './derive.ts';
import { ed25519Both, ed25519Pkcs8 } from './ed25519.ts';
import { invalid } from './faults.ts';
import {
  type InMount,
  KEY,
  type KeyForm,
  type KeyRecord,
  readVersion,
  type VersionRecord,
} from './key-record.ts';
import { cipherOf } from './key-type.ts';

/** Limits for the cached versions of a key, and for the derived keys of a version. */
const VERSIONS_MAX = 16;
const DERIVED_MAX = 64;

/**
 * A key with its recently used versions. The storage caches this object until the record changes, is unused for a
 * while, or the node is sealed. All parsed keys are dropped with it.
 */
export class OpenKey {
  readonly record: KeyRecord;
  readonly #versions = new RecentCache<number, OpenVersion>({ sizeMax: VERSIONS_MAX });

  constructor(record: KeyRecord) {
    this.record = record;
  }

  /** Returns a version of the key, cached if possible. @throws StrongroomError `request.invalid` if it is missing. */
  version(c: InMount<Pick<StorageView, 'get'>>, name: string, number: number): OpenVersion {
    const open = this.#versions.get(number);
    if (open !== undefined) return open;
    const record = number < 1 ? undefined : readVersion(c, name, number);
    if (record === undefined) throw invalid('there is no such version of the key');
    const opened = new OpenVersion(this.record, record);
    this.#versions.set(number, opened);
    return opened;
  }
}

/** Parses a key's record. It must always be this same function, because the storage's cache is keyed by it. */
const open = (bytes: Uint8Array): OpenKey => new OpenKey(decodeRecord<KeyRecord>(bytes));

export function readKey(
  { storage, mount }: InMount<Pick<StorageView, 'read'>>,
  name: string,
): OpenKey | undefined {
  return storage.read(mount.area(KEY), [name], open);
}

function openPrivateKey({ key }: VersionRecord): PrivateKey | undefined {
  if (key === undefined) return undefined;
  const pkcs8 = Buffer.from(key, 'base64');
  const opened = softwareKey(pkcs8);
  pkcs8.fill(0);
  return opened;
}

/** The material of a version, parsed when it is first used. */
export class OpenVersion {
  /** The versions that may have made something with this number: this one and its twins, unless they are retired. */
  readonly readers: readonly OpenVersion[];
  readonly #key: KeyForm;
  readonly #record: VersionRecord;
  readonly #derived = new RecentCache<string, CipherKey>({ sizeMax: DERIVED_MAX });
  #cipherKey: CipherKey | undefined;
  #hmacKey: Buffer | undefined;
  #privateKey: PrivateKey | undefined;
  #publicKey: KeyObject | undefined;

  constructor(key: KeyForm & Pick<KeyRecord, 'hasRetired'>, record: VersionRecord) {
    this.#key = key;
    this.#record = record;
    const twins = (record.twins ?? []).map((twin) => new OpenVersion(twin.form, twin));
    this.readers = [this, ...twins].filter((one) => !(key.hasRetired && one.#record.isRetired));
  }

  get isDerived(): boolean {
    return this.#key.isDerived === true;
  }

  /**
   * Returns the key that encrypts for a context, which is derived if the key's settings say so.
   * @throws StrongroomError `request.invalid` if the key needs a context and there is none.
   */
  cipherKey(context: Uint8Array): CipherKey {
    if (this.#key.isDerived === true) return this.#derivedCipherKey(context);
    this.#cipherKey ??= { traits: this.#traits(), key: secretKey(this.#bytes()) };
    return this.#cipherKey;
  }

  /** The version's key for HMACs. @throws StrongroomError for a restored public key that has none. */
  get hmacKey(): Buffer {
    const { key, hmacKey = key } = this.#record;
    if (hmacKey === undefined) throw invalid('this version has no HMAC key');
    this.#hmacKey ??= Buffer.from(hmacKey, 'base64');
    return this.#hmacKey;
  }

  /** Id of the managed key, if the private key is in an HSM. */
  get managedKey(): string | undefined {
    return this.#record.managedKey;
  }

  /** The version's private key; undefined if only the public key is stored. */
  get privateKey(): PrivateKey | undefined {
    this.#privateKey ??= openPrivateKey(this.#record);
    return this.#privateKey;
  }

  get publicKey(): KeyObject {
    const { publicKey = '' } = this.#record;
    this.#publicKey ??= createPublicKey({
      key: Buffer.from(publicKey, 'base64'),
      format: 'der',
      type: 'spki',
    });
    return this.#publicKey;
  }

  /** The key pair that a derived Ed25519 key has for a context. */
  derivedPair(context: Uint8Array): PrivateKey {
    const publicKey = Buffer.from(this.#record.publicKey ?? '', 'base64');
    const key = ed25519Both(this.#bytes(), publicKey);
    return softwareKey(ed25519Pkcs8(derivedKey(key, requireContext(context), 32)));
  }

  #derivedCipherKey(context: Uint8Array): CipherKey {
    const id = idOf(requireContext(context));
    const known = this.#derived.get(id);
    if (known !== undefined) return known;
    const traits = this.#traits();
    const { keyBytes } = traits;
    const isConvergent = this.#key.isConvergent === true;
    const bytes = derivedKey(this.#bytes(), context, isConvergent ? keyBytes + 64 : keyBytes);
    const key = secretKey(bytes.subarray(0, keyBytes));
    const plain = bytes.subarray(keyBytes, keyBytes + 32);
    const withData = this.#record.isOfVault ? undefined : bytes.subarray(keyBytes + 32);
    const cipherKey = isConvergent
      ? { traits, key, nonceKeys: { plain, withData } }
      : { traits, key };
    this.#derived.set(id, cipherKey);
    return cipherKey;
  }

  #traits() {
    const traits = cipherOf(this.#key.type);
    invariant(traits !== undefined, 'a symmetric key', { type: this.#key.type });
    return traits;
  }

  #bytes(): Buffer {
    return Buffer.from(this.#record.key ?? '', 'base64');
  }
}

/** Creates a key object and overwrites the bytes, which it has copied. */
function secretKey(bytes: Buffer): KeyObject {
  const key = createSecretKey(bytes);
  bytes.fill(0);
  return key;
}

/**
 * A short cache key for a context. Long contexts are hashed. Unhashed ones are shorter than 32 bytes, so the two can't
 * collide.
 */
function idOf(context: Uint8Array): string {
  const short = context.length < 32 ? context : createHash('sha256').update(context).digest();
  return Buffer.from(short).toString('latin1');
}

function requireContext(context: Uint8Array): Uint8Array {
  if (context.length > 0) return context;
  throw invalid('"context" is required, because the key is derived');
}
