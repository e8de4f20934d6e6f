import {
  type Barrier,
  type Location,
  namespaceKeyRecord,
  sealedRange,
  type Uuid,
} from '../../barrier/index.ts';
import { type Cancellation, latin1Text, type Requester, StrongroomError } from '../../lib/index.ts';
import type {
  KeyRange,
  RangeRead,
  Read,
  Revision,
  StoredValue,
  Transaction,
  View,
} from '../../store/index.ts';
import { ListingPage, storedChildren } from './children.ts';
import { listedPastDamage, type OnDamagedName, unlessDamagedName } from './damaged-names.ts';
import type { KeyCheck, NestedRunner, Touched } from './key-check.ts';
import { KeyMap } from './key-map.ts';
import { PendingWrites } from './pending-writes.ts';
import {
  type Effect,
  type Listing,
  locationIn,
  type RecordArea,
  type StorageTransaction,
} from './storage.ts';
import { openStorageView, type StorageOptions, storedBelow } from './storage-view.ts';
import { KEYRING_RECORD, NEW_KEY_WRITE, systemKey } from './system-record.ts';

/** The store allows two more, which the fence around a restore may add. */
const READS_MAX = 16_382;
const RANGE_READS_MAX = 1024;
const KEYRING_KEY = systemKey(KEYRING_RECORD);
const OBJECT = Object.prototype;
/** Limit on remembered store keys. They are needed again when a record is written back after it was read. */
const LOCATIONS_MAX = 4;

/** A storage transaction with the function that only the vault uses. Handlers see a `StorageTransaction`. */
export interface OpenTransaction extends StorageTransaction {
  /** Runs the `KeyCheck`, after the last write. Await the result if there is one. */
  check(runner: NestedRunner, signal: Cancellation): Promise<void> | undefined;
  /** Returns the transaction to propose. The open transaction can continue, and this can be called again. */
  toTransaction(requestId?: Uint8Array, receipt?: Uint8Array): Transaction;
}

/** Reads through `view` and collects writes. Nothing is written until the result of `toTransaction` is proposed. */
export function openStorageTransaction(options: StorageOptions, check?: KeyCheck): OpenTransaction {
  return new SealedTransaction(options, check);
}

/** A location that was read, with its store key. */
interface KnownLocation {
  readonly location: Location;
  readonly key: Uint8Array;
  /** Decodes the record. A new value is cached in this form, so that the next reader finds it. */
  decode: ((bytes: Uint8Array) => unknown) | undefined;
}

class SealedTransaction implements OpenTransaction {
  readonly #view: View;
  readonly #barrier: Barrier;
  readonly #requester: Requester | undefined;
  readonly #pending = new PendingWrites();
  readonly #reads = new KeyMap<Read>();
  /** The ranges that were read, by their start keys. */
  #rangeReads: Map<string, RangeRead> | undefined;
  readonly #locations: KnownLocation[] = [];
  readonly #onDamagedName: OnDamagedName;
  /** The namespace whose keys were remembered last. */
  #keysOf: Uuid | undefined;
  #effects: readonly Effect[] | undefined;
  readonly #check: KeyCheck | undefined;
  #touched: Touched[] | undefined;
  #needsCheck = false;

  constructor(
    { view, barrier, requester, onDamagedName = () => {} }: StorageOptions,
    check?: KeyCheck,
  ) {
    this.#check = check;
    this.#view = view;
    this.#barrier = barrier;
    this.#requester = requester;
    this.#onDamagedName = onDamagedName;
  }

  get revision(): Revision {
    return this.#view.revision;
  }

  get(area: RecordArea, path: readonly string[]): Uint8Array | undefined {
    const location = locationIn(area, path);
    const sealed = this.#read(this.#sealLocation(location));
    return sealed === undefined ? undefined : this.#barrier.openValue(location, sealed);
  }

