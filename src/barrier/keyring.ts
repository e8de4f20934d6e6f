import { hex, invalidRequest, invariant, type Random, StrongroomError } from '../lib/index.ts';
import type { Uuid } from './location.ts';
import { KEY_BYTES } from './sodium.ts';

/** The most epochs in a keyring, including old ones that are not swept yet. */
export const EPOCHS_MAX = 64;
/** The limit for restores and compromises, which cannot wait for a sweep. It needs an authentication key's format. */
export const URGENT_EPOCHS_MAX = 256;
/** The most namespace keys in the keyring itself, which is one record and one Raft entry. Key records have no limit. */
export const NAMESPACES_MAX = 4096;
export const UUID_BYTES = 16;

export interface KeyringContent {
  /** The keyring's version, which increases with every change, so that an older keyring is recognized. */
  readonly generation: number;
  /** The epoch that new values are sealed under: always the highest. */
  readonly epoch: number;
  /** The source of the audit log's hash key. It never changes. */
  readonly secretsKey: Uint8Array;
  /**
   * The source of all other derived secrets, and the epoch that was added when a compromise replaced it; 0: never.
   * Keyrings of earlier releases lack it, and use the secrets key.
   */
  readonly authentication?: { readonly replacedAt: number; readonly key: Uint8Array } | undefined;
  /** The 32-byte key of each epoch, in ascending order. */
  readonly epochKeys: ReadonlyMap<number, Uint8Array>;
  /** The 32-byte keys of namespaces that have no key record, by uuid in hex. */
  readonly namespaceKeys: ReadonlyMap<string, Uint8Array>;
  /** The 32-byte keys that encrypt key records, by number in ascending order. Empty until the first such record. */
  readonly wrappingKeys: ReadonlyMap<number, Uint8Array>;
  /** Under dual control: who must consent. It is public, but only the root key can change or remove it here. */
  readonly custodians?: Uint8Array | undefined;
}

/**
 * The keys between root and values. A value's key comes from two of them: the epoch's and the namespace's. So a new
 * epoch changes every key at once, and deleting one namespace key makes one tenant's data unreadable for good. Names
 * are sealed under the namespace's key alone, because a look-up must still find a location in a later epoch.
 *
 * Immutable: `addEpoch` and similar functions return a new keyring with copies of the keys, so that a change can be
 * sealed and committed before it is used. Dispose each one.
 */
export class Keyring implements Disposable {
  readonly #content: KeyringContent;

  /** Takes ownership of the key bytes. */
  constructor(content: KeyringContent) {
    this.#content = content;
  }

  get generation(): number {
    return this.#content.generation;
  }

  get epoch(): number {
    return this.#content.epoch;
  }

