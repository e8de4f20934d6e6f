import { readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { openSecrets } from '../../src/client/functions/index.ts';
import { TestCluster } from '../harness/cluster.ts';

test('a function gets its secrets from a read replica while no leader can be reached', async () => {
  await using cluster = await TestCluster.start({
    voters: 1,
    replicas: ['eu'],
    // Enough for a busy machine.
    config: { replica: { stalenessMaxMs: 3_600_000 } },
  });
  const client = await cluster.client();
  const data = Buffer.from('{"password":"near"}');
  await client.call('kv.put', { mount: 'secret', path: 'db', data });
  const policy = 'path "secret/data/db" { capabilities = ["read"] }';
  await client.call('policy.put', { name: 'fn', policy });
  await client.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
  await client.call('approle.putRole', {
    mount: 'approle',
    role: 'fn',
    tokenPolicies: { items: ['fn'] },
    tokenType: 'batch',
    bindSecretId: false,
    tokenBoundCidrs: { items: ['127.0.0.1/32'] },
  });
  const { roleId } = await client.call('approle.getRoleId', { mount: 'approle', role: 'fn' });
  const [leader, replica] = cluster.nodes.map(({ ready }) => ready.apiAddress);
  const ca = await readFile(cluster.caFile, 'utf8');
  const readAt = async (address = '') => {
    using secrets = openSecrets({
      addresses: [address],
      ca,
      login: () => ({ path: 'auth/approle/login', data: { role_id: roleId } }),
      stalenessMs: 3_600_000,
    });
    return await secrets.get('secret/data/db');
  };
  // The first login creates the entity of the function, so it needs the leader.
  await readAt(leader);
  const { revision } = await client.call('kv.get', { mount: 'secret', path: 'db' });
  const consistency = { kind: 'at-least', revision: Number(revision) } as const;
  const options = { address: replica, consistency };
  await client.call('kv.get', { mount: 'secret', path: 'db' }, options);
  await cluster.node(1).stop('SIGKILL');
  expect(await readAt(replica)).toEqual({ password: 'near' });
  const log = await readFile(`${cluster.node(2).dataDir}/audit.log`, 'utf8');
  expect(log).toContain('"operation":"approle.login"');
});
