import { readdirSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

test('a storm of new keys is in one verified backup within five minutes, although the leader dies', async () => {
  const to = temporaryFolder();
  await using cluster = await TestCluster.start({ voters: 3, config: { backups: { to } } });
  const client = await cluster.client();
  const run = async (line: string) => (await strongroom(cluster, line.split(' '))).out;
  const lacksKeys = async () => (await client.call('cluster.backups', {})).lacksKeys;
  await client.call('namespace.mount', { path: 'transit', type: 'transit' });
  expect(await run('operator backup')).toContain('verified');
  const before = readdirSync(to);
  await run('kv put secret/a b=c');
  expect(await lacksKeys()).toBe(false);

  const names = Array.from({ length: 50 }, (_, at) => `key-${at}`);
  const created = await Promise.all(
    names.map((name) => client.call('transit.createKey', { mount: 'transit', name })),
  );
  expect(await run('doctor')).toMatch(/advice +The latest backup lacks new keys/);
  const leader = cluster.node((await client.call('cluster.status', {})).leader);
  await leader.stop('SIGKILL');
  await leader.start();

  const revision = Math.max(...created.map((key) => key.revision));
  await vi.waitFor(
    async () =>
      expect((await client.call('cluster.backups', {})).proved?.revision).toBeGreaterThan(revision),
    { timeout: 280_000, interval: 2_000 },
  );
  const added = readdirSync(to).filter((name) => !before.includes(name));
  expect(added.map((name) => name.split('.')[1] ?? '').sort()).toEqual([
    'extra',
    'proved',
    'snapshot',
  ]);
  expect(readdirSync(to)).toEqual(expect.arrayContaining(before));
  expect(await run('doctor')).toMatch(/ok +The latest backup has the newest keys/);
}, 420_000);
