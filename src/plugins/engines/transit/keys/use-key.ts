import { isMlDsa, type PrivateKey, requireMlDsa } from '../../../../formats/key-pairs/index.ts';
import type { ManagedKeys, ReadContext } from '../../../../vault/index.ts';
import { invalid, refused, unknownKey } from './faults.ts';
import type { KeyRecord } from './key-record.ts';
import { can, isFor, type KeyUse } from './key-type.ts';
import { type OpenKey, type OpenVersion, readKey } from './open-key.ts';

/** A transit key as one request uses it, with the checks of its allowed uses and versions. */
export class KeyInUse {
  readonly record: KeyRecord;
  readonly #c: ReadContext;
  readonly #name: string;
  readonly #open: OpenKey;
  readonly #managed: ManagedKeys | undefined;

  constructor(c: ReadContext, name: string, open: OpenKey, managed?: ManagedKeys) {
    this.#managed = managed;
    this.#c = c;
    this.#name = name;
    this.#open = open;
    this.record = open.record;
    if (this.record.isDeleted === true)
      throw refused('use', 'it is marked as deleted, restore it first');
  }

  get random(): ReadContext['random'] {
    return this.#c.random;
  }

  /**
   * Whether a request chooses the padding of PKCS #1 v1.5. With enough such decryptions, a caller can sign with the key
   * (Bleichenbacher), so keys that were created here never allow it.
   * @throws StrongroomError `request.invalid`
   */
  usesPkcs1(scheme: string): boolean {
    if (scheme === '' || scheme === 'oaep') return false;
    if (scheme !== 'pkcs1v15') throw invalid('the padding scheme must be "oaep" or "pkcs1v15"');
    if (this.record.mayUsePkcs1 === true) return true;
    throw invalid(
      'the padding scheme "pkcs1v15" is unsafe, and only works with RSA keys from another vault',
    );
  }

  /** Rejects a use that the key doesn't support, such as signing. @throws StrongroomError `request.invalid` */
  require(use: KeyUse): void {
    const { type } = this.record;
    if (isMlDsa(type)) requireMlDsa();
    if (isFor(use, this.record)) return;
    throw invalid(
      can[use](type)
        ? `its HSM cannot ${use === 'encrypt' ? 'decrypt' : use} with it`
        : `keys of the type ${type} cannot ${use}`,
    );
  }

  /** For RSA, which would not authenticate associated data. @throws StrongroomError `request.invalid` */
  requireNoData(associatedData: Uint8Array): void {
    if (associatedData.length > 0)
      throw invalid(`keys of the type ${this.record.type} do not support associated data`);
  }

  /** The version to encrypt or sign with. @param requested 0: the latest. @throws StrongroomError `request.invalid` */
  forMaking(requested: number): { readonly number: number; readonly version: OpenVersion } {
    const { latest, minEncryption = 0, minDecryption } = this.record;
    const number = requested === 0 ? latest : requested;
    if (number > latest) throw invalid(`its latest version is ${latest}`);
    if (minEncryption > latest) throw isUsedUp();
    if (number < Math.max(minEncryption, minDecryption)) throw tooOld(number);
    const version = this.#version(number);
    if (version.readers[0] !== version) throw tooOld(number);
    return { number, version };
  }

  /** The versions that a ciphertext or signature may have been made with. @throws StrongroomError `request.invalid` */
  forReading(number: number, context?: Uint8Array): readonly OpenVersion[] {
    const { latest, minDecryption } = this.record;
    if (number > latest)
      throw invalid(
        `invalid ciphertext or signature: the key has no version ${number} yet, the latest is ${latest}`,
      );
    if (number < minDecryption) throw tooOld(number);
    const { readers } = this.#version(number);
    if (readers.length === 0) throw tooOld(number);
    if (readers.length === 1 || context?.length !== 0) return readers;
    const underived = readers.filter(({ isDerived }) => !isDerived);
    return underived.length === 0 ? readers : underived;
  }

  /** The private key of a version, which may be in an HSM. @throws StrongroomError `request.invalid`, `hsm.*` */
  privateKey(version: OpenVersion): PrivateKey {
    const { storage, mount, signal } = this.#c;
    const key =
      version.managedKey === undefined
        ? version.privateKey
        : this.#managed?.find(storage, mount, version.managedKey, signal);
    if (key === undefined) throw invalid('only the public key of this version is stored');
    return key;
  }

  #version(number: number): OpenVersion {
    return this.#open.version(this.#c, this.#name, number);
  }
}

/** @throws StrongroomError `transit.unknown-key`, `transit.refused` */
export function useKey(c: ReadContext, name: string, managed?: ManagedKeys): KeyInUse {
  const open = readKey(c, name);
  if (open === undefined) throw unknownKey();
  return new KeyInUse(c, name, open, managed);
}

/** Whether the key's latest version has reached its limit of encrypted messages (see `countSample`). */
function isUsedUp() {
  return refused(
    'encrypt with',
    'its latest version has reached the safe limit of encryptions, import the next one',
  );
}

function tooOld(version: number) {
  return invalid(`version ${version} is too old, it is below the key's minimum version`);
}
