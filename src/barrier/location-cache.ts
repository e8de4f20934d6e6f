import { type BudgetedCache, latin1Text, memoryBudget } from '../lib/index.ts';
import { UUID_BYTES } from './keyring.ts';
import { isSameUuid, type Location, type Uuid } from './location.ts';

/** The total size of the store keys of one generation, because long paths must not fill the memory. */
const GENERATION_BYTES_MAX = 8 * 1024 * 1024;

/** The memory of a name without its key: its objects, and on average a decoded record. */
const NAME_BYTES = 700;

/** A sealed name: its store key, and the cached names below it. */
export interface SealedName {
  readonly key: Uint8Array;
  below: Map<string, SealedName> | undefined;
  /** The decoded record of this name from the last time that it was opened, see `Barrier.recallValue`. */
  opened: OpenedValue | undefined;
}

export interface OpenedValue {
  /** The nonce of the ciphertext that held the value: no two ciphertexts share one. */
  readonly nonce: Uint8Array;
  readonly decode: (plaintext: Uint8Array) => unknown;
  readonly value: unknown;
}

/** The root folders of one mount, by kind. */
interface Mount {
  readonly namespace: Uuid;
  readonly mount: Uuid;
  readonly kinds: Map<number, SealedName>;
}

export interface LocationSealer {
  /** Throws for an invalid location. */
  check(location: Location): void;
  /** The store key of a location without names. */
  head(location: Location): Uint8Array;
  /** The store key of one name in a folder. */
  name(location: Location, folder: Uint8Array, name: string): Uint8Array;
  /** Like `name`, for a key that is not cached. It is allocated next to other short-lived data. */
  nameOnce(location: Location, folder: Uint8Array, name: string): Uint8Array;
  /** A copy of the key, allocated next to the keys that are sealed now. */
  copy(key: Uint8Array): Uint8Array;
}

/**
 * Sealed locations by their names, as a tree, so that siblings share the folder above them and a look-up builds no
 * text. It has two generations. When the young tree is full, it becomes the old one, and a hit in the old one moves the
 * name to the young. So a name survives at least `namesMax` / 2 other names after its last use. It contains only
 * locations that `check` accepted.
 */
export class LocationCache implements BudgetedCache {
  readonly #sealer: LocationSealer;
  readonly #generationMax: number;
  #young = new Generation();
  #old = new Generation();
  /** The last look-up, because a reader passes the same location object for a record's key and then for its value. */
  #latest: { readonly location: Location; readonly name: SealedName } | undefined;

  constructor(sealer: LocationSealer, namesMax: number) {
    this.#sealer = sealer;
    this.#generationMax = Math.ceil(namesMax / 2);
    memoryBudget.add('names', this);
  }

