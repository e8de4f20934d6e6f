import type { Barrier, Location } from '../../barrier/index.ts';
import { concatBytes, type Requester } from '../../lib/index.ts';
import type { Revision, StoredEntry, View } from '../../store/index.ts';
import { ListingPage, storedChildren, storedPage } from './children.ts';
import { DAMAGED, unlessDamaged } from './damaged.ts';
import {
  listedPastDamage,
  type OnDamagedName,
  type ReadNames,
  unlessDamagedName,
} from './damaged-names.ts';
import {
  type ListedPage,
  type Listing,
  locationIn,
  type RecordArea,
  type StorageView,
} from './storage.ts';

const WALK_CHUNK_ENTRIES = 128;
const COUNT_CHUNK_KEYS = 1024;

export interface StorageOptions {
  /** The store view, which is closed together with the storage that is opened over it. */
  readonly view: View;
  /** The barrier, which the storage only borrows. */
  readonly barrier: Barrier;
  /** Called for records that are left out of lists because their names can't be read. */
  readonly onDamagedName?: OnDamagedName;
  /** Whose slices of time long lists take. Its signal stops them. */
  readonly requester?: Requester | undefined;
}

type Stamp = Pick<StoredEntry, 'revision' | 'expiresAtMs'>;

/** A view outside transactions, which can also skip damaged values. */
export interface SoundView extends StorageView {
  /** Its ciphertext, unless it only stands in for a state. */
  readonly sealed?: Pick<StorageOptions, 'view' | 'barrier'>;
  /** The revision that last wrote a record, and its deadline; undefined if there is no such record. */
  stampOf(area: RecordArea, path: readonly string[]): Promise<Stamp | undefined>;
  /** Like `walk`, but values that can't be decrypted are undefined. */
  walkPast(
    area: RecordArea,
    folder: readonly string[],
    after?: readonly string[],
  ): AsyncIterable<{ readonly path: readonly string[]; readonly value: Uint8Array | undefined }>;
}

/**
 * Reads plaintext from one store view.
 * All reads can throw the barrier's errors: `barrier.sealed`, `barrier.tampered`, `barrier.no-namespace-key`,
 * `request.invalid`.
 */
export function openStorageView(options: StorageOptions): SoundView {
  return new SealedView(options);
}

class SealedView implements SoundView {
  readonly #view: View;
  readonly #barrier: Barrier;
  readonly #requester: Requester | undefined;
  readonly #onDamagedName: OnDamagedName;

  constructor({ view, barrier, requester, onDamagedName = () => {} }: StorageOptions) {
    this.#view = view;
    this.#barrier = barrier;
    this.#requester = requester;
    this.#onDamagedName = onDamagedName;
  }

