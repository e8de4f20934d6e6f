import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connect, type Notice } from '../../src/client/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';

test('programs start and read at a cut-off replica, see its age, and get quick refusals of writes', async () => {
  await using cluster = await TestCluster.start({ voters: 1, replicas: ['west'] });
  const [voter = '', replica = ''] = cluster.addresses;
  const owner = await cluster.client({ addresses: [replica] });
  const role = { mount: 'approle', role: 'shop' };
  await owner.kv.put('shop', { PASSWORD: 'one' });
  await owner.call('policy.put', {
    name: 'shop',
    policy: 'path "secret/*" { capabilities = ["read", "update"] }',
  });
  await owner.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
  await owner.call('approle.putRole', { ...role, tokenPolicies: { items: ['shop'] } });
  const { roleId } = await owner.call('approle.getRoleId', role);
  const { secretId } = await owner.call('approle.createSecretId', role);
  const atReplica = (line: string, env = {}) =>
    strongroom(cluster, line.split(' '), { STRONGROOM_ADDR: replica, ...env });
  expect(
    await atReplica('operator consistency set --staleness 5s --outage 1h --outage-roles shop'),
  ).toMatchObject({ status: 0 });
  const { nodes } = await owner.call('cluster.discover', {});
  expect(nodes).toMatchObject([
    { apiAddress: voter, kind: 'voter', isLeader: true, isSelf: false },
    { apiAddress: replica, region: 'west', isLeader: false, isSelf: true },
  ]);
  const file = (name: string, text: string) => {
    writeFileSync(join(cluster.folder, name), text);
    return join(cluster.folder, name);
  };
  const roleFile = file('role', `${roleId}\r\n`);
  const secretFile = file('secret', secretId);

  await cluster.node(1).signal('SIGSTOP');
  const strict = {
    consistency: { kind: 'bounded', stalenessMs: 5_000 },
    attemptsMax: 1,
    address: replica,
  } as const;
  const refusal = { details: { because: 'outage' } };
  await expect
    .poll(() => owner.kv.get('shop', strict).catch((error: unknown) => error))
    .toMatchObject(refusal);

  const notices: Notice[] = [];
  await using client = await connect({
    addresses: [replica],
    ca: readFileSync(cluster.caFile, 'utf8'),
    login: { method: 'approle', roleId, secretIdFile: secretFile },
    onNotice: (notice) => notices.push(notice),
    // A call that waited for its timeout would outlast the test.
    timeoutMs: 3_600_000,
  });
  await using copies = client.copies();
  expect((await copies.get('shop')).data).toEqual({ PASSWORD: 'one' });
  await expect(client.kv.put('shop', {})).rejects.toMatchObject(refusal);
  expect((await client.kv.get('shop')).version).toBe(1);
  expect(notices.at(-1)?.stateAgeMs).toBeGreaterThan(5_000);

  const served = {
    status: 0,
    out: expect.stringContaining('one') as string,
    err: expect.stringMatching(/outage, and its state is .+ old/) as string,
  };
  const refused = { out: '', err: expect.stringMatching(/Code: +replication\./) as string };
  const linearizable = { STRONGROOM_CONSISTENCY: 'linearizable' };
  expect.soft(await atReplica('kv get secret/shop')).toMatchObject(served);
  expect.soft(await atReplica('kv get secret/shop', linearizable)).toMatchObject(refused);
  expect.soft(await atReplica('read secret/data/shop', linearizable)).toMatchObject(refused);
  expect
    .soft(await atReplica('read --consistency=eventual secret/data/shop', linearizable))
    .toMatchObject(served);
  const run = `run --from secret/shop --login approle role_id=@${roleFile} secret_id=@${secretFile} -- printenv PASSWORD`;
  expect.soft(await atReplica(run, { STRONGROOM_TOKEN: '' })).toMatchObject(served);

  const destination = file('rendered', '');
  const config = {
    vault: { consistency: 'bounded:3600000' },
    auto_auth: {
      method: {
        type: 'approle',
        config: { role_id_file_path: roleFile, secret_id_file_path: secretFile },
      },
    },
    template: [
      {
        destination,
        contents: '{{ with secret "secret/shop" }}{{ .Data.data.PASSWORD }}{{ end }}',
      },
    ],
  };
  const agent = await atReplica(
    `agent --exit-after-auth -c ${file('agent.json', JSON.stringify(config))}`,
  );
  expect.soft(agent.err).toContain('The node is in an outage');
  expect(readFileSync(destination, 'utf8')).toBe('one');

  await cluster.node(1).signal('SIGCONT');
  await cluster.node(2).stop('SIGKILL');
  expect((await client.kv.put('shop', { PASSWORD: 'two' })).version).toBe(2);
  const revoked = await atReplica('policy delete shop', { STRONGROOM_ADDR: voter });
  expect(revoked.err).toContain('Warning: Region "west"');
});
