import { join } from 'node:path';
import { Readable } from 'node:stream';
import { onTestFinished } from 'vitest';
import {
  createBarrier,
  loadSodium,
  openKeyring,
  SEALED_SPACE,
  systemKey,
} from '../../src/barrier/index.ts';
import { SystemRandom, systemClock } from '../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../src/lib/telemetry/index.ts';
import type { SlotConfig } from '../../src/seal/index.ts';
import { openSnapshotFile } from '../../src/server/backups/snapshots/snapshot-file.ts';
import { contextOf } from '../../src/server/keys/keyring-keeper.ts';
import { externalRecords, openRoot } from '../../src/server/keys/open-root.ts';
import { openStore, type Store } from '../../src/store/index.ts';
import { KEYRING_RECORD } from '../../src/vault/index.ts';
import { temporaryFolder } from './temporary-folder.ts';

const deps = { clock: systemClock, random: new SystemRandom(), log: quietLogger };

/** Opens a snapshot of a test's cluster with its slots, and returns every key in it until the test ends. */
export async function openedSnapshot(file: Uint8Array, slots: readonly SlotConfig[]) {
  const { header, meta, chunks } = await openSnapshotFile(Readable.from([file]));
  const store = await storeAt(temporaryFolder());
  await store.installSnapshot(meta, chunks);
  return await openedState(store, header.clusterId, slots);
}

/** Reads the state of a test's stopped node, and returns a function that opens it like a snapshot. */
export async function openedDataDirectory(dataDir: string, clusterId: string) {
  const store = await storeAt(join(dataDir, 'state'));
  return (slots: readonly SlotConfig[]) => openedState(store, clusterId, slots);
}

async function storeAt(directory: string): Promise<Store> {
  const store = await openStore({ ...deps, directory, metrics: quietMetrics });
  onTestFinished(() => store[Symbol.asyncDispose]() as Promise<void>);
  return store;
}

async function openedState(store: Store, clusterId: string, slots: readonly SlotConfig[]) {
  await loadSodium();
  const read = (name: string) => {
    using view = store.view();
    return view.get(systemKey(name))?.value;
  };
  const root = await openRoot({
    ...deps,
    clusterId,
    slots,
    records: externalRecords(read),
    shares: [],
  });
  if (typeof root === 'string') throw new Error(root);
  const keyringUnder = (key: typeof root.key) =>
    openKeyring(key, read(KEYRING_RECORD) ?? new Uint8Array(), contextOf(clusterId, root));
  const keyring = keyringUnder(root.key);
  const barrier = createBarrier({ ...deps, keyring, readKeyRecord: read });
  using view = store.view();
  const range = { start: Uint8Array.of(SEALED_SPACE), end: Uint8Array.of(SEALED_SPACE + 1) };
  const values = await view.range({ ...range, limit: 1_000 });
  return { clusterId, root, keyring, keyringUnder, barrier, read, values };
}
