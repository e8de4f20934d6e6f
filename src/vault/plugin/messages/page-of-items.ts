import type { RecordArea, StorageView } from '../../storage/storage.ts';
import { pageOf } from './common-fields.ts';

/**
 * One page of the items in a folder. Only the last page can be empty, because clients continue after the last item
 * that they have received.
 */
export async function pageOfItems<Item>(
  storage: StorageView,
  area: RecordArea,
  request: Parameters<typeof pageOf>[0],
  itemOf: (name: string) => Item | undefined,
): Promise<{ readonly items: readonly Item[]; readonly more: boolean }> {
  for (let page = pageOf(request); ; ) {
    const { names, more } = await storage.list(area, [], page);
    const items = names.map(itemOf).filter((item) => item !== undefined);
    const last = names.at(-1);
    if (items.length > 0 || !more || last === undefined) return { items, more };
    page = { ...page, after: last };
  }
}
