import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { SEALED_SPACE } from '../../src/barrier/index.ts';
import { SystemRandom, systemClock } from '../../src/lib/index.ts';
import { quietLogger } from '../../src/lib/telemetry/index.ts';
import {
  fileOf,
  framed,
  openSnapshotFile,
} from '../../src/server/backups/snapshots/snapshot-file.ts';
import { snapshotMac } from '../../src/server/backups/snapshots/snapshot-mac.ts';
import { readerOf } from '../../src/server/backups/snapshots/staged-state.ts';
import { readNodeConfig } from '../../src/server/config/index.ts';
import { externalRecords, openRoot } from '../../src/server/keys/open-root.ts';
import { slotConfigOf } from '../../src/server/keys/slots.ts';
import type { Store } from '../../src/store/index.ts';
import { commit, open, tempDirectory } from '../store/harness.ts';

/** Changes the state in a snapshot file, as the faults of earlier releases did. The node's slots authenticate it again. */
export async function rewrite(
  configFile: string,
  file: string,
  change: (store: Store) => unknown,
): Promise<void> {
  await using folder = await tempDirectory();
  await using store = await open(folder.path);
  const { header, meta, chunks } = await openSnapshotFile(createReadStream(file));
  await store.installSnapshot(meta, chunks);
  await change(store);
  await using source = await store.openSnapshot();
  const hash = createHash('sha256');
  for await (const chunk of source.chunks()) hash.update(framed(chunk));
  const sha256 = hash.digest('hex');
  const changed = { ...header, index: source.meta.index, term: source.meta.term };
  using root = await rootKeyOf(configFile, header.clusterId, store);
  const authentication = { sha256, mac: snapshotMac(root, changed, sha256) };
  await writeFile(
    file,
    fileOf(Buffer.from(JSON.stringify({ ...changed, authentication })), source.chunks()),
  );
}

async function rootKeyOf(configFile: string, clusterId: string, store: Store) {
  const config = readNodeConfig(configFile);
  const opened = await openRoot({
    clusterId,
    records: externalRecords(readerOf(store)),
    slots: config.seal.slots.map((slot) =>
      slotConfigOf(slot, config, () => Promise.resolve(undefined)),
    ),
    shares: [],
    clock: systemClock,
    random: new SystemRandom(),
    log: quietLogger,
  });
  if (typeof opened === 'string') throw new Error(opened);
  return opened.key;
}

/** Gives records an epoch that the keyring doesn't have. */
export async function damage(store: Store, isChosen: (revision: number) => boolean): Promise<void> {
  using view = store.view();
  const sealed = { start: Uint8Array.of(SEALED_SPACE), end: Uint8Array.of(SEALED_SPACE + 1) };
  for (const entry of await view.range({ ...sealed, limit: 1_000 })) {
    const value = Buffer.from(entry.value);
    value.writeUInt32BE(value.readUInt32BE(1) + 1, 1);
    if (isChosen(entry.revision))
      commit(store, { writes: [{ kind: 'put', key: entry.key, value }] });
  }
}
