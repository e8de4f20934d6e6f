import { beforeAll, describe, expect, test } from 'vitest';
import { loadSodium } from '../../../src/barrier/index.ts';
import { sliceCount, utf8Bytes } from '../../../src/lib/index.ts';
import {
  openStorageTransaction,
  openStorageView,
  type RecordArea,
} from '../../../src/vault/storage/index.ts';
import { barrierOf, mount, rootNamespace } from '../../barrier/fixture.ts';
import { MemoryStore } from './memory-store.ts';

beforeAll(loadSodium);

const area: RecordArea = { namespace: rootNamespace, mount, kind: 1 };
const SECRETS = 300;

describe('a page in any order', () => {
  test('continues after its last name, skips whole folders, and does not read the rest', async () => {
    using barrier = barrierOf(1);
    const store = new MemoryStore();
    using tx = openStorageTransaction({ view: store.view(), barrier });
    for (let at = 0; at < SECRETS; at++) {
      tx.put(area, ['all', `k${at}`], utf8Bytes('x'));
      tx.put(area, ['all', `folder ${at % 3}`, `k${at}`], utf8Bytes('x'));
    }
    // The record of a name, and the folder with the same name.
    tx.put(area, ['all', 'folder 1'], utf8Bytes('x'));
    store.apply(tx.toTransaction());

    using view = openStorageView({ view: store.view(), barrier });
    const sorted = await view.list(area, ['all'], { limit: 1_000 });
    expect(sorted.names).toHaveLength(SECRETS + 4);
    const found: string[] = [];
    for (let more = true; more; ) {
      const after = found.at(-1);
      const page = { limit: 10, anyOrder: true, ...(after === undefined ? {} : { after }) };
      const before = store.asked.entries;
      const listing = await view.list(area, ['all'], page);
      // Some more keys are read at once, and a folder may contain all of them.
      expect(store.asked.entries - before).toBeLessThan(100);
      found.push(...listing.names);
      more = listing.more;
    }
    expect(found.sort()).toEqual(sorted.names);
  });
});

test('a list decrypts few names before its first slice, and a limited number in each', async () => {
  using barrier = barrierOf(1);
  const store = new MemoryStore();
  using tx = openStorageTransaction({ view: store.view(), barrier });
  for (let at = 0; at < 1_500; at++) tx.put(area, ['all', `k${at}`], utf8Bytes('x'));
  store.apply(tx.toTransaction());

  using view = openStorageView({ view: store.view(), barrier });
  const slices: number[] = [];
  const isShown = () => slices.push(sliceCount()) > 0;
  await view.list(area, ['all'], { limit: 2_000, isShown });
  const sizes = [...new Set(slices)].map(
    (one) => slices.lastIndexOf(one) - slices.indexOf(one) + 1,
  );
  expect(slices).toHaveLength(1_500);
  // Many lists may do this first part in one turn of the event loop.
  expect(sizes[0]).toBeLessThan(50);
  expect(Math.max(...sizes)).toBe(256);
});
