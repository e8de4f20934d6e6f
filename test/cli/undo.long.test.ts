import { expect, test, vi } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { foundGuarded } from '../server/keys/dual-control/guarded-cluster.ts';

test('an erased secret returns from a configured backup, but only with --yes', async () => {
  const backups = { to: temporaryFolder() };
  await using cluster = await TestCluster.start({ voters: 1, config: { backups } });
  const run = (line: string) => strongroom(cluster, line.split(' '));
  const client = await cluster.client();
  await run('kv put secret/db password=right');
  await run('operator backup');
  await client.call('kv.deleteMetadata', { mount: 'secret', path: 'db' });
  expect((await run('undo secret/db')).out).toMatch(/planned.*from cluster:/s);
  expect((await run('kv get secret/db')).status).not.toBe(0);
  expect(await run('undo secret/db --yes')).toMatchObject({
    status: 0,
    out: expect.stringContaining('undone'),
  });
  expect((await run('kv get --field password secret/db')).out).toContain('right');
});

test.runIf(softHsmInstalled)(
  'under dual control, a purged mount returns only with consent',
  async () => {
    const { root, rootToken, run, file, save, grant } = await foundGuarded();
    vi.stubEnv('STRONGROOM_TOKEN', rootToken);
    await root.call('namespace.mount', { path: 'apps', type: 'kv' });
    await run('kv put apps/db password=right');
    const backup = file('backup', await save());
    await root.call('namespace.unmount', { path: 'apps' });
    expect(await run('undo apps --yes')).toMatchObject({ status: 0 });

    await root.call('namespace.unmount', { path: 'apps' });
    await root.call('deleted.purge', { items: ['apps'] });
    const undo = () => run(`undo apps --from ${backup} --yes`);
    const refused = await undo();
    expect(refused).toMatchObject({ status: 2, out: expect.stringContaining('operator consent') });
    expect((await run('kv get apps/db')).status).not.toBe(0);
    await grant(/operator consent (\w+)/.exec(refused.out)?.[1] ?? '');
    expect(await undo()).toMatchObject({ status: 0, out: expect.stringContaining('undone') });
    expect((await run('kv get --field password apps/db')).out).toContain('right');
  },
);
