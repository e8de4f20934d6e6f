import { type Barrier, isInMount, kindOfKey, type Location } from '../../barrier/index.ts';
import {
  type BudgetedCache,
  latin1Text,
  memoryBudget,
  oldestKeys,
  StrongroomError,
} from '../../lib/index.ts';
import type { KeyRange, Store } from '../../store/index.ts';
import { SYSTEM_MOUNT } from './system-record.ts';
import { unlessUnreadable } from './unreadable.ts';

/** Limit on all kinds of entries together. The oldest are removed first. */
export const CACHE_ENTRIES_MAX = 100_000;

/** The memory of an entry: its texts and its slots in two maps, and a decoded record of twice its stored size. */
const ENTRY_BYTES = 400;
/** The memory of a store key in a set. */
const KEY_BYTES = 150;

type ChangeListener = (keys: readonly Uint8Array[], ranges: readonly KeyRange[]) => void;

interface Entry {
  readonly bytes: number;
  readonly prefix: string;
  readonly id: string;
  readonly storeKey: string;
  readonly value: unknown;
  readonly startsGeneration: RecordKind<unknown>['startsGeneration'];
  readonly dropsAll: boolean;
}

export interface RecordKind<T> {
  /** Distinguishes the ids of this kind from those of others. */
  readonly prefix: string;
  location(id: string): Location;
  decode(bytes: Uint8Array, id: string): T;
  /** Also caches that a record doesn't exist. Use it only if callers can't invent ids. */
  readonly rememberAbsent?: boolean;
  /** Stands for a record that exists, but can't be decrypted. By default, reading it throws. */
  readonly ifUnreadable?: T;
  /** Other data is derived from these records. Each change increases the counter with this name. */
  readonly startsGeneration?: 'policies' | 'groups';
  /** A change of one record clears the whole cache. */
  readonly dropsAll?: boolean;
}

/**
 * Caches decoded records of the vault itself, such as tokens, policies, namespaces and mounts, from the local applied
 * state. An entry is removed as soon as its record changes, on every node, because the store reports each applied key
 * synchronously. Reading and caching happen in one turn of the event loop, so no change can be missed.
 */
export class RecordCache implements BudgetedCache, Disposable {
  readonly #store: Store;
  readonly #currentBarrier: () => Barrier | undefined;
  readonly #entriesMax: number;
  /** The entries by the prefix of their kind, then by id, so that a lookup doesn't have to build a text. */
  readonly #byPrefix = new Map<string, Map<string, Entry>>();
  /** The entries by store key, the oldest first. */
  readonly #byStoreKey = new Map<string, Entry>();
  /** The keys of evicted `dropsAll` records, because entries that were derived from them may still be cached. */
  readonly #evictedRoots = new Set<string>();
  /** By the number of a kind: whether records of other mounts than the vault's own have been cached. */
  readonly #isOfMounts = new Uint8Array(256);
  /** By the number of a kind: how often the vault's own records have changed, cached or not. */
  readonly #changes = new Float64Array(256);
  readonly #listeners: ChangeListener[] = [];
  readonly #unsubscribe: () => void;
  #barrier: Barrier | undefined;
  #bytes = 0;
  #policies = 0;
  #groups = 0;
  #drops = 0;
  #clears = 0;

