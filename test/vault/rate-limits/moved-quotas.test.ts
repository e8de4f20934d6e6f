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
