import { type Barrier, isSealWrapped, type Location, type Uuid } from '../../../barrier/index.ts';
import { type Clock, hex } from '../../../lib/index.ts';
import {
  type MountRef,
  type Plugin,
  ROOT_NAMESPACE,
  type VaultBackend,
} from '../../../vault/index.ts';
import type { Searching } from '../../../vault/plugin/index.ts';
import type { StorageAccess } from '../../../vault/storage/index.ts';
import { DELIVERIES, lastReadMs } from '../drift/stored-deliveries.ts';
import { type FollowedRecord, FollowedRecords, opened } from '../indexing/followed-records.ts';
import { NO_ENTRY } from '../indexing/hash-chains.ts';
import { FactTable } from './fact-table.ts';
import { NameIndex } from './name-index.ts';

/** Maximum size of the indexed text, enough for about four million names. */
const BYTES_MAX = 256 * 1024 * 1024;

/** How many small namespaces stay in memory, by what they were last needed for. The inventory displaces no search. */
const SMALL_MAX = { search: 256, inventory: 32 } as const;
/** A namespace with more text, about 500 names, stays in memory, because it would take long to read it again. */
const SMALL_BYTES_MAX = 16 * 1024;
const ROOT_ID = hex(ROOT_NAMESPACE);

export type NamesUse = keyof typeof SMALL_MAX;

/** The index for the records of one kind under one mount. */
interface SearchedRecords {
  readonly searching: Searching;
  readonly names: NameIndex;
  /** The key of the records' mount in `facts`. */
  readonly factKey: number;
}

/** The records of who has read which secret are followed, too. */
type Area = SearchedRecords | 'deliveries';

/**
 * The names of secrets, only in this node's memory, because they are encrypted on disk. Every node reads them from the
 * store step by step, and then follows each change: those of the root namespace always, others once they are needed.
 */
export class SearchedNames implements Disposable {
  readonly #records: FollowedRecords<Area>;
  /** Facts about the same secrets, for the inventory. */
  readonly facts = new FactTable();
  /** Running tasks that remove the facts of deleted mounts, step by step. */
  #leaving: Generator<void>[] = [];
  /** The followed namespaces besides the root, by id, the least recently needed first. */
  readonly #needed = { search: new Map<string, Uuid>(), inventory: new Map<string, Uuid>() };
  #hasNewNamespace = false;

