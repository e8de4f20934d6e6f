import { hex, latin1Text, lengthPrefixed, StrongroomError, utf8Bytes } from '../lib/index.ts';
import { copyOfKeyring, type Keyring } from './keyring.ts';
import { isSameUuid, type Uuid } from './location.ts';
import { keyedHash } from './message-buffer.ts';
import {
  namespaceKeyRecord,
  type ReadKeyRecord,
  unwrapNamespaceKey,
} from './namespace-key-record.ts';
import { LASTING_LABELS } from './own-keys.ts';
import { NameKeys } from './sealed-segment.ts';
import { KEY_BYTES } from './sodium.ts';

/** The number of namespaces whose keys are in memory. Those of the others are loaded when needed. */
export const NAMESPACES_CACHED_MAX = 2048;

const LABELS = {
  value: utf8Bytes('strongroom/barrier/value-key/v1'),
  secret: utf8Bytes('strongroom/barrier/secret/v1'),
};

/** The key of one namespace, and those that are derived from it. */
interface NamespaceKeys {
  readonly namespace: Uuid;
  readonly key: Uint8Array;
  readonly names: NameKeys;
  /** The keys of the namespace's values, by epoch. */
  readonly values: Map<number, Uint8Array>;
}

/**
 * A keyring in use, with the keys of the namespaces that were used last. A key is overwritten when it is evicted, so a
 * caller must be done with it before it asks for one of another namespace. All are overwritten on disposal.
 */
export class KeyCache implements Disposable {
  readonly #keyring: Keyring;
  readonly #readKeyRecord: ReadKeyRecord;
  /** By the namespace's uuid, as Latin-1 text. The least recently used comes first. */
  readonly #loaded = new Map<string, NamespaceKeys>();
  /** The keys that were used last, because consecutive requests are often for the same namespace. */
  #latest: NamespaceKeys | undefined;

  /** Copies the keys of `keyring`. */
  constructor(keyring: Keyring, readKeyRecord: ReadKeyRecord) {
    this.#keyring = copyOfKeyring(keyring);
    this.#readKeyRecord = readKeyRecord;
  }

  /** Returns an empty cache over the same records, and by default the same keyring. */
  renewed(keyring = this.#keyring): KeyCache {
    return new KeyCache(keyring, this.#readKeyRecord);
  }

  get generation(): number {
    return this.#keyring.generation;
  }

  get epoch(): number {
    return this.#keyring.epoch;
  }

  get replacedAt(): number {
    return this.#keyring.replacedAt;
  }

  hasEpoch(epoch: number): boolean {
    return this.#keyring.reveal().epochKeys.has(epoch);
  }

  hasNamespace(namespace: Uuid): boolean {
    return this.#find(namespace) !== undefined;
  }

  nameKeys(namespace: Uuid): NameKeys {
    return this.#require(namespace).names;
  }

  /**
   * The key of one namespace's values in one epoch: BLAKE2b(epoch key, namespace key, uuid), so that it is lost when
   * either is destroyed. `undefined` when the keyring has no such epoch.
   */
  valueKey(namespace: Uuid, epoch: number): Uint8Array | undefined {
    const keys = this.#require(namespace);
    const known = keys.values.get(epoch);
    if (known !== undefined) return known;
    const epochKey = this.#keyring.reveal().epochKeys.get(epoch);
    if (epochKey === undefined) return undefined;
    const input = lengthPrefixed(LABELS.value, keys.key, namespace);
    const key = keyedHash(KEY_BYTES, epochKey, input);
    input.fill(0);
    keys.values.set(epoch, key);
    return key;
  }

  secret(label: string): Uint8Array {
    const { secretsKey, authentication } = this.#keyring.reveal();
    const source = LASTING_LABELS.has(label) ? secretsKey : (authentication?.key ?? secretsKey);
    return keyedHash(KEY_BYTES, source, lengthPrefixed(LABELS.secret, utf8Bytes(label)));
  }

  [Symbol.dispose](): void {
    for (const keys of this.#loaded.values()) overwrite(keys);
    this.#loaded.clear();
    this.#latest = undefined;
    this.#keyring[Symbol.dispose]();
  }

  #require(namespace: Uuid): NamespaceKeys {
    const keys = this.#find(namespace);
    if (keys !== undefined) return keys;
    throw new StrongroomError(
      'barrier.no-namespace-key',
      'Cannot encrypt or decrypt: the key of this namespace was destroyed',
      { details: { namespace: hex(namespace) } },
    );
  }

  /** A missing key is not remembered, so a namespace that is created later needs no notice. */
  #find(namespace: Uuid): NamespaceKeys | undefined {
    if (this.#latest !== undefined && isSameUuid(this.#latest.namespace, namespace)) {
      return this.#latest;
    }
    const name = latin1Text(namespace);
    const keys = this.#loaded.get(name) ?? this.#load(namespace);
    if (keys === undefined) return undefined;
    this.#loaded.delete(name);
    this.#loaded.set(name, keys);
    this.#latest = keys;
    if (this.#loaded.size > NAMESPACES_CACHED_MAX) this.#evictOldest();
    return keys;
  }

  #load(namespace: Uuid): NamespaceKeys | undefined {
    const key = this.#namespaceKey(namespace);
    if (key === undefined) return undefined;
    const names = new NameKeys(key, namespace);
    return { namespace: Uint8Array.from(namespace), key, names, values: new Map() };
  }

  #namespaceKey(namespace: Uuid): Uint8Array | undefined {
    const inKeyring = this.#keyring.reveal().namespaceKeys.get(hex(namespace));
    if (inKeyring !== undefined) return Uint8Array.from(inKeyring);
    if (!this.#keyring.hasKeyRecords) return undefined;
    const record = this.#readKeyRecord(namespaceKeyRecord(namespace));
    return record && unwrapNamespaceKey(this.#keyring, namespace, record);
  }

  #evictOldest(): void {
    const [oldest] = this.#loaded;
    if (oldest === undefined) return;
    this.#loaded.delete(oldest[0]);
    overwrite(oldest[1]);
  }
}

function overwrite({ key, names, values }: NamespaceKeys): void {
  key.fill(0);
  names[Symbol.dispose]();
  for (const value of values.values()) value.fill(0);
}