  get epochs(): readonly number[] {
    return [...this.#content.epochKeys.keys()];
  }

  /** The epoch with which the authentication key was last replaced; 0: never. */
  get replacedAt(): number {
    return this.#content.authentication?.replacedAt ?? 0;
  }

  /** Whether the keyring's format can store another epoch. */
  get hasCapacity(): boolean {
    const { epochKeys, authentication } = this.#content;
    return epochKeys.size < (authentication === undefined ? EPOCHS_MAX : URGENT_EPOCHS_MAX);
  }

  get custodians(): Uint8Array | undefined {
    return this.#content.custodians;
  }

  /** Whether namespace keys are stored in records of their own: see `namespace-key-record.ts`. */
  get hasKeyRecords(): boolean {
    return this.#content.wrappingKeys.size > 0;
  }

  /** The uuids of the namespaces whose keys are in the keyring itself, in hex. */
  get namespaces(): readonly string[] {
    return [...this.#content.namespaceKeys.keys()];
  }

  hasNamespace(namespace: Uuid): boolean {
    return this.#content.namespaceKeys.has(hex(namespace));
  }

  /** The wrapping key for new key records, with its number. For use in this folder only. */
  newestWrappingKey(): readonly [number, Uint8Array] {
    const newest = [...this.#content.wrappingKeys].at(-1);
    invariant(newest !== undefined, 'Key records need a wrapping key', {});
    return newest;
  }

  /** The keys themselves, for use in this folder only: valid until disposal. */
  reveal(): KeyringContent {
    return this.#content;
  }

  [Symbol.dispose](): void {
    this.#content.secretsKey.fill(0);
    this.#content.authentication?.key.fill(0);
    for (const key of this.#content.epochKeys.values()) key.fill(0);
    for (const key of this.#content.namespaceKeys.values()) key.fill(0);
    for (const key of this.#content.wrappingKeys.values()) key.fill(0);
  }

  toJSON(): string {
    return '[keyring]';
  }
}

/** A keyring with epoch 1 and no namespace. */
export function newKeyring(random: Random): Keyring {
  return new Keyring({
    generation: 1,
    epoch: 1,
    secretsKey: random.bytes(KEY_BYTES),
    epochKeys: new Map([[1, random.bytes(KEY_BYTES)]]),
    namespaceKeys: new Map(),
    wrappingKeys: new Map(),
  });
}

/** A copy with a new epoch, under which new values are sealed; values of older epochs still open. */
export function addEpoch(keyring: Keyring, random: Random, epochsMax = EPOCHS_MAX): Keyring {
  if (keyring.epochs.length >= epochsMax) {
    throw new StrongroomError(
      'barrier.keyring-full',
      `Cannot add an epoch: the keyring already has ${keyring.epochs.length}, wait until old ones have been rewrapped and dropped`,
    );
  }
  const content = copyOf(keyring);
  const epoch = content.epoch + 1;
  content.epochKeys.set(epoch, random.bytes(KEY_BYTES));
  return new Keyring({ ...content, epoch });
}

/** A copy that has an authentication key. That begins as the secrets key, so every derived secret stays valid. */
export function withAuthenticationKey(keyring: Keyring): Keyring {
  const content = copyOf(keyring);
  const { authentication = { replacedAt: 0, key: Uint8Array.from(content.secretsKey) } } = content;
  return new Keyring({ ...content, authentication });
}

/** A copy with a new epoch and a new authentication key. Store it only under a new root key. */
export function replaceLeakedKeys(keyring: Keyring, random: Random): Keyring {
  const content = addEpoch(keyring, random, URGENT_EPOCHS_MAX).reveal();
  content.authentication?.key.fill(0);
  const authentication = { replacedAt: content.epoch, key: random.bytes(KEY_BYTES) };
  return new Keyring({ ...content, authentication });
}

/**
 * A copy without an old epoch. Values that are still sealed under it are lost, so call it only when the sweeper found
 * none.
 * @throws StrongroomError `request.invalid` for the active epoch.
 */
export function dropEpoch(keyring: Keyring, epoch: number): Keyring {
  if (epoch === keyring.epoch) {
    throw invalidRequest(`Cannot drop epoch ${epoch}: it is the active one`);
  }
  const content = copyOf(keyring);
  dropKeys(content.epochKeys, (number) => number === epoch);
  return new Keyring(content);
}

/** A copy with a fresh random key for `namespace`. An existing key stays. */
export function addNamespaceKey(keyring: Keyring, namespace: Uuid, random: Random): Keyring {
  return addNamespaceKeys(keyring, [namespace], random);
}

/** Adds keys for several namespaces. If the keyring cannot hold all of them, none gets a key. */
export function addNamespaceKeys(
  keyring: Keyring,
  namespaces: readonly Uuid[],
  random: Pick<Random, 'bytes'>,
): Keyring {
  const content = copyOf(keyring);
  for (const namespace of namespaces) {
    if (namespace.length !== UUID_BYTES) {
      throw invalidRequest(`A namespace uuid has ${UUID_BYTES} bytes`);
    }
    if (content.namespaceKeys.has(hex(namespace))) continue;
    if (content.namespaceKeys.size >= NAMESPACES_MAX) {
      throw new StrongroomError(
        'barrier.keyring-full',
        `Cannot add a namespace: the keyring holds ${NAMESPACES_MAX}, which is its limit`,
      );
    }
    content.namespaceKeys.set(hex(namespace), random.bytes(KEY_BYTES));
  }
  return new Keyring(content);
}

/** A copy without the keys of these namespaces. */
export function removeNamespaceKey(keyring: Keyring, ...namespaces: readonly Uuid[]): Keyring {
  const content = copyOf(keyring);
  const removed = new Set(namespaces.map((namespace) => hex(namespace)));
  dropKeys(content.namespaceKeys, (name) => removed.has(name));
  return new Keyring(content);
}

/** A copy with a new wrapping key, under which key records are written; those under older ones still open. */
export function addWrappingKey(keyring: Keyring, random: Random): Keyring {
  const content = copyOf(keyring);
  content.wrappingKeys.set(
    Math.max(0, ...content.wrappingKeys.keys()) + 1,
    random.bytes(KEY_BYTES),
  );
  return new Keyring(content);
}

/** A copy with only the newest wrapping key. Key records that are still under another one are lost. */
export function dropOlderWrappingKeys(keyring: Keyring): Keyring {
  const [newest] = keyring.newestWrappingKey();
  const content = copyOf(keyring);
  dropKeys(content.wrappingKeys, (number) => number !== newest);
  return new Keyring(content);
}

/** A copy with other custodians, or with none. */
export function withCustodians(keyring: Keyring, custodians: Uint8Array | undefined): Keyring {
  return new Keyring({ ...copyOf(keyring), custodians });
}

/** An exact copy, with keys of its own. */
export function copyOfKeyring(keyring: Keyring): Keyring {
  return new Keyring({ ...copyOf(keyring), generation: keyring.generation });
}

function dropKeys<K>(keys: Map<K, Uint8Array>, isDropped: (name: K) => boolean): void {
  for (const [name, key] of keys) {
    if (!isDropped(name)) continue;
    key.fill(0);
    keys.delete(name);
  }
}

/** The content of the next generation, with keys of its own. For use in this folder only. */
export function copyOf(keyring: Keyring): KeyringContent & {
  readonly epochKeys: Map<number, Uint8Array>;
  readonly namespaceKeys: Map<string, Uint8Array>;
  readonly wrappingKeys: Map<number, Uint8Array>;
} {
  const content = keyring.reveal();
  return {
    generation: content.generation + 1,
    epoch: content.epoch,
    secretsKey: Uint8Array.from(content.secretsKey),
    authentication: content.authentication && {
      ...content.authentication,
      key: Uint8Array.from(content.authentication.key),
    },
    epochKeys: copyOfMap(content.epochKeys),
    namespaceKeys: copyOfMap(content.namespaceKeys),
    wrappingKeys: copyOfMap(content.wrappingKeys),
    custodians: content.custodians,
  };
}

function copyOfMap<K>(map: ReadonlyMap<K, Uint8Array>): Map<K, Uint8Array> {
  return new Map([...map].map(([name, key]) => [name, Uint8Array.from(key)]));
}
