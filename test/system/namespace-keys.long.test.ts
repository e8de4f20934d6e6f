import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { StrongroomClient } from '../../src/client/index.ts';
import { insist, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';

async function addTenant(client: StrongroomClient, namespace: string): Promise<void> {
  await client.call('namespace.create', { path: namespace });
  await client.call('namespace.mount', { path: 'secret', type: 'kv' }, { namespace });
  await client.kv.put('db', { of: namespace }, { namespace });
}

async function expectEverywhere(
  cluster: TestCluster,
  client: StrongroomClient,
  { present, absent }: { readonly present: readonly string[]; readonly absent: readonly string[] },
): Promise<void> {
  for (const { ready } of cluster.nodes) {
    const read = (namespace: string) =>
      client.kv.get('db', { namespace, address: ready.apiAddress });
    for (const namespace of present)
      expect((await read(namespace)).data).toEqual({ of: namespace });
    for (const namespace of absent)
      await expect(read(namespace)).rejects.toMatchObject({ code: 'namespace.not-found' });
  }
}

test('tenants outlast rotations, a killed leader, a lost disk and a restore, on voters and a read replica', async () => {
  await using cluster = await TestCluster.start({ voters: 3, replicas: ['west'] });
  const client = await cluster.client();
  await addTenant(client, 'early');
  const snapshot = join(cluster.folder, 'early.snapshot');
  expect(await strongroom(cluster, ['operator', 'snapshot', 'save', snapshot])).toMatchObject({
    status: 0,
  });
  for (const name of ['kept', 'deleted']) await addTenant(client, name);
  await expectEverywhere(cluster, client, { present: ['early', 'kept', 'deleted'], absent: [] });
  await client.call('namespace.delete', { path: 'deleted' });
  await client.call('deleted.purge', { items: ['deleted'] });
  await client.call('seal.rotateKeyring', {});
  await client.call('seal.rotateRoot', { compromise: true });
  await addTenant(client, 'late');
  const now = { present: ['early', 'kept', 'late'], absent: ['deleted'] };
  await cluster.untilSettled();
  await expectEverywhere(cluster, client, now);

  const { members } = await client.call('cluster.status', {});
  const leader = cluster.node(Number(members.find(({ role }) => role === 'leader')?.node));
  await leader.stop('SIGKILL');
  await insist(() => client.call('seal.rotateRoot', {}), 'the next leader rotates the root');
  await cluster.replace(leader);
  await cluster.untilSettled();
  await expectEverywhere(cluster, client, now);

  const later = join(cluster.folder, 'later.snapshot');
  expect(await strongroom(cluster, ['operator', 'snapshot', 'save', later])).toMatchObject({
    status: 0,
  });
  for (const [file, expected] of [
    [snapshot, { present: ['early'], absent: ['kept', 'late'] }],
    [later, now],
  ] as const) {
    expect(
      await strongroom(cluster, [
        'operator',
        'snapshot',
        'restore',
        '--no-carry-forward',
        '--yes',
        file,
      ]),
    ).toMatchObject({ status: 0 });
    await cluster.untilSettled();
    await expectEverywhere(cluster, client, expected);
  }
});
