import {
  ByteSlab,
  concatBytes,
  latin1Text,
  lengthPrefixed,
  type Random,
  RecentCache,
  SecretBytes,
  StrongroomError,
  utf8Bytes,
  utf8Text,
} from '../lib/index.ts';
import type { Barrier, Child } from './barrier.ts';
import {
  readCommitted,
  SEALED_OVERHEAD_BYTES,
  sealCommitted,
  type WriteAad,
} from './committing-aead.ts';
import { HedgedNonces } from './hedged-nonce.ts';
import { KeyCache } from './key-cache.ts';
import type { Keyring } from './keyring.ts';
import { isSameUuid, type Location, type Uuid } from './location.ts';
import { LocationCache, type LocationSealer } from './location-cache.ts';
import {
  checkLocation,
  checkLocationKey,
  LOCATION_HEAD_BYTES,
  locationHead,
  ownerOfKey,
  SEALED_SPACE,
  SEGMENTS_MAX,
} from './location-key.ts';
import type { ReadKeyRecord } from './namespace-key-record.ts';
import type { SecretLabel } from './own-keys.ts';
import { isSealWrapped, noSealWrapKey, type SealWrapKey, wrappedValueKey } from './seal-wrapped.ts';
import { openSegment, sealSegment, segmentLengthAt } from './sealed-segment.ts';
import { NONCE_BYTES } from './sodium.ts';

const VALUE_FORMAT = 1;
/** The format of seal-wrapped values. It has the usual layout, but its key also requires the seal's HSMs. */
const WRAPPED_VALUE_FORMAT = 2;
/** format (1) | epoch (4), before the sealed message. */
const VALUE_HEAD_BYTES = 5;
const VALUE_LABEL = utf8Bytes('strongroom/barrier/value/v1');
/** The largest value that is cached in decoded form. Longer ones would fill the memory. */
const RECALLED_BYTES_MAX = 512;
/**
 * Cached names, each a few hundred bytes. A secret has two or three sealed names: for its history, and for the versions
 * in use. Opened names are used for lists.
 */
const NAMES_CACHED_MAX = { sealed: 65_536, opened: 16_384 } as const;
/** The name cache size of a barrier from `aside`: enough for the folders that the scanned records share. */
const NAMES_ASIDE_MAX = 512;
/** Enough for a login, which reads records of its auth method, of identities and of tokens. */
const CONTEXTS_CACHED_MAX = 4;

/** How many bytes longer a sealed value is than its plaintext. */
export const VALUE_OVERHEAD_BYTES = VALUE_HEAD_BYTES + SEALED_OVERHEAD_BYTES;

export interface BarrierOptions {
  /** The barrier copies the keyring, so the caller still has to dispose it. */
  readonly keyring: Keyring;
  /** Supplies the keys of namespaces. Without it, only those in the keyring itself can be used. */
  readonly readKeyRecord?: ReadKeyRecord;
  readonly random: Random;
  /** The limit of each cache of names, instead of the default. */
  readonly namesCachedMax?: number;
  /** Supplies the key for values of seal-wrapped mounts, which cannot be opened without it. */
  readonly sealWrapKey?: SealWrapKey | undefined;
  /** Whether the cluster has a newer keyring, so that an unknown epoch proves no damage. */
  readonly isKeyringOld?: () => boolean;
}

/** Creates a barrier. `loadSodium()` must have resolved before. */
export function createBarrier(options: BarrierOptions): Barrier {
  const { keyring, random, namesCachedMax, sealWrapKey = noSealWrapKey, isKeyringOld } = options;
  const keys = new KeyCache(keyring, options.readKeyRecord ?? (() => undefined));
  const held = {
    keys,
    nonces: new HedgedNonces(random),
    sealWrapKey,
    isKeyringOld,
    isLeaked: false,
  };
  const { sealed, opened } = NAMES_CACHED_MAX;
  return new KeyringBarrier(held, {
    sealed: namesCachedMax ?? sealed,
    opened: namesCachedMax ?? opened,
  });
}