  get sealed() {
    return { view: this.#view, barrier: this.#barrier };
  }

  get revision(): Revision {
    return this.#view.revision;
  }

  get(area: RecordArea, path: readonly string[]): Uint8Array | undefined {
    const location = locationIn(area, path);
    const stored = this.#view.get(this.#barrier.sealLocation(location));
    return stored === undefined ? undefined : this.#barrier.openValue(location, stored.value);
  }

  read<T>(
    area: RecordArea,
    path: readonly string[],
    decode: (bytes: Uint8Array) => T,
  ): T | undefined {
    const location = locationIn(area, path);
    const stored = this.#view.get(this.#barrier.sealLocation(location));
    return stored === undefined
      ? undefined
      : this.#barrier.recallValue(location, stored.value, decode);
  }

  has(area: RecordArea, path: readonly string[]): boolean {
    return this.#view.get(this.#barrier.sealLocation(locationIn(area, path))) !== undefined;
  }

  async stampOf(area: RecordArea, path: readonly string[]): Promise<Stamp | undefined> {
    const start = this.#barrier.sealLocationOnce(locationIn(area, path));
    const [entry] = await this.#view.range({
      start,
      end: keyAfter(start),
      limit: 1,
      deadlines: true,
    });
    return entry;
  }

  get isDiskSlow(): boolean {
    return this.#view.isDiskSlow;
  }

  preload(area: RecordArea, path: readonly string[]): Promise<void> | undefined {
    if (!this.isDiskSlow) return undefined;
    return this.#view.preload(this.#barrier.sealLocation(locationIn(area, path)));
  }

  isKnownEmpty(area: RecordArea, folder: readonly string[]): boolean {
    return this.#view.isKnownEmpty(this.#barrier.rangeBelow(locationIn(area, folder)));
  }

  list(area: RecordArea, folder: readonly string[], page: ListedPage): Promise<Listing> {
    return listedPastDamage(this.#namesOf(area), folder, async (isDamaged) => {
      const from = page.anyOrder === true ? page.after : undefined;
      const source = { view: this.#view, barrier: this.#barrier, requester: this.#requester };
      const children = storedChildren(source, area, folder, isDamaged, from);
      if (page.anyOrder === true) return await storedPage(children, page);
      const wanted = new ListingPage(page);
      for await (const child of children) wanted.add(child);
      return wanted.listing();
    });
  }

  async *walk(
    area: RecordArea,
    folder: readonly string[],
    after?: readonly string[],
  ): AsyncIterable<{ readonly path: readonly string[]; readonly value: Uint8Array }> {
    for await (const entry of storedBelow(this.#view, this.#barrier, area, folder, after)) {
      const location = this.#locationOf(area, entry.key);
      if (location === undefined) continue;
      yield { path: location.path, value: this.#barrier.openValue(location, entry.value) };
    }
  }

  async *walkPast(
    area: RecordArea,
    folder: readonly string[],
    after?: readonly string[],
  ): AsyncIterable<{ readonly path: readonly string[]; readonly value: Uint8Array | undefined }> {
    for await (const entry of storedBelow(this.#view, this.#barrier, area, folder, after)) {
      const location = this.#locationOf(area, entry.key);
      if (location === undefined) continue;
      const value = unlessDamaged(() => this.#barrier.openValue(location, entry.value));
      yield { path: location.path, value: value === DAMAGED ? undefined : value };
    }
  }

  #locationOf(area: RecordArea, key: Uint8Array): Location | undefined {
    return unlessDamagedName(this.#namesOf(area), key, () => this.#barrier.openLocation(key));
  }

  #namesOf(area: RecordArea): ReadNames {
    return { barrier: this.#barrier, area, onDamagedName: this.#onDamagedName };
  }

  async count(area: RecordArea, folder: readonly string[]): Promise<number> {
    const { start, end } = this.#barrier.rangeBelow(locationIn(area, folder));
    let found = 0;
    for (let from = start; ; ) {
      const entries = await this.#view.range({
        start: from,
        end,
        limit: COUNT_CHUNK_KEYS,
        keysOnly: true,
      });
      found += entries.length;
      const last = entries.at(-1);
      if (last === undefined || entries.length < COUNT_CHUNK_KEYS) return found;
      from = keyAfter(last.key);
    }
  }

  [Symbol.dispose](): void {
    this.#view[Symbol.dispose]();
  }
}

/** All records below a folder, in the order of the store and still encrypted. */
export async function* storedBelow(
  view: View,
  barrier: Barrier,
  area: RecordArea,
  folder: readonly string[],
  after?: readonly string[],
): AsyncIterable<StoredEntry> {
  const { start, end } = barrier.rangeBelow(locationIn(area, folder));
  let from =
    after === undefined ? start : keyAfter(barrier.sealLocationOnce(locationIn(area, after)));
  for (;;) {
    const entries = await view.range({ start: from, end, limit: WALK_CHUNK_ENTRIES });
    yield* entries;
    const last = entries.at(-1);
    if (last === undefined || entries.length < WALK_CHUNK_ENTRIES) return;
    from = keyAfter(last.key);
  }
}

function keyAfter(key: Uint8Array): Uint8Array {
  return concatBytes(key, Uint8Array.of(0));
}
