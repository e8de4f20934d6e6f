import { expect, it } from 'vitest';
import { StrongroomError } from '../../../../../src/lib/index.ts';
import { databaseEngine } from '../../../../../src/plugins/engines/index.ts';
import { startVault } from '../../../../harness/vault.ts';

it('no connection to MongoDB is stored while a node could not revoke its logins', async () => {
  const prepareUse = (feature: string) =>
    Promise.reject(new StrongroomError('cluster.change-refused', `a node lacks ${feature}`));
  await using v = await startVault({ plugins: [databaseEngine({ prepareUse })] });
  const mount = 'database';
  await v.call('namespace.mount', { path: mount, type: 'database' });
  const put = (name: string) =>
    v.call('database.putConnection', {
      mount,
      name,
      pluginName: `${name}-database-plugin`,
      connectionUrl: `${name}://{{username}}:{{password}}@127.0.0.1:1/shop`,
      username: 'vault',
      password: 'example',
      verifyConnection: false,
    });
  await expect(put('mongodb')).rejects.toThrow('a node lacks mongodb');
  await put('postgresql');
  expect((await v.call('database.listConnections', { mount })).keys).toEqual(['postgresql']);
});
