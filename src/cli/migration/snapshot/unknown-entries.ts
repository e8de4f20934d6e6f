import type { Item } from './converter.ts';
import type { OldStorage } from './reader/old-storage.ts';

/** Sorts after every name in a folder. */
const LAST = '\u{10ffff}';

/**
 * Reports the entries that no converter knows, with one item for each folder.
 * @param known whole paths, and folders that end with "/". "" is everything.
 */
export function* unknownEntries(storage: OldStorage, known: readonly string[]): Generator<Item> {
  const folders = known.filter((path) => path === '' || path.endsWith('/'));
  let [path, count] = ['', 0];
  const left = (): Item[] => {
    const why = `${count === 1 ? 'this entry' : `${count} entries`} of the old vault's storage cannot be imported`;
    return count === 0 ? [] : [{ kind: 'left', what: 'other entries', path, why, count }];
  };
  for (let from: string | undefined = ''; from !== undefined; ) {
    const entries = storage.entries('', from);
    from = undefined;
    for (const { name } of entries) {
      const folder = folders.find((one) => name.startsWith(one));
      if (folder !== undefined && name < folder + LAST) {
        from = folder + LAST;
        break;
      }
      if (folder !== undefined || known.includes(name)) continue;
      // Only two segments are shown, because deeper ones may be many, or secret.
      const own = /^(?:[^/]*\/){1,2}/.exec(name)?.[0] ?? name;
      if (own !== path) yield* left();
      [path, count] = [own, own === path ? count + 1 : 1];
    }
  }
  yield* left();
}