/** State that a barrier shares with those that its `aside` creates. */
interface SharedDeps {
  keys: KeyCache | undefined;
  isLeaked: boolean;
  readonly nonces: HedgedNonces;
  readonly sealWrapKey: SealWrapKey;
  readonly isKeyringOld: BarrierOptions['isKeyringOld'];
}

class KeyringBarrier implements Barrier {
  readonly #held: SharedDeps;
  /** The keys that the cached names belong to. */
  #keysOfNames: KeyCache | undefined;
  /** Store keys and values have separate slabs, because only store keys stay in the cache. */
  readonly #slabs = { places: new ByteSlab(), values: new ByteSlab() };
  /** The newest first. They hold no keys. */
  readonly #contexts: ValueContext[] = [];
  readonly #sealedLocations: LocationCache;
  /** The last location that passed the check. */
  #checked: Location | undefined;
  /** Maps the store key of a name, as one string, to the name. */
  readonly #openedNames: RecentCache<string, string>;

  constructor(held: SharedDeps, namesMax: { readonly sealed: number; readonly opened: number }) {
    this.#held = held;
    this.#keysOfNames = held.keys;
    this.#sealedLocations = new LocationCache(this.#locationSealer(), namesMax.sealed);
    this.#openedNames = new RecentCache({
      sizeMax: namesMax.opened,
      budget: { part: 'names', entryBytes: 250 },
    });
  }

  aside(): Barrier {
    return new KeyringBarrier(this.#held, { sealed: NAMES_ASIDE_MAX, opened: NAMES_ASIDE_MAX });
  }

  get epoch(): number {
    return this.#unsealed().epoch;
  }

  hasEpoch(epoch: number): boolean {
    return this.#unsealed().hasEpoch(epoch);
  }

  hasNamespace(namespace: Uuid): boolean {
    return this.#unsealed().hasNamespace(namespace);
  }

  forgetNamespaceKeys(): void {
    using present = this.#unsealed();
    this.#held.keys = present.renewed();
    this.#forgetNames();
  }

  useKeyring(keyring: Keyring): void {
    const present = this.#unsealed();
    if (keyring.generation < present.generation) {
      throw new StrongroomError(
        'barrier.keyring-stale',
        `Cannot go back from keyring generation ${present.generation} to ${keyring.generation}`,
      );
    }
    this.#held.keys = present.renewed(keyring);
    this.#held.isLeaked = false;
    present[Symbol.dispose]();
  }

  sealLocation(location: Location): Uint8Array {
    return this.#locationKey(location);
  }

  sealLocationOnce(location: Location): Uint8Array {
    this.#unsealed();
    return this.#sealedLocations.keyOnce(location);
  }

  forgetLocation(location: Location): void {
    this.#sealedLocations.forget(location);
  }

  rangeBelow(folder: Location): { readonly start: Uint8Array; readonly end: Uint8Array } {
    const key = this.#locationKey(folder);
    return {
      start: concatBytes(key, Uint8Array.of(0)),
      end: concatBytes(key, Uint8Array.of(0xff)),
    };
  }

  openLocation(key: Uint8Array): Location {
    if (key.length < LOCATION_HEAD_BYTES || key[0] !== SEALED_SPACE) throw tamperedName();
    const { namespace, mount } = ownerOfKey(key);
    const path: string[] = [];
    let at = LOCATION_HEAD_BYTES;
    while (at < key.length) {
      const length = segmentLengthAt(key, at);
      if (length === undefined || path.length >= SEGMENTS_MAX) throw tamperedName();
      path.push(this.#openName(namespace, key, at, length));
      at += length;
    }
    // In a key without names, only this check can detect a changed uuid.
    if (!this.#unsealed().hasNamespace(namespace)) throw tamperedName();
    return { namespace, mount, kind: key[LOCATION_HEAD_BYTES - 1] ?? 0, path };
  }

  childOf(folder: Location, key: Uint8Array): Child {
    const parent = this.#locationKey(folder);
    const length = segmentLengthAt(key, parent.length);
    if (length === undefined || Buffer.compare(parent, key.subarray(0, parent.length)) !== 0) {
      throw tamperedName();
    }
    const end = parent.length + length;
    return {
      name: this.#openName(folder.namespace, key, parent.length, length),
      key: key.slice(0, end),
      isDeeper: key.length > end,
    };
  }

  sealValue(location: Location, plaintext: Uint8Array): Uint8Array {
    this.#check(location);
    const { epoch } = this.#trusted();
    const context = this.#contextOf(epoch, location);
    const key = this.#valueKey(context);
    try {
      return sealCommitted({
        head: context.head,
        key,
        nonce: this.#held.nonces.next(plaintext),
        aad: valueAad(location, context),
        plaintext,
        slab: this.#slabs.values,
      });
    } finally {
      if (context.isWrapped) key.fill(0);
    }
  }

  openValue(location: Location, ciphertext: Uint8Array): Uint8Array {
    // Plaintext gets its own memory, never a part of a shared block.
    return this.readValue(location, ciphertext, (plaintext) => plaintext.slice());
  }

  readValue<T>(location: Location, ciphertext: Uint8Array, read: (plaintext: Uint8Array) => T): T {
    this.#unsealed();
    if (!this.#sealedLocations.isLatest(location)) this.#check(location);
    const epoch = this.epochOf(ciphertext);
    const context = this.#contextOf(epoch, location);
    // The additional data has the expected header, so the stored one must be compared.
    if (ciphertext[0] !== context.head[0]) throw noValidHeader();
    const key = this.#valueKey(context);
    const aad = valueAad(location, context);
    const opening = { sealed: ciphertext, headBytes: VALUE_HEAD_BYTES, key, aad };
    let opened: ReturnType<typeof readCommitted<T>>;
    try {
      opened = readCommitted(opening, read);
    } finally {
      if (context.isWrapped) key.fill(0);
    }
    if (opened.kind === 'opened') return opened.plaintext;
    throw new StrongroomError(
      'barrier.tampered',
      opened.kind === 'changed'
        ? 'Cannot decrypt a stored value: its bytes were changed'
        : 'Cannot decrypt a stored value: it was encrypted for another location or under another key (docs/guides/problems/damaged-records.md)',
      // After a restore, the latest keyring may have another key for the same epoch.
      { details: this.#held.isKeyringOld?.() === true ? { epoch, isKeyringOld: true } : { epoch } },
    );
  }

  recallValue<T>(
    location: Location,
    ciphertext: Uint8Array,
    decode: (plaintext: Uint8Array) => T,
  ): T {
    this.#unsealed();
    // Seal-wrapped values are not cached, because they would outlast the key, which the seal can withdraw.
    if (isSealWrapped(location.mount)) return this.readValue(location, ciphertext, decode);
    const name = this.#sealedLocations.name(location);
    const known = name.opened;
    if (known?.decode === decode && hasNonce(ciphertext, known.nonce)) return known.value as T;
    const value = this.readValue(location, ciphertext, decode);
    name.opened =
      ciphertext.length > RECALLED_BYTES_MAX
        ? undefined
        : { nonce: nonceOf(ciphertext), decode, value };
    return value;
  }

  recalledValue<T>(
    location: Location,
    ciphertext: Uint8Array,
    decode: (plaintext: Uint8Array) => T,
  ): T | undefined {
    this.#unsealed();
    const known = this.#sealedLocations.name(location).opened;
    const isSame = known?.decode === decode && hasNonce(ciphertext, known.nonce);
    return isSame ? (known.value as T) : undefined;
  }

  rememberValue<T>(
    location: Location,
    { ciphertext, plaintext }: { readonly ciphertext: Uint8Array; readonly plaintext: Uint8Array },
    decode: (plaintext: Uint8Array) => T,
  ): void {
    this.#unsealed();
    if (isSealWrapped(location.mount) || ciphertext.length > RECALLED_BYTES_MAX) return;
    this.#sealedLocations.name(location).opened = {
      nonce: nonceOf(ciphertext),
      decode,
      value: decode(plaintext),
    };
  }

  epochOf(ciphertext: Uint8Array): number {
    const isKnown = ciphertext[0] === VALUE_FORMAT || ciphertext[0] === WRAPPED_VALUE_FORMAT;
    if (!isKnown || ciphertext.length < VALUE_OVERHEAD_BYTES) throw noValidHeader();
    const byte = (at: number) => ciphertext[at] ?? 0;
    return ((byte(1) << 24) | (byte(2) << 16) | (byte(3) << 8) | byte(4)) >>> 0;
  }

  deriveSecret(label: SecretLabel): SecretBytes {
    return SecretBytes.take(this.#unsealed().secret(label));
  }

  secretsVersion(): number {
    return this.#trusted().replacedAt;
  }

  markLeaked(): void {
    this.#held.isLeaked = true;
  }

  [Symbol.dispose](): void {
    this.#held.keys?.[Symbol.dispose]();
    this.#held.keys = undefined;
    this.#held.nonces[Symbol.dispose]();
    this.#forgetNames();
  }

  #forgetNames(): void {
    this.#keysOfNames = this.#held.keys;
    this.#sealedLocations.clear();
    this.#checked = undefined;
    this.#openedNames.clear();
  }

  /** Caches the last contexts, because consecutive requests are often for the same mounts. */
  #contextOf(epoch: number, { namespace, mount }: Location): ValueContext {
    for (const known of this.#contexts) {
      const isSame =
        known.epoch === epoch &&
        isSameUuid(known.mount, mount) &&
        isSameUuid(known.namespace, namespace);
      if (isSame) return known;
    }
    const context = valueContext(epoch, namespace, mount);
    if (this.#contexts.unshift(context) > CONTEXTS_CACHED_MAX) this.#contexts.pop();
    return context;
  }

  /** Returns the key of a value. For a seal-wrapped mount, the caller must overwrite it after use. */
  #valueKey({ epoch, namespace, mount, isWrapped }: ValueContext): Uint8Array {
    const key = this.#unsealed().valueKey(namespace, epoch);
    if (key === undefined) throw unknownEpoch(epoch, this.#held.isKeyringOld?.() === true);
    return isWrapped ? wrappedValueKey(this.#held.sealWrapKey(epoch), key, mount) : key;
  }

  /** Validates a location, unless it was the last one: a writer passes the same object for the key and the value. */
  #check(location: Location): void {
    if (location === this.#checked) return;
    checkLocation(location);
    this.#checked = location;
  }

  /** Returns the keys, and clears the name caches if the keys have changed. Call it before reading a cached name. */
  #unsealed(): KeyCache {
    const { keys } = this.#held;
    // The cache must not return names of a namespace whose key is gone.
    if (keys !== this.#keysOfNames) this.#forgetNames();
    if (keys === undefined) {
      throw new StrongroomError('barrier.sealed', 'Cannot read or write: this node is sealed');
    }
    return keys;
  }

  #trusted(): KeyCache {
    if (!this.#held.isLeaked) return this.#unsealed();
    throw new StrongroomError(
      'seal.sealed',
      'Cannot use the keys of this node: they were replaced after a compromise, and it does not have the new ones yet; retry, or use another node',
    );
  }

  #locationSealer(): LocationSealer {
    return {
      check: (location) => {
        this.#check(location);
        // Throws for a namespace without a key, before any of its names can be cached.
        this.#unsealed().nameKeys(location.namespace);
      },
      head: locationHead,
      name: (location, folder, name) => this.#sealName(location, folder, name, this.#slabs.places),
      nameOnce: (location, folder, name) =>
        this.#sealName(location, folder, name, this.#slabs.values),
      copy: (key) => {
        const copy = this.#slabs.places.take(key.length);
        copy.set(key);
        return copy;
      },
    };
  }

  #sealName(location: Location, folder: Uint8Array, name: string, slab: ByteSlab): Uint8Array {
    const key = sealSegment(this.#unsealed().nameKeys(location.namespace), folder, name, slab);
    checkLocationKey(key);
    return key;
  }

  #locationKey(location: Location): Uint8Array {
    this.#unsealed();
    return this.#sealedLocations.key(location);
  }

  /** Opens the segment that fills `[at, at + length)` of a store key. */
  #openName(namespace: Uint8Array, key: Uint8Array, at: number, length: number): string {
    const end = at + length;
    const keys = this.#unsealed();
    const sealed = latin1Text(key.subarray(0, end));
    const known = this.#openedNames.get(sealed);
    if (known !== undefined) return known;
    if (!keys.hasNamespace(namespace)) throw tamperedName();
    const nameKeys = keys.nameKeys(namespace);
    const bytes = openSegment(nameKeys, key.subarray(0, at), key.subarray(at, end));
    if (bytes === undefined) throw tamperedName();
    const name = utf8Text(bytes);
    this.#openedNames.set(sealed, name);
    return name;
  }
}

function valueHead(epoch: number, isWrapped: boolean): Uint8Array {
  const head = new Uint8Array(VALUE_HEAD_BYTES);
  head[0] = isWrapped ? WRAPPED_VALUE_FORMAT : VALUE_FORMAT;
  new DataView(head.buffer).setUint32(1, epoch);
  return head;
}

/** Facts that all values of one mount and epoch share. */
interface ValueContext {
  readonly epoch: number;
  readonly namespace: Uuid;
  readonly mount: Uuid;
  /**
   * Whether the mount is seal-wrapped. This comes from the mount's id and not from the value, so an attacker who has
   * only the keyring cannot plant a value there.
   */
  readonly isWrapped: boolean;
  /** The header in front of each value. */
  readonly head: Uint8Array;
  /** The beginning of the AAD. */
  readonly aad: Uint8Array;
}

function valueContext(epoch: number, namespace: Uuid, mount: Uuid): ValueContext {
  const isWrapped = isSealWrapped(mount);
  const head = valueHead(epoch, isWrapped);
  return {
    epoch,
    namespace: Uint8Array.from(namespace),
    mount: Uint8Array.from(mount),
    isWrapped,
    head,
    aad: lengthPrefixed(VALUE_LABEL, head, namespace, mount),
  };
}

/** What a value is bound to. This excludes the Raft index, because a rewrapped value or a restored backup must open. */
function valueAad(location: Location, context: ValueContext): WriteAad {
  return (draft) => {
    draft.bytes(context.aad);
    draft.bytePart(location.kind);
    for (const segment of location.path) draft.textPart(segment);
  };
}

function nonceOf(ciphertext: Uint8Array): Uint8Array {
  return Uint8Array.from(ciphertext.subarray(VALUE_HEAD_BYTES, VALUE_HEAD_BYTES + NONCE_BYTES));
}

function hasNonce(ciphertext: Uint8Array, nonce: Uint8Array): boolean {
  for (let at = 0; at < NONCE_BYTES; at++)
    if (ciphertext[VALUE_HEAD_BYTES + at] !== nonce[at]) return false;
  return true;
}

function noValidHeader(): StrongroomError {
  return new StrongroomError(
    'barrier.tampered',
    'Cannot decrypt a stored value: it has no valid header',
  );
}

function tamperedName(): StrongroomError {
  return new StrongroomError(
    'barrier.tampered',
    'Cannot decrypt a stored name: it was changed, moved, or encrypted under another key',
  );
}

function unknownEpoch(epoch: number, isKeyringOld: boolean): StrongroomError {
  return new StrongroomError(
    'barrier.tampered',
    `Cannot decrypt a stored value: the keyring has no epoch ${epoch}, the value was changed or the keyring is older than it (docs/guides/problems/damaged-records.md)`,
    { details: { epoch, ...(isKeyringOld && { isKeyringOld }) } },
  );
}
