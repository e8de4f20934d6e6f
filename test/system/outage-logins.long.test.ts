import { expect, test } from 'vitest';
import { Loopback } from '../../chaos/index.ts';
import { hasCode } from '../../src/lib/index.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';

test('programs log in at a region that is cut off, and are checked again after healing', async () => {
  const site = new Loopback(1);
  await using cluster = await TestCluster.start({ voters: 1, replicas: ['west'], site });
  const [atLeader = {}, atReplica = {}] = cluster.addresses.map((address) => ({ address }));
  const root = await cluster.client();
  const secret = { mount: 'secret', path: 'db' };
  const mount = 'approle';
  const link = (kind: 'pass' | 'cut') => {
    site.proxy('n1', 'n2').set({ kind });
    site.proxy('n2', 'n1').set({ kind });
  };
  const program = async (role: string, tokenType = 'service') => {
    await root.call('approle.putRole', {
      mount,
      role,
      roleId: role,
      tokenType,
      tokenPolicies: { items: ['app'] },
    });
    const { secretId } = await root.call('approle.createSecretId', { mount, role });
    return { mount, roleId: role, secretId };
  };
  const login = async (credentials: Awaited<ReturnType<typeof program>>) => {
    const { token, type, entityId } = await root.call('approle.login', credentials, atReplica);
    expect(type).toBe('batch');
    const client = await cluster.client({ token });
    await client.call('kv.get', secret, atReplica);
    return { client, id: entityId };
  };
  const untilStored = (id: string) =>
    eventually(
      async () => (await root.call('identity.getEntity', { id }, atLeader)).id === id,
      'the entity is stored',
    );
  await root.call('kv.put', { ...secret, data: Buffer.from('{"password":"near"}') });
  await root.call('policy.put', {
    name: 'app',
    policy: 'path "secret/*" { capabilities = ["read"] }',
  });
  await root.call('namespace.enableAuth', { path: mount, type: 'approle' });
  const job = await program('job', 'batch');
  const web = await program('web');
  const leaked = await program('leaked');
  const rule = {
    stalenessMs: 60_000,
    outageMs: 3_600_000,
    outageRoles: { items: ['web', 'leaked'] },
  };
  await root.call('consistency.set', rule, atReplica);
  await untilStored((await login(job)).id);

  link('cut');
  const early = await login(job);
  await root.call(
    'approle.destroySecretId',
    { mount, role: 'job', secretId: job.secretId },
    atLeader,
  );
  await root.call(
    'approle.destroySecretId',
    { mount, role: 'leaked', secretId: leaked.secretId },
    atLeader,
  );
  await eventually(() => login(web).then(() => true), 'the replica notices the outage');
  const honest = await login(web);
  const thief = await login(leaked);
  const denied = { code: 'auth.permission-denied' };
  await honest.client.call('token.lookupSelf', {}, atReplica);
  await expect(honest.client.call('token.revokeSelf', {}, atReplica)).rejects.toMatchObject({
    code: 'request.invalid',
  });
  await expect(thief.client.call('kv.get', secret, atLeader)).rejects.toMatchObject(denied);

  link('pass');
  await untilStored(honest.id);
  for (const at of [atLeader, atReplica]) {
    await honest.client.call('kv.get', secret, at);
    await expect(thief.client.call('kv.get', secret, at)).rejects.toMatchObject(denied);
    await eventually(
      () =>
        early.client.call('kv.get', secret, at).then(
          () => false,
          (error: unknown) => hasCode(error, 'auth.permission-denied'),
        ),
      'a token from the first moment of the cut is refused',
    );
  }
});