  constructor(
    store: Store,
    currentBarrier: () => Barrier | undefined,
    entriesMax = CACHE_ENTRIES_MAX,
  ) {
    this.#store = store;
    this.#currentBarrier = currentBarrier;
    this.#entriesMax = entriesMax;
    this.#unsubscribe = store.onApplied((keys, _revision, ranges) => {
      // The keys in a deleted range aren't listed one by one.
      if (ranges.length > 0) this.clear();
      else this.#onApplied(keys);
      for (const listener of this.#listeners) listener(keys, ranges);
    });
    memoryBudget.add('records', this);
  }

  get bytes(): number {
    return this.#bytes + this.#evictedRoots.size * KEY_BYTES;
  }

  /** Increases when a policy is dropped from the cache, which makes everything derived from it stale. */
  get policies(): number {
    return this.#policies;
  }

  /** Increases when a group is dropped from the cache, which makes everything derived from it stale. */
  get groups(): number {
    return this.#groups;
  }

  /** Increases when any record is dropped from the cache. @throws StrongroomError `seal.sealed` */
  get drops(): number {
    this.barrier();
    return this.#drops;
  }

  /** Increases when one of the vault's own records of this kind may have been written or deleted. */
  changesOf(kind: number): number {
    return this.#clears + (this.#changes[kind] ?? 0);
  }

  /** Reports the store's changes to an index that lives as long as this cache. */
  onApplied(listener: ChangeListener): void {
    this.#listeners.push(listener);
  }

  /** Reads a decoded record, from the cache if possible. @throws StrongroomError `seal.sealed` */
  read<T>(kind: RecordKind<T>, id: string): T | undefined {
    const barrier = this.barrier();
    const hit = this.#byPrefix.get(kind.prefix)?.get(id);
    return hit === undefined ? this.#load(barrier, kind, id) : (hit.value as T | undefined);
  }

  #load<T>(barrier: Barrier, kind: RecordKind<T>, id: string): T | undefined {
    const location = kind.location(id);
    if (location.mount !== SYSTEM_MOUNT) this.#isOfMounts[location.kind] = 1;
    // The barrier need not cache the name, because the record is cached here.
    const key = barrier.sealLocationOnce(location);
    using view = this.#store.view({ authorises: true });
    const stored = view.get(key);
    if (stored === undefined && kind.rememberAbsent !== true) return undefined;
    const open = () => stored && kind.decode(barrier.openValue(location, stored.value), id);
    const value = kind.ifUnreadable === undefined ? open() : unlessUnreadable(open);
    // The substitute isn't cached, because a key may return without a write.
    if (stored !== undefined && value === undefined && kind.ifUnreadable) return kind.ifUnreadable;
    this.#remember({
      bytes: ENTRY_BYTES + 2 * (stored?.value.length ?? 0),
      prefix: kind.prefix,
      id,
      storeKey: latin1Text(key),
      value,
      startsGeneration: kind.startsGeneration,
      dropsAll: kind.dropsAll === true,
    });
    return value;
  }

  /** The current barrier. If it has changed, the cache is cleared. @throws `seal.sealed` */
  barrier(): Barrier {
    const barrier = this.#currentBarrier();
    if (barrier !== this.#barrier) {
      this.clear();
      this.#barrier = barrier;
    }
    if (barrier === undefined) {
      throw new StrongroomError(
        'seal.sealed',
        'Cannot serve: this node is sealed, unseal it first',
      );
    }
    return barrier;
  }

  clear(): void {
    this.#byPrefix.clear();
    this.#byStoreKey.clear();
    this.#evictedRoots.clear();
    this.#bytes = 0;
    this.#policies++;
    this.#groups++;
    this.#drops++;
    this.#clears++;
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
    this.clear();
  }

  shrink(): void {
    if (this.#evictedRoots.size > this.#byStoreKey.size) this.clear();
    else this.#evictOldest();
  }

  #evictOldest(): void {
    for (const key of oldestKeys(this.#byStoreKey)) {
      const oldest = this.#byStoreKey.get(key);
      if (oldest !== undefined) this.#evict(oldest);
    }
  }

  #evict(entry: Entry): void {
    if (entry.dropsAll) this.#evictedRoots.add(entry.storeKey);
    this.#forget(entry);
  }

  #remember(entry: Entry): void {
    if (this.#byStoreKey.size >= this.#entriesMax) this.#evictOldest();
    // A record has one entry, because a change finds only one.
    const other = this.#byStoreKey.get(entry.storeKey);
    if (other !== undefined) this.#evict(other);
    this.#bytes += entry.bytes;
    let sameKind = this.#byPrefix.get(entry.prefix);
    if (sameKind === undefined) {
      sameKind = new Map();
      this.#byPrefix.set(entry.prefix, sameKind);
    }
    sameKind.set(entry.id, entry);
    this.#byStoreKey.set(entry.storeKey, entry);
  }

  #forget(entry: Entry): void {
    const sameKind = this.#byPrefix.get(entry.prefix);
    sameKind?.delete(entry.id);
    if (sameKind?.size === 0) this.#byPrefix.delete(entry.prefix);
    this.#byStoreKey.delete(entry.storeKey);
    this.#bytes -= entry.bytes;
    this.#drops++;
    if (entry.startsGeneration === 'policies') this.#policies++;
    if (entry.startsGeneration === 'groups') this.#groups++;
  }

  #onApplied(keys: readonly Uint8Array[]): void {
    for (const key of keys) {
      const kind = kindOfKey(key) ?? 0;
      // Nearly all keys belong to engines, and building a text for each would cost more than this check.
      if (isInMount(key, SYSTEM_MOUNT)) this.#changes[kind] = (this.#changes[kind] ?? 0) + 1;
      else if (this.#isOfMounts[kind] === 0) continue;
      if (this.#byStoreKey.size + this.#evictedRoots.size === 0) continue;
      const storeKey = latin1Text(key);
      const entry = this.#byStoreKey.get(storeKey);
      if (entry?.dropsAll === true || this.#evictedRoots.has(storeKey)) {
        this.clear();
        return;
      }
      if (entry === undefined) continue;
      this.#forget(entry);
    }
  }
}
