import {
  areaOfKey,
  type Barrier,
  isInMount,
  kindOfKey,
  type Location,
  ownerOfKey,
  sealedRange,
  type Uuid,
} from '../../../barrier/index.ts';
import { type Clock, concatBytes, equalBytes, hasCode, latin1Text } from '../../../lib/index.ts';
import {
  ROOT_NAMESPACE,
  SYSTEM_MOUNT,
  systemKind,
  type VaultBackend,
} from '../../../vault/index.ts';
import { mountedKind, storedMounts } from '../../../vault/records/index.ts';
import type { RecordArea, StorageAccess } from '../../../vault/storage/index.ts';
import { SearchPauses } from './search-pauses.ts';

/** Maximum number of waiting changes. Beyond it, everything is read again. */
const PENDING_MAX = 65_536;
/** Number of changes that one step takes. */
const STEP_RECORDS = 128;
/** How long records are decrypted between two turns of the event loop. A request may wait for several turns. */
const SLICE_MS = 0.5;
/** Once the index has shrunk to this share of its capacity, the missing records are read again. */
const RESUME_AT_SHARE = 0.9;
/** Number of records that are read from the store at once, and then decrypted in several steps. */
const READ_RECORDS = 512;
/** Number of keys that are read to find the next records of engines. */
const PEEK_KEYS = 16;
const READ_BYTES = 1024 * 1024;
/** The work of a step itself, counted in records. */
const STEP_WORK = 4;
/** The work that a query may always wait for, counted in records. It is enough for a small vault. */
const CATCH_UP_WORK_MIN = 512;

interface Range {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/** Builds an index of records in memory. `Area` is its part for one kind of record under one mount. */
export interface Follower<Area> {
  /** A kind of the vault's own records that is followed, too. */
  readonly own?: { readonly kind: number; readonly area: Area };
  /** Called once for each kind and mount, with the type of the engine. Returns undefined to ignore these records. */
  areaOf(type: string, place: Location): Area | undefined;
  /** Whether only the names are needed, which costs less to read. */
  isNameEnough(area: Area): boolean;
  /** Called for a new or changed record. */
  take(area: Area, record: FollowedRecord, barrier: Barrier): void;
  /** Called for a deleted record. */
  drop(area: Area, record: Pick<FollowedRecord, 'key' | 'place'>): void;
  /** The used share of the capacity. From 1 on, `isFull` is true and `take` must add nothing new. */
  taken(): number;
  /** Called when an area is dropped, because its records were deleted or will be read again. */
  left?(area: Area): void;
  /** Called when everything is dropped and will be read again. */
  forgotten?(): void;
}

export interface FollowedRecord {
  /** The key in the store, with one character for each byte. */
  readonly key: string;
  readonly place: Location;
  readonly value: Uint8Array;
}

/**
 * Reads the records of engines in some namespaces from the store step by step, then follows each change. Its users index
 * the records in memory only.
 */
export class FollowedRecords<Area> implements Disposable {
  readonly #backend: VaultBackend;
  readonly #storage: StorageAccess;
  readonly #follower: Follower<Area>;
  readonly #unsubscribe: () => void;
  /** The ranges of the followed namespaces, by the prefix of their store keys. */
  readonly #namespaces = new Map<string, Range>();
  /** The indexed areas, by the prefix of their store keys. Undefined for records that are ignored. */
  readonly #areas = new Map<string, Area | undefined>();
  /** Areas that are ignored because they have no mount yet. A transfer stores a mount's records before the mount. */
  readonly #unmounted = new Set<string>();
  #mountChanges = 0;
  /** Store keys of changed records. */
  #pending = new Set<string>();
  /** Changes that the current step has taken from `#pending`. They count as waiting until they are in the index. */
  #underWay: readonly string[] = [];
  /** Prefix of the last ignored key. Each write to a secret also changes records that are ignored. */
  #passedOver: Uint8Array | undefined;
  /** Ranges that are still to be read from the store. */
  #unread: Range[] = [];
  #barrier: { readonly of: Barrier; readonly aside: Barrier } | undefined;
  #isFull = false;
  #work = 0;
  /** Number of changes to followed records so far. */
  changes = 0;

