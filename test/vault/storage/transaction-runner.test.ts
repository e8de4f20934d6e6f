import { beforeAll, expect, test } from 'vitest';
import { type Barrier, loadSodium } from '../../../src/barrier/index.ts';
import { utf8Bytes } from '../../../src/lib/index.ts';
import type { Store } from '../../../src/store/index.ts';
import type { RecordArea, StorageTransaction } from '../../../src/vault/storage/index.ts';
import { storageAccess } from '../../../src/vault/storage/storage-access.ts';
import { ATTEMPTS_MAX, TransactionRunner } from '../../../src/vault/storage/transaction-runner.ts';
import { barrierOf, mount, rootNamespace, tenant } from '../../barrier/fixture.ts';
import { MemoryStore } from './memory-store.ts';

beforeAll(loadSodium);

const area: RecordArea = { namespace: rootNamespace, mount, kind: 1 };
const { signal } = new AbortController();
const put = (storage: StorageTransaction) => storage.put(area, ['a'], utf8Bytes('value'));
const read = (storage: StorageTransaction) => void storage.get(area, ['a']);

function runnerOf(barrier: Barrier) {
  const store = new MemoryStore();
  const storage = storageAccess(store as unknown as Store, { barrier: () => barrier });
  return { store, runner: new TransactionRunner(storage, async (tx) => store.apply(tx)) };
}

test.each([
  ['a write is committed', put, undefined, 1],
  [
    'a request with an id is committed without a write, so that its retry is known',
    read,
    new Uint8Array(16),
    1,
  ],
  ['a read is not committed', read, undefined, 0],
])('%s', async (_, work, requestId, revision) => {
  using barrier = barrierOf(1);
  const { store, runner } = runnerOf(barrier);
  expect(await runner.run(work, { signal, requestId })).toMatchObject({ kind: 'done', revision });
  expect([store.revision, store.openViews]).toEqual([revision, 0]);
});

test('work whose data changes each time is given up, and leaves no view open', async () => {
  using barrier = barrierOf(1);
  const { store, runner } = runnerOf(barrier);
  let attempts = 0;
  const overtaken = async (storage: StorageTransaction) => {
    attempts++;
    read(storage);
    await runner.run(put, { signal });
    put(storage);
  };
  await expect(runner.run(overtaken, { signal })).rejects.toMatchObject({ code: 'store.conflict' });
  expect([attempts, store.revision, store.openViews]).toEqual([ATTEMPTS_MAX, ATTEMPTS_MAX, 0]);
});

test('a cancelled request writes nothing', async () => {
  using barrier = barrierOf(1);
  const { store, runner } = runnerOf(barrier);
  const running = runner.run(put, { signal: AbortSignal.abort() });
  await expect(running).rejects.toMatchObject({ code: 'request.cancelled' });
  expect(store.rows).toEqual([]);
});

test('conflicts in one namespace do not wait for those in another', async () => {
  using barrier = barrierOf(1);
  const { runner } = runnerOf(barrier);
  const conflictTwice = (namespace: Uint8Array, whileLocked: () => Promise<unknown>) => {
    const own = { ...area, namespace };
    const write = (storage: StorageTransaction) => storage.put(own, ['a'], utf8Bytes('value'));
    let attempts = 0;
    const work = async (storage: StorageTransaction) => {
      storage.get(own, ['a']);
      await (++attempts <= 2 ? runner.run(write, { signal }) : whileLocked());
      write(storage);
    };
    return runner.run(work, { signal });
  };
  const outcome = await conflictTwice(rootNamespace, () => conflictTwice(tenant, async () => {}));
  expect(outcome).toMatchObject({ kind: 'done', revision: 6 });
});

test('a long list stops when its request is cancelled', async () => {
  using barrier = barrierOf(1);
  const { runner } = runnerOf(barrier);
  const fill = (storage: StorageTransaction) => {
    for (let at = 0; at < 300; at++) storage.put(area, [`${at}`], utf8Bytes('value'));
  };
  await runner.run(fill, { signal });
  const cancel = new AbortController();
  const listing = runner.run((storage) => storage.list(area, [], { limit: 300 }), {
    signal: cancel.signal,
  });
  cancel.abort();
  await expect(listing).rejects.toMatchObject({ code: 'request.cancelled' });
});