  get bytes(): number {
    const [young, old] = [this.#young, this.#old];
    return young.bytes + old.bytes + (young.names + old.names) * NAME_BYTES;
  }

  /** Forgets the oldest generation that has names. */
  shrink(): void {
    this.#old = this.#old.names === 0 ? new Generation() : this.#young;
    this.#young = new Generation();
    this.#latest = undefined;
  }

  /** The store key of `location`, shared: never change its bytes. */
  key(location: Location): Uint8Array {
    return this.name(location).key;
  }

  /** The cache entry of `location`, valid for as long as its name is in use. */
  name(location: Location): SealedName {
    if (this.#latest?.location === location) return this.#latest.name;
    const name = this.#folder(location, location.path.length);
    this.#latest = { location, name };
    return name;
  }

  /** Whether this location was the last one that was looked up, which means that it is valid. */
  isLatest(location: Location): boolean {
    return this.#latest?.location === location;
  }

  /** Like `key`, but neither caches the last name nor searches the old generation for it. */
  keyOnce(location: Location): Uint8Array {
    const depth = location.path.length - 1;
    const name = location.path[depth];
    if (name === undefined) return this.key(location);
    // Only valid locations are cached, but this name may be an invalid one in a valid folder.
    this.#sealer.check(location);
    const folder = this.#folder(location, depth);
    return folder.below?.get(name)?.key ?? this.#sealer.nameOnce(location, folder.key, name);
  }

  forget(location: Location): void {
    this.#young.remove(this.#young.root(location), location.path);
    this.#old.remove(this.#old.root(location), location.path);
    this.#latest = undefined;
  }

  clear(): void {
    this.#young = new Generation();
    this.#old = new Generation();
    this.#latest = undefined;
  }

  /** The folder of the first `depth` names of `location`. */
  #folder(location: Location, depth: number): SealedName {
    const { path } = location;
    let folder = this.#young.root(location);
    for (let at = 0; folder !== undefined && at < depth; at++) {
      folder = folder.below?.get(path[at] ?? '');
    }
    return folder ?? this.#add(location, depth);
  }

  /** Adds the missing names to the young tree: from the old one as far as it has them, then by sealing. */
  #add(location: Location, depth: number): SealedName {
    this.#sealer.check(location);
    const { names, bytes } = this.#young;
    if (names >= this.#generationMax || bytes >= GENERATION_BYTES_MAX) {
      this.#old = this.#young;
      this.#young = new Generation();
    }
    let old = this.#old.root(location);
    let folder =
      this.#young.root(location) ?? this.#young.addRoot(location, this.#sealer.head(location));
    for (let at = 0; at < depth; at++) {
      const name = location.path[at] ?? '';
      old = old?.below?.get(name);
      folder =
        folder.below?.get(name) ??
        this.#young.add(folder, name, this.#keyOf(location, folder, name, old), old?.opened);
    }
    return folder;
  }

  /** Copies keys from the old tree, because one name in use would otherwise keep its whole block alive. */
  #keyOf(
    location: Location,
    folder: SealedName,
    name: string,
    old: SealedName | undefined,
  ): Uint8Array {
    return old === undefined
      ? this.#sealer.name(location, folder.key, name)
      : this.#sealer.copy(old.key);
  }
}

class Generation {
  readonly #mounts = new Map<string, Mount>();
  /** The mount that was used last, because consecutive requests are often for the same one. */
  #latest: Mount | undefined;
  names = 0;
  bytes = 0;

  root(location: Location): SealedName | undefined {
    return this.#mountOf(location)?.kinds.get(location.kind);
  }

  addRoot(location: Location, key: Uint8Array): SealedName {
    let mount = this.#mountOf(location);
    if (mount === undefined) {
      mount = {
        namespace: Uint8Array.from(location.namespace),
        mount: Uint8Array.from(location.mount),
        kinds: new Map(),
      };
      this.#mounts.set(mountText(location), mount);
    }
    const root = { key, below: undefined, opened: undefined };
    mount.kinds.set(location.kind, root);
    this.names++;
    return root;
  }

  add(
    folder: SealedName,
    name: string,
    key: Uint8Array,
    opened: OpenedValue | undefined,
  ): SealedName {
    const added = { key, below: undefined, opened };
    folder.below ??= new Map();
    folder.below.set(name, added);
    this.names++;
    this.bytes += key.length;
    return added;
  }

  /**
   * Removes a name with nothing below it, and the folders that become empty. Their bytes still count, because other keys
   * may hold the same block of memory. @returns whether `folder` has lost a name
   */
  remove(folder: SealedName | undefined, path: readonly string[], at = 0): boolean {
    const name = path[at] ?? '';
    const found = folder?.below?.get(name);
    if (found === undefined) return false;
    if (at < path.length - 1 && !this.remove(found, path, at + 1)) return false;
    if ((found.below?.size ?? 0) > 0) return false;
    folder?.below?.delete(name);
    this.names--;
    return true;
  }

  #mountOf(location: Location): Mount | undefined {
    const latest = this.#latest;
    if (
      latest !== undefined &&
      isSameUuid(latest.mount, location.mount) &&
      isSameUuid(latest.namespace, location.namespace)
    ) {
      return latest;
    }
    if (location.namespace.length !== UUID_BYTES) return undefined;
    const found = this.#mounts.get(mountText(location));
    if (found !== undefined) this.#latest = found;
    return found;
  }
}

function mountText({ namespace, mount }: Location): string {
  return latin1Text(namespace) + latin1Text(mount);
}