  constructor(
    deps: {
      readonly backend: VaultBackend;
      readonly storage: StorageAccess;
    },
    follower: Follower<Area>,
    onWork: () => void,
  ) {
    this.#backend = deps.backend;
    this.#storage = deps.storage;
    this.#follower = follower;
    this.#unsubscribe = this.#backend.store.onApplied((keys, _revision, ranges) => {
      for (const range of ranges) this.#reread(range);
      for (const key of keys) this.#changed(key);
      if (this.waiting > 0) onWork();
    });
  }

  /** Number of waiting changes and unread ranges. */
  get waiting(): number {
    return this.#pending.size + this.#underWay.length + this.#unread.length;
  }

  /** Whether all records were read, so that only recent changes are missing. */
  get isRead(): boolean {
    return this.#unread.length === 0;
  }

  /** Whether records are missing because they didn't fit. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** The areas of one namespace, or of all that are followed. */
  *areas(namespace?: Uuid): Generator<Area> {
    const prefix = namespace === undefined ? '' : prefixOf(namespace);
    for (const [head, area] of this.#areas)
      if (area !== undefined && head.startsWith(prefix)) yield area;
  }

  /** Adds up the sizes of areas, by the id of their namespace in hex. */
  sumByNamespace(sizeOf: (area: Area) => number): ReadonlyMap<string, number> {
    const sums = new Map<string, number>();
    for (const [head, area] of this.#areas) {
      const size = area === undefined ? 0 : sizeOf(area);
      if (size === 0) continue;
      const id = Buffer.from(head.slice(1, PREFIX_BYTES), 'latin1').toString('hex');
      sums.set(id, (sums.get(id) ?? 0) + size);
    }
    return sums;
  }

  /** Follows a namespace. What is still unread of it is read before any other. */
  follow(namespace: Uuid): void {
    const prefix = prefixOf(namespace);
    if (this.#namespaces.has(prefix)) {
      this.#unread.sort((a, b) => Number(isIn(b, prefix)) - Number(isIn(a, prefix)));
      return;
    }
    const range = sealedRange(namespace);
    this.#namespaces.set(prefix, range);
    this.#unread.unshift(range);
  }

  /** Drops a namespace that has all its changes, without calling `left`. Call it only between two steps. */
  unfollow(namespace: Uuid): void {
    const prefix = prefixOf(namespace);
    this.#namespaces.delete(prefix);
    for (const head of this.#areas.keys()) if (head.startsWith(prefix)) this.#areas.delete(head);
    for (const head of this.#unmounted) if (head.startsWith(prefix)) this.#unmounted.delete(head);
  }

  /** Whether all records of a namespace were read, so that only recent changes are missing. */
  hasRead(namespace: Uuid): boolean {
    const prefix = prefixOf(namespace);
    return this.#namespaces.has(prefix) && !this.#unread.some((range) => isIn(range, prefix));
  }

  /** Whether a namespace is followed, and all its records and changes are in the index. */
  hasAllOf(namespace: Uuid): boolean {
    if (!this.hasRead(namespace)) return false;
    const prefix = prefixOf(namespace);
    for (const keys of [this.#underWay, this.#pending])
      for (const key of keys) if (key.startsWith(prefix)) return false;
    return true;
  }

  /**
   * Returns a function that says whether a query may wait for another step. Time alone does not decide, because a busy
   * machine can pause the process for longer than `forMs`, and even a small vault would then give incomplete results.
   */
  catchUpBudget(clock: Clock, forMs: number): () => boolean {
    const untilMs = clock.monotonicMs() + forMs;
    const untilWork = this.#work + CATCH_UP_WORK_MIN;
    return () => this.#work < untilWork || clock.monotonicMs() <= untilMs;
  }

  /**
   * Processes the next changes, or reads the next records.
   * @param wanted the namespace that a query waits for. Once it is read, its changes don't wait until others are.
   * @returns false if the node is sealed.
   */
  async step(wanted?: Uuid): Promise<boolean> {
    this.#work += STEP_WORK;
    const open = this.#backend.barrier();
    if (open === undefined) return false;
    // Each record is read only once, so it must not displace anything from the barrier's cache.
    if (this.#barrier?.of !== open) this.#barrier = { of: open, aside: open.aside() };
    const barrier = this.#barrier.aside;
    // Changes wait while records are read, so that each is processed only once. The number of waiting changes is
    // limited.
    const isUrgent =
      this.#pending.size >= PENDING_MAX / 2 ||
      (this.#pending.size > 0 && wanted !== undefined && this.hasRead(wanted));
    if (this.#unread.length > 0 && !isUrgent) await this.#readOn(barrier);
    else await this.#takeUpChanges(barrier);
    this.#checkCapacity();
    return true;
  }

  /** Returns the index of one kind of record under a mount; undefined if none has been read or they are ignored. */
  of({ namespace, mount, kind }: RecordArea): Area | undefined {
    return this.#areas.get(latin1Text(sealedRange(namespace, mount, kind).start));
  }

  /** Drops everything, because the node was sealed or all records may have changed. */
  forget(): void {
    this.#areas.clear();
    this.#unmounted.clear();
    this.#passedOver = undefined;
    this.#pending = new Set();
    this.#unread = [...this.#namespaces.values()];
    this.#isFull = false;
    this.#follower.forgotten?.();
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
    this.forget();
  }

  #checkCapacity(): void {
    const taken = this.#follower.taken();
    if (taken >= 1) {
      this.#isFull = true;
      // The remaining records would only be decrypted and dropped.
      this.#unread = [];
    } else if (this.#isFull && taken <= RESUME_AT_SHARE) {
      // It is unknown which records are missing, so all are read again. The existing index stays meanwhile.
      this.#isFull = false;
      this.#unread = [...this.#namespaces.values()];
    }
  }

  /** Called for each key that is applied. */
  #changed(key: Uint8Array): void {
    if (this.#passedOver !== undefined && beginsWith(key, this.#passedOver)) return;
    const head = areaOfKey(key);
    if (head === undefined) return;
    if (isInMount(key, SYSTEM_MOUNT)) {
      if (kindOfKey(key) === systemKind.mount) this.#mountChanged(latin1Text(key));
      // If too many changes wait, this one is skipped. The next change of the same record makes up for it.
      if (kindOfKey(key) !== this.#follower.own?.kind || this.#pending.size >= PENDING_MAX / 2)
        return;
      const text = latin1Text(key);
      if (this.#isFollowed(text)) this.#pending.add(text);
      return;
    }
    const text = latin1Text(key);
    if (!this.#isFollowed(text)) return;
    if (kindOfKey(key) === mountedKind.removal) {
      const { namespace, mount } = ownerOfKey(key);
      this.#reread(sealedRange(namespace, mount));
      return;
    }
    const area = text.slice(0, head.length);
    if (this.#areas.has(area) && this.#areas.get(area) === undefined) {
      this.#passedOver = head.slice();
      return;
    }
    this.changes++;
    if (this.#pending.size < PENDING_MAX) this.#pending.add(text);
    else this.forget();
  }

  /** Reads the areas again that had no mount in the namespace of this key. */
  #mountChanged(key: string): void {
    if (!this.#isFollowed(key)) return;
    this.#mountChanges++;
    for (const head of this.#unmounted)
      if (head.startsWith(key.slice(0, PREFIX_BYTES))) this.#reread(areaRange(head));
  }

  #isFollowed(key: string): boolean {
    return this.#namespaces.has(key.slice(0, PREFIX_BYTES));
  }

  /** The records in a range may have been deleted or replaced. */
  #reread(range: Range): void {
    if (isInMount(range.start, SYSTEM_MOUNT)) return;
    const [start, end] = [latin1Text(range.start), latin1Text(range.end)];
    for (const [head, left] of this.#areas) {
      const area = areaRange(head);
      if (latin1Text(area.end) <= start || head >= end) continue;
      this.#areas.delete(head);
      this.#unmounted.delete(head);
      if (left !== undefined) this.#follower.left?.(left);
      this.#passedOver = undefined;
      this.#unread.push(area);
    }
    for (const whole of this.#namespaces.values()) {
      const from = Buffer.compare(range.start, whole.start) > 0 ? range.start : whole.start;
      const to = Buffer.compare(range.end, whole.end) < 0 ? range.end : whole.end;
      if (Buffer.compare(from, to) < 0) this.#unread.push({ start: from, end: to });
    }
    if (this.#unread.length > UNREAD_MAX + this.#namespaces.size) this.forget();
  }

  async #takeUpChanges(barrier: Barrier): Promise<void> {
    const keys: string[] = [];
    for (const key of this.#pending) if (keys.push(key) >= STEP_RECORDS) break;
    for (const key of keys) this.#pending.delete(key);
    this.#underWay = keys;
    this.#work += keys.length;
    try {
      await this.#indexChanged(keys, barrier);
    } finally {
      this.#underWay = [];
    }
  }

  async #indexChanged(keys: readonly string[], barrier: Barrier): Promise<void> {
    // Later changes are processed again.
    using view = this.#backend.store.view();
    const pauses = new SearchPauses(SLICE_MS);
    for (const text of keys) {
      if (pauses.isOver) await pauses.next();
      const key = new Uint8Array(Buffer.from(text, 'latin1'));
      const place = opened(() => barrier.openLocation(key));
      const area = place === undefined ? undefined : await this.#areaOf(place);
      if (place === undefined || area === undefined) continue;
      const value = view.get(key)?.value;
      if (value === undefined) this.#follower.drop(area, { key: text, place });
      else this.#follower.take(area, { key: text, place, value }, barrier);
    }
  }

  async #readOn(barrier: Barrier): Promise<void> {
    const range = this.#unread[0];
    if (range === undefined) return;
    using view = this.#backend.store.view();
    const goOn = (start: Uint8Array | undefined) => {
      const at = this.#unread.indexOf(range);
      // `forget` has started again from the beginning.
      if (at < 0) return;
      if (start === undefined || Buffer.compare(start, range.end) >= 0) this.#unread.splice(at, 1);
      else this.#unread[at] = { start, end: range.end };
    };
    // The vault's own records are of many kinds, and a small namespace has few of each, so one read passes them all.
    const next = await view.range({ ...range, limit: PEEK_KEYS, keysOnly: true });
    const isOfIndex = ({ key }: { readonly key: Uint8Array }) =>
      !isInMount(key, SYSTEM_MOUNT) || kindOfKey(key) === this.#follower.own?.kind;
    const first = next.find(isOfIndex) ?? next.at(-1);
    const head = first === undefined ? undefined : areaOfKey(first.key);
    if (first === undefined || head === undefined) return goOn(undefined);
    const { end } = areaRange(latin1Text(head));
    const place = opened(() => barrier.openLocation(first.key));
    const area = place === undefined ? undefined : await this.#areaOf(place);
    if (area === undefined) return goOn(end);
    const entries = await view.range({
      start: first.key,
      end: Buffer.compare(end, range.end) < 0 ? end : range.end,
      limit: READ_RECORDS,
      bytesMax: READ_BYTES,
      keysOnly: this.#follower.isNameEnough(area),
    });
    this.#work += entries.length;
    const pauses = new SearchPauses(SLICE_MS);
    for (const { key, value } of entries) {
      if (pauses.isOver) await pauses.next();
      const found = opened(() => barrier.openLocation(key));
      if (found !== undefined)
        this.#follower.take(area, { key: latin1Text(key), place: found, value }, barrier);
    }
    goOn(concatBytes(entries.at(-1)?.key ?? first.key, Uint8Array.of(0)));
  }

  async #areaOf(place: Location): Promise<Area | undefined> {
    const { own } = this.#follower;
    if (isSystem(place)) return place.kind === own?.kind ? own.area : undefined;
    const head = latin1Text(sealedRange(place.namespace, place.mount, place.kind).start);
    if (this.#areas.has(head)) return this.#areas.get(head);
    const mountChanges = this.#mountChanges;
    const type = await this.#typeOf(place);
    if (type === undefined && mountChanges !== this.#mountChanges) return await this.#areaOf(place);
    if (type === undefined && !this.#areas.has(head)) this.#unmounted.add(head);
    const area = type === undefined ? undefined : this.#follower.areaOf(type, place);
    if (!this.#areas.has(head)) this.#areas.set(head, area);
    return this.#areas.get(head);
  }

  /** Returns the engine type of a mount, or undefined if the mount was removed or has not arrived yet. */
  async #typeOf({ namespace, mount }: Location): Promise<string | undefined> {
    using storage = this.#storage.view();
    for await (const [{ uuid, type }] of storedMounts.walk(storage, namespace))
      if (equalBytes(new Uint8Array(Buffer.from(uuid, 'hex')), mount)) return type;
    return undefined;
  }
}

/** Maximum number of ranges to read. Beyond it, reading everything is simpler. */
const UNREAD_MAX = 256;

function beginsWith(key: Uint8Array, head: Uint8Array): boolean {
  // Compares from the end, because that is where the kinds of one mount differ.
  for (let at = head.length - 1; at >= 0; at--) if (key[at] !== head[at]) return false;
  return true;
}

function isSystem({ mount }: Location): boolean {
  return equalBytes(mount, SYSTEM_MOUNT);
}

/** The beginning of the store keys of a namespace. */
function prefixOf(namespace: Uuid): string {
  return latin1Text(sealedRange(namespace).start);
}

const PREFIX_BYTES = prefixOf(ROOT_NAMESPACE).length;

function isIn({ start }: Range, prefix: string): boolean {
  return latin1Text(start).startsWith(prefix);
}

/** Returns the range of all records of one kind under one mount. @param head prefix of their keys. */
function areaRange(head: string): Range {
  const start = new Uint8Array(Buffer.from(head, 'latin1'));
  const end = start.slice();
  for (let at = end.length - 1; at >= 0; at--) {
    end[at] = ((end[at] ?? 0) + 1) & 0xff;
    if (end[at] !== 0) break;
  }
  return { start, end };
}

/** Decrypts a record. Undefined if its namespace was just deleted, or if it is damaged, which other code reports. */
export function opened<T>(open: () => T): T | undefined {
  try {
    return open();
  } catch (error) {
    if (hasCode(error, 'barrier.tampered', 'barrier.no-namespace-key')) return undefined;
    throw error;
  }
}
