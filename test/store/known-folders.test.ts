import { expect, it } from 'vitest';
import { SeededRandom, utf8Bytes, utf8Text } from '../../src/lib/index.ts';

import { commit, open, tempDirectory } from './harness.ts';

/** Keys are like "a/1": a folder of one letter, followed by a byte between 00 and ff. */
const folderOf = (key: Uint8Array) => (key.length > 1 ? key.subarray(0, 1) : undefined);
const belowFolder = (folder: string) => ({
  start: Uint8Array.of(...utf8Bytes(folder), 0),
  end: Uint8Array.of(...utf8Bytes(folder), 0xff),
});

it('the contents of a folder are the same from memory as from disk, also after a restart', async () => {
  await using directory = await tempDirectory();
  const random = new SeededRandom(11);
  const stored = new Set<string>();
  let wereCounted = 0;
  for (let restart = 0; restart < 3; restart++) {
    await using store = await open(directory.path, {
      folders: { mostlyEmpty: folderOf, counted: folderOf },
    });
    for (let step = 0; step < 150; step++) {
      const folder = 'abcdefgh'[random.below(8)] ?? 'a';
      const name = `${folder}/${random.below(3)}`;
      using before = store.view();
      const was = [...stored].filter((one) => one.startsWith(`${folder}/`)).sort();
      if (random.below(3) === 0) {
        commit(store, { writes: [{ kind: 'put', key: utf8Bytes(name), value: utf8Bytes('v') }] });
        stored.add(name);
      } else {
        commit(store, { writes: [{ kind: 'delete', key: utf8Bytes(name) }] });
        stored.delete(name);
      }
      // Lets the store read the keys that existed when it was opened.
      await new Promise((resolve) => setImmediate(resolve));
      using after = store.view();
      const is = [...stored].filter((one) => one.startsWith(`${folder}/`)).sort();
      for (const [view, names] of [[before, was] as const, [after, is] as const]) {
        const found = await view.range({ ...belowFolder(folder), limit: 10 });
        expect(found.map(({ key }) => utf8Text(key))).toEqual(names);
      }
      // Undefined until all keys have been read.
      const counted = store.countedFolders();
      if (counted === undefined) continue;
      wereCounted++;
      expect(counted.total).toBe(stored.size);
      expect(counted.byFolder.get(folder) ?? 0).toBe(is.length);
    }
  }
  expect(wereCounted).toBeGreaterThan(0);
});
