import { concatBytes, equalBytes } from '../../../lib/index.ts';
import type { Store, StoredEntry } from '../../../store/index.ts';
import { PLACEHOLDER } from '../../cluster/records/salvage-mark.ts';
import type { Put } from './restore-batches.ts';
import type { StoreRange } from './token-fence.ts';

const PAGE = { limit: 500, bytesMax: 4 * 1024 * 1024, deadlines: true };

/** The records in a range, with their deadlines. */
export async function* recordsOf(
  store: Pick<Store, 'view'>,
  range: StoreRange,
): AsyncGenerator<StoredEntry> {
  let { start } = range;
  using view = store.view();
  for (;;) {
    const page = await view.range({ start, end: range.end, ...PAGE });
    const last = page.at(-1);
    if (last === undefined) return;
    yield* page;
    start = after(last.key);
  }
}

export function putOf({ key, value, expiresAtMs }: StoredEntry): Put {
  return { kind: 'put', key, value, ...(expiresAtMs === undefined ? {} : { expiresAtMs }) };
}

export function after(key: Uint8Array): Uint8Array {
  return concatBytes(key, Uint8Array.of(0));
}

export function hasPlaceholder(store: Pick<Store, 'view'>, key: Uint8Array): boolean {
  using view = store.view();
  const stored = view.get(key);
  return stored !== undefined && equalBytes(stored.value, PLACEHOLDER);
}

export function hasKey(store: Pick<Store, 'view'>, key: Uint8Array): boolean {
  using view = store.view();
  return view.get(key) !== undefined;
}
