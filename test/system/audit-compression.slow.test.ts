import { existsSync, readdirSync, readFileSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const JOBS = 200;

test('a node compresses real records to a sixth or less, and the commands still read them', async ({
  annotate,
}) => {
  const folder = temporaryFolder();
  const path = join(folder, 'audit.log');
  const audit = { files: [{ name: 'file', path, rotate: true }] };
  const cluster = await TestCluster.start({ voters: 1, config: { audit } });
  const node = cluster.node(1);
  /** The volume is too large to wait for the node's own rotation. */
  const rotate = async () => {
    await node.stop();
    const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
    const rotated = `${path}.until-${String(lines.map((line) => JSON.parse(line).sequence).at(-1)).padStart(16, '0')}`;
    renameSync(path, rotated);
    const { size } = statSync(rotated);
    await node.start();
    await cluster.untilSettled();
    return { compressed: `${rotated}.jsonl.gz`, size };
  };
  // Each job has its own token, name and value, so their hashes don't repeat.
  const client = await cluster.client();
  const job = async (_: unknown, n: number) => {
    await client.call('token.create', { policies: ['default'] });
    await client.kv.put(`jobs/${n}`, { password: `value ${n}` });
    await client.kv.get(`jobs/${n}`);
  };
  await Promise.all(Array.from({ length: JOBS }, job));
  const { compressed, size } = await rotate();
  await client.kv.put('app/db', { password: 'x' });
  await rotate();

  await eventually(async () => existsSync(compressed), 'the older file is compressed');
  const ratio = size / statSync(compressed).size;
  await annotate(`${size} bytes became ${ratio.toFixed(1)} times smaller`);
  expect(ratio).toBeGreaterThanOrEqual(6);
  const search = await strongroom(cluster, ['audit', 'search', 'secret/jobs/7']);
  expect(search).toMatchObject({ status: 0, out: expect.stringContaining('kv.put') });
  expect(search.err).not.toContain('lacks records');
  await node.stop();
  const files = readdirSync(folder).map((name) => join(folder, name));
  expect(await strongroom(cluster, ['audit', 'verify', ...files])).toMatchObject({ status: 0 });
});
