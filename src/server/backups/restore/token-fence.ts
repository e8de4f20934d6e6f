import {
  isInMount,
  kindOfKey,
  ownerOfKey,
  SEALED_SPACE,
  sealedRange,
} from '../../../barrier/index.ts';
import { concatBytes } from '../../../lib/index.ts';
import type { Store } from '../../../store/index.ts';
import { SYSTEM_MOUNT, systemKind } from '../../../vault/index.ts';

const PAGE = 500;

export interface StoreRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

/** Whether a token's record is stored under `key`. */
export function isTokenKey(key: Uint8Array): boolean {
  return kindOfKey(key) === systemKind.token && isInMount(key, SYSTEM_MOUNT);
}

/** The range of each namespace's tokens, sorted. */
export async function tokenRanges(store: Store): Promise<readonly StoreRange[]> {
  using view = store.view();
  const ranges: StoreRange[] = [];
  const end = Uint8Array.of(SEALED_SPACE + 1);
  let start: Uint8Array = Uint8Array.of(SEALED_SPACE);
  for (;;) {
    const page = await view.range({ start, end, limit: 1, keysOnly: true });
    const key = page[0]?.key;
    if (key === undefined) return ranges;
    const { namespace } = ownerOfKey(key);
    ranges.push(sealedRange(namespace, SYSTEM_MOUNT, systemKind.token));
    start = sealedRange(namespace).end;
  }
}

/** All keys in the ranges, a page at a time, from the present state. */
export async function* keysWithin(
  store: Store,
  ranges: readonly StoreRange[],
): AsyncGenerator<readonly Uint8Array[]> {
  for (const { start: first, end } of ranges) {
    let start = first;
    for (;;) {
      using view = store.view();
      const page = await view.range({ start, end, limit: PAGE, keysOnly: true });
      const keys = page.map(({ key }) => key);
      if (keys.length > 0) yield keys;
      const last = keys.at(-1);
      if (last === undefined || keys.length < PAGE) break;
      start = concatBytes(last, Uint8Array.of(0));
    }
  }
}
