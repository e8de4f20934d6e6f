import { expect, it } from 'vitest';
import { QUOTAS_MAX } from '../../../src/vault/records/quota-record.ts';
import { startVault } from '../../harness/vault.ts';

it('an undelete succeeds although no further quota fits, and names the lost one', async () => {
  await using v = await startVault();
  await v.call('cluster.putRateQuota', { name: 'own', path: 'secret', rate: '1000' });
  await v.call('namespace.unmount', { path: 'secret' });
  await v.call('namespace.mount', { path: 'db', type: 'kv' });
  for (let at = 0; at < QUOTAS_MAX; at++)
    await v.call('cluster.putRateQuota', { name: `q${at}`, path: `db/${at}`, rate: '1000' });
  expect(await v.call('deleted.undelete', { item: 'secret' })).toMatchObject({
    path: 'secret',
    warnings: [expect.stringContaining('quota own is not back')],
  });
});
