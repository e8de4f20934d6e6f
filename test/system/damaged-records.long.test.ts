import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systemKey } from '../../src/barrier/index.ts';
import { RESTORING_RECORD } from '../../src/server/cluster/records/system-records.ts';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { damage, rewrite } from '../harness/rewritten-snapshot.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { commit } from '../store/harness.ts';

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
  await rewrite(cluster.node(1).configFile, file, (store) =>
    damage(store, (written) => written === revision),
  );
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
  expect(latest.out).toMatch(/team\/db .*cannot be decrypted in this snapshot/);

  expect(await run(`restore secret secret/team/ --from ${join(to, whole)} --yes`)).toMatchObject({
    status: 0,
  });
  expect((await run('operator damaged list')).out).toContain('Every record can be decrypted');
  expect((await run('operator backup')).out).not.toContain('except');

  const marker = {
    kind: 'put',
    key: systemKey(RESTORING_RECORD),
    value: Uint8Array.of(1),
  } as const;
  await rewrite(cluster.node(1).configFile, file, (store) => commit(store, { writes: [marker] }));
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
  await rewrite(cluster.node(1).configFile, file, (store) => damage(store, () => true));
  await run(`operator snapshot restore ${file} --yes --revive-tokens`);
  const { status, out } = await run('doctor');
  expect(out).toContain('restore the snapshot into a new cluster');
  expect(out).not.toMatch(/strongroom doctor| 0 failed/);
  expect(status).toBe(3);
});
