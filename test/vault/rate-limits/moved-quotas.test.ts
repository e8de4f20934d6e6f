import { expect, it } from 'vitest';
import { startVault } from '../../harness/vault.ts';

it('quotas of a mount, and of paths in it, follow it to where it is moved; others stay', async () => {
  await using v = await startVault();
  await v.call('namespace.mount', { path: 'db', type: 'kv' });
  const paths = { whole: 'db', part: 'db/data/app*', other: 'secret' };
  for (const [name, path] of Object.entries(paths))
    await v.call('cluster.putRateQuota', { name, path, rate: '1000' });
  await v.call('namespace.remount', { from: 'db', to: 'databases/main' });
  const pathOf = async (name: string) => (await v.call('cluster.getRateQuota', { name })).path;
  expect(await pathOf('whole')).toBe('databases/main/');
  expect(await pathOf('part')).toBe('databases/main/data/app*');
  expect(await pathOf('other')).toBe('secret/');
});

it.each([
  ['mount', 'namespace.mount', { type: 'kv' }, 'namespace.unmount'],
  ['namespace', 'namespace.create', {}, 'namespace.delete'],
] as const)(
  'quotas are deleted with their %s, and return with it under free names',
  async (_, create, fields, remove) => {
    await using v = await startVault();
    for (const path of ['db', 'db2']) await v.call(create, { path, ...fields });
    await v.call('cluster.putRateQuota', { name: 'q', path: 'db', rate: '1000' });
    await v.call('cluster.putLeaseQuota', { name: 'q', path: 'db', max: 5 });
    await v.call('cluster.putLeaseQuota', { name: 'other', path: 'db2', max: 5 });
    await v.call(remove, { path: 'db' });
    expect((await v.call('cluster.listRateQuotas')).names).toEqual([]);
    expect((await v.call('cluster.listLeaseQuotas')).names).toEqual(['default', 'other']);

    await v.call('cluster.putRateQuota', { name: 'q', path: 'db2', rate: '2000' });
    await v.call('deleted.undelete', { item: 'db', as: 'back' });
    expect(await v.call('cluster.getRateQuota', { name: 'q' })).toMatchObject({ path: 'db2/' });
    expect(await v.call('cluster.getRateQuota', { name: 'q-2' })).toMatchObject({
      path: 'back/',
      rate: '1000',
    });
    expect(await v.call('cluster.getLeaseQuota', { name: 'q' })).toMatchObject({
      path: 'back/',
      max: 5,
    });
  },
);

it('a caller who may only manage mounts cannot shed a quota by deleting its mount', async () => {
  await using v = await startVault();
  await v.call('cluster.putRateQuota', { name: 'q', path: 'secret', rate: '1000' });
  const token = await v.tokenWith('path "sys/mounts/*" { capabilities = ["delete"] }');
  await v.call('namespace.unmount', { path: 'secret' }, { token });
  expect((await v.call('cluster.listRateQuotas')).names).toEqual(['q']);
});
