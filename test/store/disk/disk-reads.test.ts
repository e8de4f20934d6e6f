import { afterEach, expect, it, vi } from 'vitest';
import { utf8Bytes, utf8Text } from '../../../src/lib/index.ts';
import type { LogIndex } from '../../../src/raft/index.ts';
import { json, type SteppedClock, startVault } from '../../harness/vault.ts';
import {
  commandAt,
  commit,
  diskWith,
  members,
  open,
  put as putOf,
  read as readIn,
  tempDirectory,
} from '../harness.ts';

afterEach(() => vi.restoreAllMocks());

const SECRETS = 40;
const READ_MS = 3;

/** A vault without caches, whose secrets are all on a disk that takes 3 ms for the first read of a key. */
async function vaultOnColdDisk({ isDiskBlamed = true } = {}) {
  const cached = new Set<string>();
  const disk = { isCold: false, blockingReads: 0 };
  const usage = process.resourceUsage();
  vi.spyOn(process, 'resourceUsage').mockImplementation(() => ({
    ...usage,
    majorPageFault: isDiskBlamed ? disk.blockingReads : 0,
  }));
  const coldDisk = (clock: SteppedClock) => {
    const read = (source: { get(key: Buffer): Buffer | undefined }, key: Buffer) => {
      const bytes = source.get(key);
      if (disk.isCold && bytes !== undefined && !cached.has(key.toString('hex'))) {
        disk.blockingReads++;
        cached.add(key.toString('hex'));
        clock.advance(READ_MS);
      }
      return bytes;
    };
    return diskWith((real) => ({
      get: (key) => read(real, key),
      snapshot() {
        const snapshot = real.snapshot();
        return {
          get: (key) => read(snapshot, key),
          async preload(keys) {
            await snapshot.preload(keys);
            for (const key of keys) cached.add(key.toString('hex'));
          },
          iterate: (range) => snapshot.iterate(range),
          release: () => snapshot.release(),
        };
      },
    }));
  };
  const cache = { headBytes: 0, valueBytes: 0, filterKeysMin: 0 };
  const v = await startVault({ store: (clock) => ({ cache, openDisk: coldDisk(clock) }) });
  const put = (at: number) =>
    v.call('kv.put', { mount: 'secret', path: `${at}`, data: json({ at }) });
  const get = async (at: number, version = 0) => {
    const { data } = await v.call('kv.get', { mount: 'secret', path: `${at}`, version });
    return JSON.parse(utf8Text(data ?? new Uint8Array())) as unknown;
  };
  for (let at = 0; at < SECRETS; at++) await put(at);
  await v.store.persist(v.store.revision as number as LogIndex);
  disk.isCold = true;
  // Eight reads of a secret's two records make the disk count as slow.
  for (let at = 0; at < 8; at++) await get(at);
  return { v, disk, put, get, [Symbol.asyncDispose]: () => v[Symbol.asyncDispose]() };
}

it('once the disk is known to be slow, reading and writing secrets no longer stops the process', async () => {
  await using cold = await vaultOnColdDisk();
  const { v, disk, put, get } = cold;
  // The first write reads the keyring and the like.
  await put(0);
  const before = disk.blockingReads;
  for (let at = 10; at < 20; at++) expect(await get(at)).toEqual({ at });
  for (let at = 20; at < 30; at++) expect((await put(at)).version?.version).toBe(2);
  expect(await get(20, 1)).toEqual({ at: 20 });
  expect(await v.codeOf('kv.get', { mount: 'secret', path: 'absent' })).toBe('kv.not-found');
  expect(disk.blockingReads).toBe(before);
});

it('the records that a log entry replaces are preloaded', async () => {
  await using cold = await vaultOnColdDisk();
  const { v, disk } = cold;
  const entry = commandAt(v.store.revision + 1, { writes: v.proposals.at(-1)?.writes ?? [] });
  const before = disk.blockingReads;
  const loading = v.store.preload?.([entry]);
  expect(loading).toBeDefined();
  await loading;
  v.store.apply([entry], members);
  expect(disk.blockingReads).toBe(before);
});

it('a node tries reading without preloading again after ten seconds', async () => {
  await using cold = await vaultOnColdDisk();
  using view = cold.v.store.view();
  expect(view.isDiskSlow).toBe(true);
  cold.v.clock.advance(10_000);
  expect(view.isDiskSlow).toBe(false);
});

it('reads that only waited for a processor do not make the disk count as slow', async () => {
  await using cold = await vaultOnColdDisk({ isDiskBlamed: false });
  using view = cold.v.store.view();
  expect(view.isDiskSlow).toBe(false);
});

it('a record is cached although others were written while it was preloaded, but never an outdated one', async () => {
  await using directory = await tempDirectory();
  await using store = await open(directory.path);
  const flush = () => store.persist(store.revision as number as LogIndex);
  commit(store, { writes: ['same', 'changed', 'flushed'].map((key) => putOf(key, 'old')) });
  await flush();
  using view = store.view();
  const readLate = (key: string) => utf8Text(view.get(utf8Bytes(key))?.value ?? new Uint8Array());
  commit(store, { writes: [putOf('changed', 'new')] });
  expect([readLate('same'), readLate('changed')]).toEqual(['old', 'old']);
  await flush();
  commit(store, { writes: [putOf('flushed', 'new')] });
  expect(readLate('flushed')).toBe('old');
  await flush();
  using later = store.view();
  expect(later.preload(utf8Bytes('same'))).toBeUndefined();
  expect(['changed', 'flushed'].map((key) => readIn(store, key))).toEqual(['new', 'new']);
});
