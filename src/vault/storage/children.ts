import type { Barrier, Location } from '../../barrier/index.ts';
import { concatBytes, nextSlice, type Requester } from '../../lib/index.ts';
import type { View } from '../../store/index.ts';
import type { ListedPage, Listing, RecordArea } from './storage.ts';

/** Keys read at once. The number falls while subtrees are skipped, and grows along a flat folder. */
const CHUNK_KEYS = { min: 16, max: 512 } as const;
/** Decrypting this many names takes about one slice of time. */
const NAMES_PER_SLICE = 256;
/** A larger chunk waits for a slice, because the reads of many lists can end in the same turn of the event loop. */
const SMALL_CHUNK_KEYS = 32;
/** Additional names that are collected before the list is cut to the size of the page. */
const SLACK_NAMES = 1024;

interface ChildSource {
  readonly view: View;
  readonly barrier: Barrier;
  readonly requester: Requester | undefined;
}

export interface FolderChild {
  readonly name: string;
  /** True if there are records below this name; false for the record with this name. */
  readonly isFolder: boolean;
}

/**
 * The direct children of a folder in the order of the store, which isn't that of their names. Everything below a child
 * is skipped with a seek, so a folder with three huge subtrees costs three seeks. Hidden keys are ignored, for example
 * if a transaction has deleted them.
 * @param after the last child of the previous page, as shown in a listing
 */
export async function* storedChildren(
  { view, barrier, requester }: ChildSource,
  area: RecordArea,
  folder: readonly string[],
  isHidden: (key: Uint8Array) => boolean,
  after?: string,
): AsyncIterable<FolderChild> {
  const location = { ...area, path: folder };
  const { start, end } = barrier.rangeBelow(location);
  let from = after === undefined ? start : startAfter(barrier, location, after);
  let limit: number = CHUNK_KEYS.min;
  let namesInSlice = 0;
  const pause = () => {
    namesInSlice = 0;
    return nextSlice(requester);
  };
  for (;;) {
    const entries = await view.range({ start: from, end, limit, keysOnly: true });
    if (limit > SMALL_CHUNK_KEYS) await pause();
    let used = 0;
    let skipTo: Uint8Array | undefined;
    for (const { key } of entries) {
      if (skipTo !== undefined && Buffer.compare(key, skipTo) < 0) continue;
      used += 1;
      skipTo = undefined;
      if (isHidden(key)) continue;
      if (namesInSlice === NAMES_PER_SLICE) await pause();
      namesInSlice += 1;
      const child = barrier.childOf(location, key);
      yield { name: child.name, isFolder: child.isDeeper };
      // One key proves that the folder exists, so the rest of its range can be skipped.
      if (child.isDeeper) skipTo = concatBytes(child.key, Uint8Array.of(0xff));
    }
    const last = entries.at(-1);
    if (last === undefined || entries.length < limit) return;
    from = skipTo ?? concatBytes(last.key, Uint8Array.of(0));
    limit =
      used * 2 >= limit ? Math.min(limit * 2, CHUNK_KEYS.max) : Math.max(limit / 2, CHUNK_KEYS.min);
  }
}

/** The position after a child. If the child is shown as a folder, everything below it is skipped, too. */
function startAfter(barrier: Barrier, folder: Location, shown: string): Uint8Array {
  const isFolder = shown.endsWith('/');
  const name = isFolder ? shown.slice(0, -1) : shown;
  const key = barrier.sealLocationOnce({ ...folder, path: [...folder.path, name] });
  return concatBytes(key, Uint8Array.of(isFolder ? 0xff : 0));
}

/** One page of names in the order of the store. It reads only these names. */
export async function storedPage(
  children: AsyncIterable<FolderChild>,
  { limit, isShown }: ListedPage,
): Promise<Listing> {
  const names: string[] = [];
  for await (const child of children) {
    if (isShown?.(shownName(child)) === false) continue;
    if (names.length === limit) return { names, more: true };
    names.push(shownName(child));
  }
  return { names, more: false };
}

function shownName({ name, isFolder }: FolderChild): string {
  return isFolder ? `${name}/` : name;
}

/** Selects one page of names and sorts it, in memory that depends only on the size of the page. */
export class ListingPage {
  readonly #after: string | undefined;
  readonly #limit: number;
  readonly #isShown: ListedPage['isShown'];
  #names = new Set<string>();
  #dropped = false;

  constructor(page: ListedPage) {
    this.#isShown = page.isShown;
    this.#after = page.after;
    this.#limit = page.limit;
  }

  add(child: FolderChild): void {
    const shown = shownName(child);
    if (this.#after !== undefined && shown <= this.#after) return;
    if (this.#isShown?.(shown) === false) return;
    this.#names.add(shown);
    if (this.#names.size > this.#limit + SLACK_NAMES) this.#prune();
  }

  listing(): Listing {
    this.#prune();
    return { names: [...this.#names], more: this.#dropped };
  }

  #prune(): void {
    // Compares code units, like `<`, because `after` is compared in the same way.
    const sorted = [...this.#names].sort((a, b) => (a < b ? -1 : 1));
    if (sorted.length > this.#limit) this.#dropped = true;
    this.#names = new Set(sorted.slice(0, this.#limit));
  }
}
