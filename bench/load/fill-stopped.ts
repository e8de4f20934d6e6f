import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ClassicLevel } from 'classic-level';
import type { LocalCluster } from '../../chaos/index.ts';
import { createBarrier, loadSodium, openKeyring, systemKey } from '../../src/barrier/index.ts';
import { SystemRandom, systemClock } from '../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../src/lib/telemetry/index.ts';
import type { SlotConfig } from '../../src/seal/index.ts';
import { contextOf } from '../../src/server/keys/keyring-keeper.ts';
import { externalRecords, openRoot } from '../../src/server/keys/open-root.ts';
import { tuneHeapGrowth } from '../../src/server/machine/memory/heap-growth.ts';
import { LevelDisk, tableOptions } from '../../src/store/disk/level-disk.ts';
import { StateDirectory } from '../../src/store/disk/state-directory.ts';
import { openStore } from '../../src/store/index.ts';
import { KEYRING_RECORD, storedFolders } from '../../src/vault/index.ts';
import { type Filled, fillingFlush } from './lease-records.ts';
import { StoreBackend } from './store-backend.ts';

/** The largest that LevelDB accepts, so that it rewrites the records as rarely as possible. */
const WRITE_BUFFER_BYTES = 1024 ** 3;

/**
 * Fills the state of a cluster whose nodes are all stopped. The first node's state is filled, and copied to
 * the others. They start as after a crash just after a snapshot was installed: with a state that is ahead of
 * the log.
 */
export async function fillStopped(
  { nodes, slots }: LocalCluster,
  clusterId: string,
  fill: (node: Filled) => Promise<void>,
): Promise<void> {
  await loadSodium();
  tuneHeapGrowth();
  const [first, ...others] = nodes.map(({ dataDir }) => join(dataDir, 'state'));
  if (first === undefined) throw new Error('The cluster has no node');
  const random = new SystemRandom();
  const parts = { clock: systemClock, log: quietLogger, metrics: quietMetrics };
  {
    await using store = await openStore({
      ...parts,
      directory: first,
      folders: storedFolders,
      flush: fillingFlush,
      openDisk: (location) => LevelDisk.open(location, { writeBufferBytes: WRITE_BUFFER_BYTES }),
    });
    const read = (name: string) => {
      using view = store.view();
      return view.get(systemKey(name))?.value;
    };
    const records = externalRecords(read);
    const root = await openRoot({
      ...parts,
      clusterId,
      records,
      slots: slots as readonly SlotConfig[],
      shares: [],
      random,
    });
    if (typeof root === 'string') throw new Error(`The seal of the cluster does not open: ${root}`);
    using key = root.key;
    using keyring = openKeyring(
      key,
      read(KEYRING_RECORD) ?? new Uint8Array(),
      contextOf(clusterId, root),
    );
    using barrier = createBarrier({ keyring, random });
    await fill({ store, barrier, backend: new StoreBackend(store, barrier), mount: 'secret' });
  }
  await sortAll((await StateDirectory.open(first)).live);
  for (const other of others) {
    await rm(other, { recursive: true });
    await cp(first, other, { recursive: true });
  }
}

/** Sorts the data as if it had been written over time. Otherwise each node would be busy with that for a minute. */
async function sortAll(location: string): Promise<void> {
  const db = new ClassicLevel<Buffer, Buffer>(location, { keyEncoding: 'buffer', ...tableOptions });
  await db.open();
  await db.compactRange(Buffer.of(0), Buffer.of(0xff));
  await db.close();
}
