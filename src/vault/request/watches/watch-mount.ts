import { kindOfKey, ownerOfKey, sealedRange } from '../../../barrier/index.ts';
import { type Cancellation, concatBytes, equalBytes } from '../../../lib/index.ts';
import type { Revision, Store, WatchEvent } from '../../../store/index.ts';
import { mountedKind } from '../../records/lease-record.ts';

const PAGE = 1024;
/** A larger mount's watch ends without events for the rest. */
const REMOVED_MAX = 100_000;

/**
 * Like `Store.watch` for a prefix in one mount. A deleted mount keeps its records while it waits, but they are reported as
 * deleted, unless `isMounted` says that it is back already.
 */
export async function* watchMount(
  store: Store,
  { prefix, isMounted }: { readonly prefix: Uint8Array; readonly isMounted: () => boolean },
  from: Revision,
  signal: Cancellation,
  needs: Parameters<Store['watch']>[3] = {},
): AsyncGenerator<readonly WatchEvent[]> {
  const { namespace, mount } = ownerOfKey(prefix);
  const isSelected = (key: Uint8Array) => hasPrefix(key, prefix) && needs.isMeant?.(key) !== false;
  const isMeant = (key: Uint8Array) => isSelected(key) || isRemoval(key);
  const { start, end } = sealedRange(namespace, mount);
  const removes = (event: WatchEvent) => event.kind !== 'progress' && isRemoval(event.key);
  for await (const batch of store.watch(start, from, signal, { ...needs, isMeant })) {
    if (!batch.some(removes)) {
      yield batch;
      continue;
    }
    const revision = batch.at(-1)?.revision ?? from;
    const events = batch.filter((event) => !removes(event));
    for (const key of isMounted() ? [] : await keysBelow(store, prefix, end))
      if (isSelected(key)) events.push({ kind: 'delete', key, revision });
    yield [...events, { kind: 'progress', revision }];
  }
}

function isRemoval(key: Uint8Array): boolean {
  return kindOfKey(key) === mountedKind.removal;
}

function hasPrefix(key: Uint8Array, prefix: Uint8Array): boolean {
  return equalBytes(key.subarray(0, prefix.length), prefix);
}

async function keysBelow(store: Store, prefix: Uint8Array, end: Uint8Array): Promise<Uint8Array[]> {
  using view = store.view();
  const keys: Uint8Array[] = [];
  for (let start = prefix; keys.length < REMOVED_MAX; ) {
    const page = await view.range({ start, end, limit: PAGE, keysOnly: true });
    const found = page.map(({ key }) => key).filter((key) => hasPrefix(key, prefix));
    keys.push(...found);
    const last = found[PAGE - 1];
    if (last === undefined) break;
    start = concatBytes(last, Uint8Array.of(0));
  }
  return keys;
}
