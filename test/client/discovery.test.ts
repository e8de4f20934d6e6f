import { expect, test } from 'vitest';
import { type ClientOptions, connect } from '../../src/client/index.ts';
import { StrongroomError } from '../../src/lib/index.ts';
import { ApiFixture } from '../api/fixture.ts';
import { startTlsVault } from '../harness/tls-vault.ts';

const clientOf = (
  { address, identity }: Pick<ApiFixture, 'address' | 'identity'>,
  more: Partial<ClientOptions> = {},
) => connect({ addresses: [address], ca: identity.ca, token: 't', ...more });

function join(replica: ApiFixture, leader: ApiFixture): void {
  for (const api of [replica, leader]) {
    const nodes = [
      {
        apiAddress: leader.address,
        region: 'eu',
        kind: 'voter',
        isLeader: true,
        isSelf: api === leader,
      },
      { apiAddress: replica.address, region: 'us', kind: 'replica', isSelf: api === replica },
    ];
    api.vault.handlers.set('cluster.discover', async () => ({ payload: { nodes } }));
    api.vault.handlers.set('kv.get', async () => ({ payload: { revision: 1 } }));
    api.vault.handlers.set('seal.status', async () => ({ payload: {} }));
  }
}

const readsAt = ({ vault }: ApiFixture) =>
  vault.requests
    .filter(({ operation }) => operation === 'kv.get')
    .map(({ consistency }) => consistency?.kind);

test('every valid token discovers the nodes, without losing a use', async () => {
  await using api = await startTlsVault([]);
  await api.ask('POST sys/namespaces/team', {});
  for (const namespace of ['', 'team/'])
    for (const kind of [{}, { type: 'batch' }, { num_uses: 1 }]) {
      const { json } = await api.ask(`POST ${namespace}auth/token/create`, {
        policies: ['none'],
        no_default_policy: true,
        ...kind,
      });
      const token = String(json.auth.client_token);
      await using client = await clientOf(api, { token, namespace });
      expect(await client.call('cluster.discover', {})).toMatchObject({ nodes: [] });
      expect(
        (await api.ask(`GET ${namespace}sys/cluster/nodes`, undefined, { token })).status,
      ).toBe(200);
    }
  expect((await api.ask('GET sys/cluster/nodes', undefined, { token: 'wrong' })).status).toBe(403);
});

test('a client stays at its replica until that fails, and reads its own write at the next node', async () => {
  const replica = await ApiFixture.start();
  await using leader = await ApiFixture.start();
  join(replica, leader);
  await using client = await clientOf(replica);
  await client.kv.put('a', {});
  await client.kv.get('a');
  expect(readsAt(replica)).toEqual([undefined]);
  await replica[Symbol.asyncDispose]();
  await client.kv.get('a');
  await client.kv.get('a');
  expect(readsAt(leader)).toEqual(['linearizable', undefined]);
});

test('a write that a cut-off replica refuses goes to a node that the client still reaches', async () => {
  await using replica = await ApiFixture.start();
  await using leader = await ApiFixture.start();
  join(replica, leader);
  const cutOff = new StrongroomError('replication.unreachable', 'Cut off', {
    details: { because: 'outage' },
  });
  replica.vault.handlers.set('kv.put', () => Promise.reject(cutOff));
  await using client = await clientOf(replica);
  // Connects first, because that may take longer than the probe on a busy machine.
  await client.kv.get('a', { address: leader.address });
  await client.kv.put('a', {});
  expect(leader.vault.revision).toBe(1);
});

test("the client's consistency applies to calls and copies that set none", async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf(api, { consistency: 'linearizable' });
  await using copies = client.copies();
  await client.kv.put('a', {});
  await client.kv.get('a');
  await copies.get('a');
  await client.kv.get('a', { consistency: { kind: 'bounded', stalenessMs: 5 } });
  expect(readsAt(api)).toEqual(['linearizable', 'linearizable', 'bounded']);
  await expect(clientOf(api, { consistency: 'soon' })).rejects.toThrow('Invalid consistency');
});

test('a write with an unknown outcome is not repeated with a new token', async () => {
  await using api = await ApiFixture.start();
  const failures = [
    new StrongroomError('raft.outcome-unknown', 'Lost'),
    new StrongroomError('auth.permission-denied', 'Expired', { details: { because: 'bad-token' } }),
  ];
  api.vault.handlers.set('approle.login', async () => ({ payload: { token: 't' } }));
  api.vault.handlers.set('kv.put', () => Promise.reject(failures.shift()));
  await using client = await clientOf(api, {
    token: undefined,
    login: { method: 'approle', roleId: 'r' },
  });
  await expect(client.kv.put('a', {})).rejects.toMatchObject({ details: { mayBeApplied: true } });
});
