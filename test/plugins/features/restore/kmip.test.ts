import { expect, test } from 'vitest';
import { restoreItem } from '../../../harness/restore-item.ts';
import { servedVault } from '../../engines/kmip/served-vault.ts';
import { creation, uid } from '../../engines/kmip/wire-client.ts';

test('one KMIP object comes back with its id, and the other destroyed ones stay destroyed', async () => {
  const { v, client } = await servedVault();
  const wanted = (await client.call(...creation())).id;
  const other = (await client.call(...creation())).id;
  const materialOf = async (id: string) => (await client.call('get', uid(id))).bytes('KeyMaterial');
  const before = [await materialOf(wanted), await materialOf(other)];
  const backup = v.backups.take();
  await client.call('destroy', uid(other));
  await restoreItem(v, backup, { kind: 'key', from: `kmip/db/${wanted}`, to: 'kmip/db/copy' });
  expect(await materialOf('copy')).toEqual(before[0]);
  await client.call('destroy', uid(wanted));
  await restoreItem(v, backup, { kind: 'key', from: `kmip/db/${wanted}` });
  expect((await v.call('deleted.list')).items).toMatchObject([
    { description: `KMIP object db/${other}` },
  ]);
  await v.call('deleted.purge', { items: ['kmip/scope/db'] });
  await restoreItem(v, backup, { kind: 'key', from: `kmip/db/${other}` });
  expect([await materialOf(wanted), await materialOf(other)]).toEqual(before);
});