  read<T>(
    area: RecordArea,
    path: readonly string[],
    decode: (bytes: Uint8Array) => T,
  ): T | undefined {
    const location = locationIn(area, path);
    const sealed = this.#read(this.#sealLocation(location));
    if (sealed === undefined) return undefined;
    const found =
      plainOf(this.#barrier.recalledValue(location, sealed, decode)) ??
      this.#barrier.readValue(location, sealed, decode);
    const known = plainOf(found) === undefined ? undefined : this.#known(location);
    if (known !== undefined) known.decode = decode;
    return found;
  }

  has(area: RecordArea, path: readonly string[]): boolean {
    const location = locationIn(area, path);
    if (this.#read(this.#barrier.sealLocation(location)) !== undefined) return true;
    // No delete will ever remove this name from the cache.
    this.#barrier.forgetLocation(location);
    return false;
  }

  revisionOf(area: RecordArea, path: readonly string[]): number {
    return this.#remember(this.#barrier.sealLocation(locationIn(area, path)))?.revision ?? 0;
  }

  get isDiskSlow(): boolean {
    return this.#view.isDiskSlow;
  }

  preload(area: RecordArea, path: readonly string[]): Promise<void> | undefined {
    if (!this.isDiskSlow) return undefined;
    return this.#view.preload(this.#barrier.sealLocation(locationIn(area, path)));
  }

  isKnownEmpty(area: RecordArea, folder: readonly string[]): boolean {
    const range = this.#barrier.rangeBelow(locationIn(area, folder));
    if (!this.#view.isKnownEmpty(range)) return false;
    this.#rememberRange(range);
    return this.#pending.putsWithin(range.start, range.end).length === 0;
  }

  async list(
    area: RecordArea,
    folder: readonly string[],
    page: { readonly after?: string; readonly limit: number },
  ): Promise<Listing> {
    const { start, end } = this.#rememberBelow(area, folder);
    const names = { barrier: this.#barrier, area, onDamagedName: this.#onDamagedName };
    return await listedPastDamage(names, folder, async (isDamaged) => {
      const wanted = new ListingPage(page);
      const isHidden = (key: Uint8Array) => this.#pending.isDeleted(key) || isDamaged(key);
      const source = { view: this.#view, barrier: this.#barrier, requester: this.#requester };
      const children = storedChildren(source, area, folder, isHidden);
      for await (const child of children) wanted.add(child);
      for (const { location } of this.#pending.putsWithin(start, end)) {
        const { path } = location;
        const name = path[folder.length] ?? '';
        wanted.add({ name, isFolder: path.length > folder.length + 1 });
      }
      return wanted.listing();
    });
  }

  async *walk(
    area: RecordArea,
    folder: readonly string[],
    after?: readonly string[],
  ): AsyncIterable<{ readonly path: readonly string[]; readonly value: Uint8Array }> {
    const { start, end } = this.#rememberBelow(area, folder);
    const seen = new Set<string>();
    const names = { barrier: this.#barrier, area, onDamagedName: this.#onDamagedName };
    for await (const entry of storedBelow(this.#view, this.#barrier, area, folder, after)) {
      // The transaction's own writes are checked at each step, because the caller may write during the walk.
      const pending = this.#pending.find(entry.key);
      const value = pending === undefined ? entry.value : pending.value;
      if (pending !== undefined) seen.add(latin1Text(entry.key));
      if (value === undefined) continue;
      const location = unlessDamagedName(names, entry.key, () =>
        this.#barrier.openLocation(entry.key),
      );
      if (location === undefined) continue;
      yield { path: location.path, value: this.#barrier.openValue(location, value) };
    }
    for (const { location, key } of this.#pending.putsWithin(start, end)) {
      const value = this.#pending.find(key)?.value;
      if (seen.has(latin1Text(key)) || value === undefined) continue;
      yield { path: location.path, value: this.#barrier.openValue(location, value) };
    }
  }

  async count(area: RecordArea, folder: readonly string[]): Promise<number> {
    let found = 0;
    for await (const _ of this.walk(area, folder)) found++;
    return found;
  }

  put(
    area: RecordArea,
    path: readonly string[],
    value: Uint8Array,
    options?: { readonly expiresAtMs?: number },
  ): void {
    this.#touch(area, path, false);
    const wanted = locationIn(area, path);
    const known = this.#known(wanted);
    const location = known?.location ?? wanted;
    const key = known?.key ?? this.#barrier.sealLocationOnce(location);
    this.#rememberKeys(location.namespace);
    const sealed = this.#barrier.sealValue(location, value);
    if (known?.decode !== undefined) {
      const both = { ciphertext: sealed, plaintext: value };
      this.#barrier.rememberValue(location, both, known.decode);
    }
    const expiresAtMs = options?.expiresAtMs;
    const write = { kind: 'put', key, value: sealed } as const;
    this.#pending.add(expiresAtMs === undefined ? write : { ...write, expiresAtMs }, location);
  }

  delete(area: RecordArea, path: readonly string[]): void {
    this.#touch(area, path, false);
    const location = locationIn(area, path);
    this.#pending.add({ kind: 'delete', key: this.#keyOf(location) });
    this.#barrier.forgetLocation(location);
  }

  deleteBelow(area: RecordArea, folder: readonly string[]): void {
    this.#touch(area, folder, true);
    const { start, end } = this.#barrier.rangeBelow(locationIn(area, folder));
    this.#pending.addRange(start, end);
  }

  deleteAll(scope: { readonly namespace: Uint8Array; readonly mount?: Uint8Array }): void {
    const { start, end } = sealedRange(scope.namespace, scope.mount);
    this.#pending.addRange(start, end);
  }

  declare(effect: Effect): void {
    this.#effects = [...(this.#effects ?? []), effect];
  }

  toTransaction(requestId?: Uint8Array, receipt?: Uint8Array): Transaction {
    const stored = this.#toStored(requestId, receipt);
    return this.#effects === undefined ? stored : { ...stored, effects: this.#effects };
  }

  check(runner: NestedRunner, signal: Cancellation): Promise<void> | undefined {
    if (!this.#needsCheck) return undefined;
    const checked = this.#check?.run({
      before: openStorageView({ view: this.#view, barrier: this.#barrier }),
      after: this,
      touched: this.#touched ?? [],
      requireUnchanged: (area, folder) => this.#rememberBelow(area, folder),
      commitFirst: (work) => runner.commitFirst(work, signal),
    });
    return checked?.then(({ hasNewKey }) => {
      if (hasNewKey) this.#pending.add(NEW_KEY_WRITE);
    });
  }

  #touch(area: RecordArea, path: readonly string[], isFolder: boolean): void {
    const interest = this.#check?.interestIn(area);
    if (interest === undefined) return;
    this.#touched ??= [];
    this.#touched.push({ area, path, isFolder });
    this.#needsCheck ||= interest === 'check';
  }

  #toStored(requestId?: Uint8Array, receipt?: Uint8Array): Transaction {
    const reads = this.#reads.values();
    const rangeReads = this.#rangeReads === undefined ? [] : [...this.#rangeReads.values()];
    const writes = this.#pending.toWrites();
    // The fields are written out, because extending a spread object costs more than everything else here.
    if (requestId === undefined) return { reads, rangeReads, writes };
    if (receipt === undefined) return { reads, rangeReads, writes, requestId };
    return { reads, rangeReads, writes, requestId, receipt };
  }

  [Symbol.dispose](): void {
    this.#view[Symbol.dispose]();
  }

  #sealLocation(location: Location): Uint8Array {
    const known = this.#known(location);
    if (known !== undefined) return known.key;
    const key = this.#barrier.sealLocation(location);
    if (this.#locations.length < LOCATIONS_MAX)
      this.#locations.push({ location, key, decode: undefined });
    return key;
  }

  /** The store key for a write. It isn't cached unless the location was read, because it is hardly needed again. */
  #keyOf(location: Location): Uint8Array {
    return this.#known(location)?.key ?? this.#barrier.sealLocationOnce(location);
  }

  /** Finds a location that was read before. It compares the path by identity, which costs nothing. */
  #known(location: Location): KnownLocation | undefined {
    for (const known of this.#locations) if (isSameLocation(known.location, location)) return known;
    return undefined;
  }

  /** Reads a key. The transaction's own writes come first, and for those no read is recorded. */
  #read(key: Uint8Array): Uint8Array | undefined {
    const pending = this.#pending.find(key);
    return pending === undefined ? this.#remember(key)?.value : pending.value;
  }

  /**
   * Makes the transaction conflict if the keyring or the namespace's key changes, so that its values are encrypted
   * again. Otherwise, a slow transaction could leave a value under an epoch that was already swept and dropped, or in a
   * namespace that was deleted.
   */
  #rememberKeys(namespace: Uuid): void {
    if (this.#keysOf === namespace) return;
    if (this.#keysOf === undefined) this.#remember(KEYRING_KEY);
    this.#keysOf = namespace;
    // The root namespace's id is all zeros, and its key is in the keyring.
    if (namespace.some((byte) => byte !== 0))
      this.#remember(systemKey(namespaceKeyRecord(namespace)));
  }

  #remember(key: Uint8Array): StoredValue | undefined {
    const stored = this.#view.get(key);
    if (this.#reads.size >= READS_MAX) throw tooLarge(`read more than ${READS_MAX} records`);
    this.#reads.set({ key, revision: stored?.revision ?? (0 as Revision) });
    return stored;
  }

  #rememberBelow(area: RecordArea, folder: readonly string[]): KeyRange {
    const range = this.#barrier.rangeBelow(locationIn(area, folder));
    this.#rememberRange(range);
    return range;
  }

  #rememberRange(range: KeyRange): void {
    this.#rangeReads ??= new Map();
    if (this.#rangeReads.size >= RANGE_READS_MAX) {
      throw tooLarge(`list more than ${RANGE_READS_MAX} folders`);
    }
    this.#rangeReads.set(latin1Text(range.start), { ...range, revision: this.#view.revision });
  }
}

/**
 * Returns a value only if it is plain data. An object with state, such as an open key, may cache what it reads, and a
 * transaction may never commit that.
 */
function plainOf<T>(value: T | undefined): T | undefined {
  const isPlain =
    typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === OBJECT;
  return isPlain ? value : undefined;
}

function isSameLocation(a: Location, b: Location): boolean {
  return (
    a.path === b.path && a.kind === b.kind && a.mount === b.mount && a.namespace === b.namespace
  );
}

function tooLarge(what: string): StrongroomError {
  return new StrongroomError(
    'store.transaction-too-large',
    `Cannot ${what} in one transaction, split it`,
  );
}
