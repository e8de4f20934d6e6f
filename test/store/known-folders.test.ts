import { expect, it, vi } from 'vitest';
import { addNamespaceKey, createBarrier, loadSodium, newKeyring } from '../../src/barrier/index.ts';
import { SeededRandom, utf8Bytes, utf8Text } from '../../src/lib/index.ts';
import { ROOT_NAMESPACE, SYSTEM_MOUNT, storedFolders, systemKind } from '../../src/vault/index.ts';
import { mountedKind } from '../../src/vault/records/lease-record.ts';

import { commit, diskWith, open, tempDirectory } from './harness.ts';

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
      expect(counted.byGroup.get('')?.get(folder) ?? 0).toBe(is.length);
      expect(counted.folders).toBe(new Set([...stored].map((one) => one[0])).size);
    }
  }
  expect(wereCounted).toBeGreaterThan(0);
});

it('leases and tokens are counted after a start without reading all secrets', async () => {
  await loadSodium();
  const random = new SeededRandom(12);
  using empty = newKeyring(random);
  using keyring = addNamespaceKey(empty, ROOT_NAMESPACE, random);
  using barrier = createBarrier({ keyring, random });
  const SECRETS = 1;
  const mounts = [0x01, 0x80, 0xff].map((byte) => new Uint8Array(16).fill(byte));
  const areas = [
    { mount: SYSTEM_MOUNT, kind: systemKind.tokenAtPath, count: 700 },
    ...mounts.flatMap((mount) => [
      { mount, kind: SECRETS, count: 10_000 },
      { mount, kind: mountedKind.lease, count: 300 },
    ]),
  ];
  await using directory = await tempDirectory();
  {
    await using store = await open(directory.path);
    for (const { mount, kind, count } of areas) {
      const writes = Array.from({ length: count }, (_, at) => {
        const location = { namespace: ROOT_NAMESPACE, mount, kind, path: ['app', `${at}`] };
        return { kind: 'put', key: barrier.sealLocation(location), value: utf8Bytes('v') } as const;
      });
      commit(store, { writes });
    }
  }
  let keysRead = 0;
  await using store = await open(directory.path, {
    folders: storedFolders,
    cache: { filterKeysMin: 0 },
    openDisk: diskWith((disk) => ({
      snapshot() {
        const snapshot = disk.snapshot();
        return {
          get: (key) => snapshot.get(key),
          preload: (keys) => snapshot.preload(keys),
          release: () => snapshot.release(),
          async *iterate(range) {
            for await (const page of snapshot.iterate(range)) {
              keysRead += page.length;
              yield page;
            }
          },
        };
      },
    })),
  });
  await vi.waitFor(() => expect(store.countedFolders()).toBeDefined(), { timeout: 30_000 });
  const groups = [...(store.countedFolders()?.byGroup.values() ?? [])];
  expect(groups.flatMap((group) => [...group.values()])).toEqual([700, 300, 300, 300]);
  expect(keysRead).toBeLessThan(4_000);
});
