/** Finds where two states may differ, without decrypting anything. Equal ciphertext under one key is an equal record. */
import { concatBytes, equalBytes } from '../../lib/index.ts';
import type { StoredEntry, View } from '../../store/index.ts';

const PAGE_ENTRIES = 128;

interface Range {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

export interface SealedDifference {
  readonly key: Uint8Array;
  readonly source: Uint8Array | undefined;
  readonly target: Uint8Array | undefined;
}

/** The keys in a range whose ciphertexts differ, in the order of the store. */
export async function* sealedDifferences(
  source: View,
  target: View,
  range: Range,
): AsyncGenerator<SealedDifference> {
  for (let start: Uint8Array | undefined = range.start; start !== undefined; ) {
    const page: ComparedPage = await comparePage(source, target, { ...range, start });
    yield* page.found;
    start = page.next;
  }
}

interface ComparedPage {
  readonly found: readonly SealedDifference[];
  /** The first key that was not compared; undefined at the end of the range. */
  readonly next: Uint8Array | undefined;
}

export async function comparePage(source: View, target: View, range: Range): Promise<ComparedPage> {
  const read = (view: View) => view.range({ ...range, limit: PAGE_ENTRIES });
  const pages = await Promise.all([read(source), read(target)]);
  const [last] = pages
    .flatMap((page) => page[PAGE_ENTRIES - 1]?.key ?? [])
    .sort((a, b) => Buffer.compare(a, b));
  const isCompared = ({ key }: StoredEntry) => last === undefined || Buffer.compare(key, last) <= 0;
  const sources = pages[0].filter(isCompared);
  const targets = pages[1].filter(isCompared);
  const found: SealedDifference[] = [];
  while (sources.length + targets.length > 0) {
    const order = orderOf(sources[0], targets[0]);
    const from = order <= 0 ? sources.shift() : undefined;
    const to = order >= 0 ? targets.shift() : undefined;
    const key = (from ?? to)?.key;
    if (key && !(from && to && equalBytes(from.value, to.value)))
      found.push({ key, source: from?.value, target: to?.value });
  }
  return { found, next: last && concatBytes(last, Uint8Array.of(0)) };
}

function orderOf(source: StoredEntry | undefined, target: StoredEntry | undefined): number {
  if (source && target) return Buffer.compare(source.key, target.key);
  return source ? -1 : 1;
}
