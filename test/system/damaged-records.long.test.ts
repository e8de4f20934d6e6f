import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SEALED_SPACE, systemKey } from '../../src/barrier/index.ts';
import { SystemRandom, systemClock } from '../../src/lib/index.ts';
import { quietLogger } from '../../src/lib/telemetry/index.ts';
import {
  fileOf,
  framed,
  openSnapshotFile,
} from '../../src/server/backups/snapshots/snapshot-file.ts';
import { snapshotMac } from '../../src/server/backups/snapshots/snapshot-mac.ts';
import { readerOf } from '../../src/server/backups/snapshots/staged-state.ts';
import { RESTORING_RECORD } from '../../src/server/cluster/records/system-records.ts';
import { readNodeConfig } from '../../src/server/config/index.ts';
import { externalRecords, openRoot } from '../../src/server/keys/open-root.ts';
import { slotConfigOf } from '../../src/server/keys/slots.ts';
import type { Store } from '../../src/store/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { commit, open } from '../store/harness.ts';

/** Changes the state in a snapshot file, as the faults of earlier releases did. */
async function rewrite(
  cluster: TestCluster,
  file: string,
  change: (store: Store) => unknown,
): Promise<void> {
  await using store = await open(temporaryFolder());
  const { header, meta, chunks } = await openSnapshotFile(createReadStream(file));
  await store.installSnapshot(meta, chunks);
  await change(store);
  await using source = await store.openSnapshot();
  const hash = createHash('sha256');
  for await (const chunk of source.chunks()) hash.update(framed(chunk));
  const sha256 = hash.digest('hex');
  const changed = { ...header, index: source.meta.index, term: source.meta.term };
  using root = await rootKeyOf(cluster, header.clusterId, store);
  const authentication = { sha256, mac: snapshotMac(root, changed, sha256) };
  await writeFile(
    file,
    fileOf(Buffer.from(JSON.stringify({ ...changed, authentication })), source.chunks()),
  );
}

async function rootKeyOf(cluster: TestCluster, clusterId: string, store: Store) {
  const config = readNodeConfig(cluster.node(1).configFile);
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
async function damage(store: Store, isChosen: (revision: number) => boolean): Promise<void> {
  using view = store.view();
  const sealed = { start: Uint8Array.of(SEALED_SPACE), end: Uint8Array.of(SEALED_SPACE + 1) };
  for (const entry of await view.range({ ...sealed, limit: 1_000 })) {
    const value = Buffer.from(entry.value);
    value.writeUInt32BE(2, 1);
    if (isChosen(entry.revision))
      commit(store, { writes: [{ kind: 'put', key: entry.key, value }] });
  }
}

test('damaged secrets are named, stop no backup, and come back from the last whole one', async () => {
  const to = temporaryFolder();
  const file = join(temporaryFolder(), 'damaged.snapshot');
  await using cluster = await TestCluster.start({ voters: 1, config: { backups: { to } } });
  const run = (line: string) => strongroom(cluster, line.split(' '));
  const client = await cluster.client();
  await client.kv.put('team/intact', { a: 1 });
  const { revision } = await client.kv.put('team/db', { a: 2 });
  await run('operator backup');
  const whole = (await client.call('cluster.backups', {})).proved?.name ?? '';
  await run(`operator snapshot save ${file}`);
  await rewrite(cluster, file, (store) => damage(store, (written) => written === revision));
  expect(await run(`operator snapshot restore ${file} --yes`)).toMatchObject({ status: 0 });
  expect((await run('operator damaged list')).out).toContain('metadata "team/db" in secret/');

  // The number of the discarded epoch now has another key.
  await client.call('seal.rotateKeyring', {});
  expect(await run('operator backup')).toMatchObject({
    status: 0,
    out: expect.stringContaining('except for records that no key decrypts: 2'),
  });
  const { out } = await run('doctor');
  expect(out).toContain('metadata "team/db" in secret/');
  expect(out).toContain('The last verified backup has records that no key decrypts');
  const latest = await run(`kv restore secret/team/ --from ${to} --yes`);
  expect(latest.err).toContain(`The last backup without any: ${whole}`);
  expect(latest.out).toContain('cannot be decrypted in this snapshot');

  expect(await run(`kv restore secret/team/ --from ${join(to, whole)} --yes`)).toMatchObject({
    status: 0,
  });
  expect((await run('operator damaged list')).out).toContain('Every record can be decrypted');
  expect((await run('operator backup')).out).not.toContain('except');

  const marker = {
    kind: 'put',
    key: systemKey(RESTORING_RECORD),
    value: Uint8Array.of(1),
  } as const;
  await rewrite(cluster, file, (store) => commit(store, { writes: [marker] }));
  expect((await run(`operator snapshot restore ${file} --yes`)).err).toContain(
    'taken during a restore',
  );
  expect((await client.kv.get('team/db')).data).toEqual({ a: 2 });
});

test('doctor advises a new cluster if no record can be decrypted', async () => {
  const file = join(temporaryFolder(), 'damaged.snapshot');
  await using cluster = await TestCluster.start({ voters: 1 });
  const run = (line: string) => strongroom(cluster, line.split(' '));
  await run(`operator snapshot save ${file}`);
  await rewrite(cluster, file, (store) => damage(store, () => true));
  await run(`operator snapshot restore ${file} --yes --revive-tokens`);
  const { status, out } = await run('doctor');
  expect(out).toContain('restore the snapshot into a new cluster');
  expect(out).not.toMatch(/strongroom doctor| 0 failed/);
  expect(status).toBe(3);
});
