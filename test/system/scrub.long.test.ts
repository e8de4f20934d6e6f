import { createReadStream } from 'node:fs';
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { NodeProcess } from '../../chaos/index.ts';
import { systemKey } from '../../src/barrier/index.ts';
import { equalBytes } from '../../src/lib/index.ts';
import { verifySnapshotFile } from '../../src/server/backups/snapshots/snapshot-file.ts';
import { KEYRING_RECORD } from '../../src/vault/index.ts';
import { insist, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { writeOff } from '../harness/recover.ts';
import { filesWithBytes } from '../harness/search-files.ts';

const SECRET_BYTES = 9_000;
const PATIENT = { timeout: 60_000, interval: 250 };

async function ok(cluster: TestCluster, line: string): Promise<string> {
  const { status, out, err } = await strongroom(cluster, line.split(' '));
  expect(status, `${line}: ${out}${err}`).toBe(0);
  return out;
}

/** Writes a secret. @returns its ciphertext and that of the keyring, from a snapshot. */
async function writeSecret(cluster: TestCluster): Promise<readonly Buffer[]> {
  await ok(cluster, `kv put secret/doomed value=${'x'.repeat(SECRET_BYTES)}`);
  const file = join(cluster.folder, 'before.snap');
  await ok(cluster, `operator snapshot save ${file}`);
  const values: Buffer[] = [];
  await verifySnapshotFile(createReadStream(file), (key, value) => {
    if (value.length > SECRET_BYTES || equalBytes(key, systemKey(KEYRING_RECORD)))
      values.push(Buffer.from(value));
  });
  expect(values).toHaveLength(2);
  return values;
}

async function destroy(cluster: TestCluster): Promise<void> {
  await ok(cluster, 'kv destroy secret/doomed --versions 1');
  await ok(cluster, 'operator rotate keyring');
}

/** Searches for two parts of each value, because LevelDB's log may split one of them. */
async function holders({ dataDir }: NodeProcess, values: readonly Buffer[]): Promise<string> {
  const parts = values.flatMap((value) => [value.subarray(-32), value.subarray(-64, -32)]);
  return (await Promise.all(parts.map((part) => filesWithBytes(dataDir, part)))).flat().join();
}

async function expectEverywhere(cluster: TestCluster, values: readonly Buffer[]): Promise<void> {
  for (const node of cluster.nodes)
    for (const value of values)
      await expect.poll(() => holders(node, [value]), PATIENT).toContain('state/');
}

test('"operator scrub" removes a destroyed secret and an old keyring from every file, and names the nodes that it missed', async () => {
  await using cluster = await TestCluster.start({ voters: 3, replicas: ['west'] });
  const values = await writeSecret(cluster);
  await expectEverywhere(cluster, values);
  expect(await holders(cluster.node(1), values)).toContain('log/');
  const absent = [cluster.node(3), cluster.node(4)];
  for (const node of absent) await node.stop();
  for (const { dataDir } of absent)
    for (const leftover of ['state.damaged', 'restore'])
      await cp(join(dataDir, 'state'), join(dataDir, leftover), { recursive: true });
  await destroy(cluster);

  const partial = await strongroom(cluster, ['operator', 'scrub']);
  expect(partial).toMatchObject({ status: 3 });
  expect(partial.out).toMatch(/n2\): scrubbed\n.*n3\): not confirmed.*\n.*n4\): not confirmed/);
  for (const id of [1, 2]) expect(await holders(cluster.node(id), values)).toBe('');

  // The entries that these nodes have missed are gone, so they catch up by a snapshot.
  for (const node of absent) await node.start();
  await cluster.untilSettled();
  await ok(cluster, 'operator scrub');
  for (const node of cluster.nodes) expect(await holders(node, values)).toBe('');

  // A voter without a state can no longer replay its log, so the others rebuild it.
  await cluster.node(2).stop('SIGKILL');
  await rm(join(cluster.node(2).dataDir, 'state'), { recursive: true });
  await cluster.node(2).start();
  await cluster.untilSettled();
  await cluster.node(1).stop();
  await ok(cluster, 'kv put secret/later value=1');

  // The last voter continues alone from a scrubbed log.
  await strongroom(cluster, ['operator', 'scrub']);
  await cluster.node(2).stop();
  await writeOff(cluster, 3);
  await insist(() => ok(cluster, 'kv get secret/later'), 'the survivor serves');
});

test('sealed nodes of a quiet cluster scrub themselves', async () => {
  await using cluster = await TestCluster.start({ voters: 2, replicas: ['west'] });
  const values = await writeSecret(cluster);
  await expectEverywhere(cluster, values);
  await destroy(cluster);
  await ok(cluster, 'operator seal');
  for (const node of cluster.nodes) {
    await node.stop();
    expect(await holders(node, values)).not.toBe('');
    node.configure({ ...node.config, integrity: { scrubEveryMs: 3_000 } });
    await node.start();
  }
  for (const node of cluster.nodes)
    await expect.poll(() => holders(node, values), PATIENT).toBe('');
});

test("a scrub includes a worker's copy of the state", async () => {
  await using cluster = await TestCluster.start({ voters: 1, config: { processes: 2 } });
  await cluster.untilWorkersServe();
  const values = await writeSecret(cluster);
  for (const value of values)
    await expect.poll(() => holders(cluster.node(1), [value]), PATIENT).toContain('workers/');
  await destroy(cluster);
  await ok(cluster, 'operator scrub');
  expect(await holders(cluster.node(1), values)).toBe('');
  expect(await cluster.node(1).log()).not.toContain('A worker has ended');
});
