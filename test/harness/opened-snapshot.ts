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
import { openStore } from '../../src/store/index.ts';
import { KEYRING_RECORD } from '../../src/vault/index.ts';
import { temporaryFolder } from './temporary-folder.ts';

/** Opens a snapshot of a test's cluster with its slots, and returns every key in it until the test ends. */
export async function openedSnapshot(file: Uint8Array, slots: readonly SlotConfig[]) {
  await loadSodium();
  const deps = { clock: systemClock, random: new SystemRandom(), log: quietLogger };
  const { header, meta, chunks } = await openSnapshotFile(Readable.from([file]));
  const { clusterId } = header;
  const store = await openStore({ ...deps, directory: temporaryFolder(), metrics: quietMetrics });
  onTestFinished(() => store[Symbol.asyncDispose]() as Promise<void>);
  await store.installSnapshot(meta, chunks);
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
