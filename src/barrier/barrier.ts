/**
 * The barrier.
 *
 * Disks are stolen, backups are copied, and an attacker may be able to write to either. So stored data must reveal
 * neither values nor names, and nobody without the keys may change what a path returns. Yet the store has to look up
 * keys and list folders, and a sealed node has to replicate, all without a key. So the leader encrypts before it
 * proposes, and every node stores the same ciphertext.
 *
 * Names are encrypted one by one, deterministically within their folder (SIV, `sealed-segment.ts`). The same path
 * always gives the same store key, so a lookup needs no index, and a folder is a range of keys. The same name in
 * another folder looks unrelated. The price is that a thief of the disk learns the shape of the tree: how many names a
 * folder has, and roughly how long they are.
 *
 * Values are encrypted with XChaCha20-Poly1305, with their whole location as additional data. Otherwise an attacker
 * could copy a record that they control over one that they don't, such as a policy. That cipher doesn't commit to its
 * key, so each value also has a commitment to key and location (`committing-aead.ts`). Nonces depend on the plaintext,
 * too, so a cloned virtual machine never uses one for two different values (`hedged-nonce.ts`).
 *
 * A value's key is derived from two keys: that of its epoch, and that of its namespace. So a new epoch changes the key
 * of all new writes at once, while old values stay readable until they are rewrapped. Deleting one namespace key makes
 * a tenant's data unreadable, except in backups that still have it. Names depend only on the namespace key, because a
 * lookup must find them in every epoch. The root key encrypts the keyring and no value, so replacing it rewrites no
 * data. The keyring has the epochs' keys, and encrypts each namespace's key as a record of its own, which is loaded when
 * it is needed (`namespace-key-record.ts`).
 *
 * The barrier doesn't hide the lengths of values or when they are written. Nor does it notice an old value that is put
 * back in its own location, because a value has to stay readable after a restore.
 * See "What leaks" in docs/concepts/security-model.md, which also has the formats and the limits.
 */

import type { SecretBytes } from '../lib/index.ts';
import type { Keyring } from './keyring.ts';
import type { Location, Uuid } from './location.ts';
import type { SecretLabel } from './own-keys.ts';

/** A store key, seen from a folder above it. */
export interface Child {
  /** The name directly below the folder. */
  readonly name: string;
  /** The store key of that name itself: a prefix of everything below it. */
  readonly key: Uint8Array;
  /** Whether the store key lies further down than that name. */
  readonly isDeeper: boolean;
}

/**
 * The encryption layer between storage (plaintext) and the store (ciphertext). It is synchronous, because a key is
 * either in memory or one read away. Disposal overwrites the keys, and every later call throws `barrier.sealed`.
 *
 * A call for a namespace without a key throws `barrier.no-namespace-key`. A call with an invalid location throws
 * `request.invalid`.
 */
export interface Barrier extends Disposable {
  /**
   * The store key of a location: deterministic, so that lookup works on ciphertext. Shared with the
   * barrier's cache: never change its bytes.
   */
  sealLocation(location: Location): Uint8Array;
  /** Like `sealLocation`, but without caching, so that a name that is only written displaces none that is read. */
  sealLocationOnce(location: Location): Uint8Array;
  /** Removes the name of an absent or deleted record from the cache. It changes no result. */
  forgetLocation(location: Location): void;
  /**
   * Returns a view of this barrier with its own small cache of names, for scans that see most names once, so that they
   * do not displace the names that requests use. It is sealed together with this one, and never disposed itself.
   */
  aside(): Barrier;
  /** Decrypts a store key to its location. @throws StrongroomError `barrier.tampered` */
  openLocation(key: Uint8Array): Location;
  /** The store keys of everything strictly below a folder. */
  rangeBelow(folder: Location): { readonly start: Uint8Array; readonly end: Uint8Array };
  /** Opens only the one name of `key` that lies directly below `folder`. @throws StrongroomError `barrier.tampered` */
  childOf(folder: Location, key: Uint8Array): Child;

  sealValue(location: Location, plaintext: Uint8Array): Uint8Array;
  /** Decrypts a stored value. @throws StrongroomError `barrier.tampered` when it was changed, moved or swapped. */
  openValue(location: Location, ciphertext: Uint8Array): Uint8Array;
  /**
   * Like `openValue`, but without a copy, for a value that is decoded at once. `read` receives plaintext that is
   * overwritten as soon as `read` returns, so it must not keep a view of it, and must not call the barrier.
   * @throws StrongroomError `barrier.tampered`, and any error of `read`.
   */
  readValue<T>(location: Location, ciphertext: Uint8Array, read: (plaintext: Uint8Array) => T): T;
  /**
   * Like `readValue`, but cached, for values that requests read repeatedly and that are not secret themselves. `decode`
   * runs once, and its result is cached with the location's name until the value changes or the node is sealed. So
   * nobody may modify the result, and all values of one kind need the same `decode` function.
   * @throws as `readValue`
   */
  recallValue<T>(
    location: Location,
    ciphertext: Uint8Array,
    decode: (plaintext: Uint8Array) => T,
  ): T;
  /** The cached result of `recallValue`; undefined if there is none. Never opens anything. */
  recalledValue<T>(
    location: Location,
    ciphertext: Uint8Array,
    decode: (plaintext: Uint8Array) => T,
  ): T | undefined;
  /** Caches a value that was just sealed for `recallValue`. It does not matter whether the value is ever stored. */
  rememberValue<T>(
    location: Location,
    sealed: { readonly ciphertext: Uint8Array; readonly plaintext: Uint8Array },
    decode: (plaintext: Uint8Array) => T,
  ): void;

  /** Whether a namespace has a key. @throws StrongroomError `barrier.tampered` if its record is damaged. */
  hasNamespace(namespace: Uuid): boolean;

  /** The epoch that new values are sealed under. */
  readonly epoch: number;
  /**
   * Whether the keyring still has an epoch. Values of a dropped epoch can no longer be opened. No stored value has such
   * an epoch, but a past change that a watcher is still to receive may.
   */
  hasEpoch(epoch: number): boolean;
  /**
   * The epoch that the header of `ciphertext` names, for the rewrap sweeper. Only opening the value proves it.
   * @throws StrongroomError `barrier.tampered` when it has no header of this format.
   */
  epochOf(ciphertext: Uint8Array): number;

  /**
   * Derives 32 bytes that depend only on this cluster's keyring and are equal on all nodes and in all epochs: a key for
   * a separate purpose, such as the audit log's hashes. `own-keys.ts` says which of them a compromise replaces. The caller
   * disposes it.
   */
  deriveSecret(label: SecretLabel): SecretBytes;
  /**
   * A number that changes when derived secrets are replaced; 0 at first. Check it before trusting a cached result.
   * @throws StrongroomError `seal.sealed` after `markLeaked`.
   */
  secretsVersion(): number;
  /** Refuses `sealValue` and `secretsVersion` until the next keyring, because the cluster has replaced these keys. */
  markLeaked(): void;

  /**
   * Replaces the keys by those of a changed keyring (copied; the caller disposes its own).
   * @throws StrongroomError `barrier.keyring-stale` when it is older than the present one.
   */
  useKeyring(keyring: Keyring): void;
  /** Overwrites the loaded namespace keys, and forgets what they decrypted. Call it when a key record was deleted. */
  forgetNamespaceKeys(): void;
}