  constructor(
    deps: {
      readonly backend: VaultBackend;
      readonly storage: StorageAccess;
      readonly engines: readonly Plugin[];
    },
    onWork: () => void,
    bytesMax = BYTES_MAX,
  ) {
    this.#records = new FollowedRecords<Area>(
      deps,
      {
        own: { kind: DELIVERIES, area: 'deliveries' },
        areaOf: (type, { mount, kind }) => {
          const { searching } = deps.engines.find((engine) => engine.type === type) ?? {};
          const factKey = this.facts.mountKey(hex(mount));
          return searching?.kind === kind
            ? { searching, names: new NameIndex(), factKey }
            : undefined;
        },
        isNameEnough: (area) => area !== 'deliveries' && !isTagged(area.searching),
        take: (area, record, barrier) => this.#take(area, record, barrier),
        drop: (area, { place }) => this.#drop(area, place),
        taken: () => this.bytes / bytesMax,
        left: (area) => {
          if (area !== 'deliveries') this.#leaving.push(this.#forgetFacts(area));
        },
        forgotten: () => {
          this.facts.clear();
          this.#leaving = [];
        },
      },
      onWork,
    );
    this.#records.follow(ROOT_NAMESPACE);
  }

  /** Has the next steps read the names of a namespace, unless they are in memory. */
  need(namespace: Uuid, use: NamesUse): void {
    this.#records.follow(namespace);
    const id = hex(namespace);
    if (id === ROOT_ID) return;
    const { search, inventory } = this.#needed;
    const wasSearched = search.delete(id);
    if (!inventory.delete(id) && !wasSearched) this.#hasNewNamespace = true;
    (wasSearched ? search : this.#needed[use]).set(id, namespace);
  }

  /** Whether all names of a namespace are indexed, and if not, why. */
  stateOf(namespace: Uuid): 'whole' | 'building' | 'full' {
    if (this.#records.isFull) return 'full';
    return this.#records.hasAllOf(namespace) ? 'whole' : 'building';
  }

  /** Whether names are missing because they didn't fit. */
  get isFull(): boolean {
    return this.#records.isFull;
  }

  /** Amount of work that waits; 0 if there is none. */
  get waiting(): number {
    return this.#records.waiting + this.#leaving.length;
  }

  /** Whether all records were read, so that only recent changes are missing. */
  get isRead(): boolean {
    return this.#records.isRead;
  }

  /** Like `isRead`, for one namespace. */
  hasRead(namespace: Uuid): boolean {
    return this.#records.hasRead(namespace);
  }

  /** Number of changes to names so far. */
  get changes(): number {
    return this.#records.changes;
  }

  get bytes(): number {
    return bytesOf(this.#records.areas());
  }

  catchUpBudget(clock: Clock, forMs: number): () => boolean {
    return this.#records.catchUpBudget(clock, forMs);
  }

  /** See `FollowedRecords.step`. */
  step(wanted?: Uuid): Promise<boolean> {
    if (this.#hasNewNamespace) this.#dropUnneeded();
    if (this.#leaving[0]?.next().done === true) this.#leaving.shift();
    return this.#records.step(wanted);
  }

  /** Returns a mount's index; undefined if none of its records has been read yet, or if it can't be searched. */
  of(at: MountRef, { kind }: Searching): NameIndex | undefined {
    const area = this.#records.of(at.area(kind));
    return area === 'deliveries' ? undefined : area?.names;
  }

  /** Drops everything, because the node was sealed or all records may have changed. */
  forget(): void {
    this.#records.forget();
  }

  [Symbol.dispose](): void {
    this.#records[Symbol.dispose]();
  }

  #dropUnneeded(): void {
    this.#hasNewNamespace = false;
    for (const use of ['search', 'inventory'] as const) {
      const needed = this.#needed[use];
      if (needed.size <= SMALL_MAX[use]) continue;
      const sizes = this.#records.sumByNamespace((area) => bytesOf([area]));
      const small = [...needed].filter(([id]) => (sizes.get(id) ?? 0) <= SMALL_BYTES_MAX);
      for (const [id, namespace] of small.slice(0, -SMALL_MAX[use])) {
        if (!this.#records.hasAllOf(namespace)) continue;
        needed.delete(id);
        const areas = [...this.#records.areas(namespace)];
        this.#records.unfollow(namespace);
        // The facts go at once, because the namespace may be read again in the next step.
        for (const area of areas) if (area !== 'deliveries') Array.from(this.#forgetFacts(area));
      }
    }
  }

  *#forgetFacts({ names, factKey }: SearchedRecords): Generator<void> {
    for (const { numbers, name } of names.numbered('')) {
      // The mount still exists and is being read again.
      for (const area of this.#records.areas())
        if (area !== 'deliveries' && area.factKey === factKey) return;
      for (let nth = 0; nth < numbers.length; nth++) this.facts.delete(factKey, name(nth));
      yield;
    }
  }

  #take(area: Area, { place, value }: FollowedRecord, barrier: Barrier): void {
    if (this.#records.isFull) return;
    if (area === 'deliveries') return this.#takeRead(barrier, place, value);
    const { names, searching, factKey } = area;
    const path = place.path.join('/');
    let entry = NO_ENTRY;
    const read = (bytes: Uint8Array) => {
      const facts = searching.facts?.(bytes);
      if (facts !== undefined) entry = this.facts.put(factKey, path, facts);
      return searching.tags?.(bytes) ?? {};
    };
    // The metadata of a seal-wrapped secret isn't stored in memory, outside its HSM, so only its name can be found.
    const isDescribed = isTagged(searching) && !isSealWrapped(place.mount);
    const tags = isDescribed ? opened(() => barrier.readValue(place, value, read)) : {};
    if (tags !== undefined) names.put(path, tags, entry);
  }

  #takeRead(barrier: Barrier, place: Location, value: Uint8Array): void {
    const [mount = '', ...path] = place.path;
    const atMs = opened(() => barrier.readValue(place, value, lastReadMs));
    if (atMs !== undefined) this.facts.putRead(this.facts.mountKey(mount), path.join('/'), atMs);
  }

  #drop(area: Area, place: Location): void {
    if (area === 'deliveries') return;
    const path = place.path.join('/');
    area.names.delete(path);
    this.facts.delete(area.factKey, path);
  }
}

function bytesOf(areas: Iterable<Area>): number {
  let bytes = 0;
  for (const area of areas) if (area !== 'deliveries') bytes += area.names.bytes;
  return bytes;
}

function isTagged(searching: Searching): boolean {
  return 'tags' in searching;
}
