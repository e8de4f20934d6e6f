import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { OutgoingMessage } from 'node:http';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { processIo } from '../../src/cli/process-io.ts';
import { runVault } from '../../src/cli/vault-compat/run-vault.ts';
import { openSecrets } from '../../src/client/functions/index.ts';
import { type ClientOptions, connect } from '../../src/client/index.ts';
import { StrongroomError, systemClock } from '../../src/lib/index.ts';
import { ApiFixture } from '../api/fixture.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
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

test('a refusal after an unknown outcome does not claim that nothing was written', async () => {
  await using api = await ApiFixture.start();
  const failures = [
    new StrongroomError('raft.outcome-unknown', 'Lost'),
    new StrongroomError('replication.unreachable', 'Cut off', { details: { because: 'outage' } }),
  ];
  api.vault.handlers.set('kv.put', () => Promise.reject(failures.shift()));
  await using client = await clientOf(api);
  await expect(client.kv.put('a', {}, { attemptsMax: 2 })).rejects.toMatchObject({
    details: { mayBeApplied: true },
  });
});

test('calls about one node never reach a discovered one', async () => {
  const replica = await ApiFixture.start();
  await using leader = await ApiFixture.start();
  join(replica, leader);
  await using client = await clientOf(replica);
  await client.kv.get('a');
  await replica[Symbol.asyncDispose]();
  await client.kv.get('a');
  for (const operation of ['seal.status', 'seal.unseal', 'seal.seal', 'cluster.host'] as const)
    await expect(client.call(operation, {}, { attemptsMax: 3 })).rejects.toMatchObject({
      code: 'client.unreachable',
    });
});

test('behind a load balancer, no attempt is spent on an unreachable advertised address', async () => {
  const closed = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  onTestFinished(() => void closed.close());
  await once(closed, 'listening');
  const nodes = [
    { apiAddress: `127.0.0.1:${(closed.address() as AddressInfo).port}`, isLeader: true },
  ];
  await using api = await ApiFixture.start();
  api.vault.handlers.set('cluster.discover', async () => ({ payload: { nodes } }));
  let calls = 0;
  api.vault.handlers.set('kv.get', async () => {
    if (++calls % 2 === 0) throw new StrongroomError('raft.no-leader', 'Electing');
    return { payload: { revision: 1 } };
  });
  await using client = await clientOf(api);
  for (let count = 0; count < 3; count++) await client.kv.get('a', { attemptsMax: 2 });
  expect(calls).toBe(5);
});

test('writes go around a stalled replica until it has recovered', async () => {
  await using replica = await ApiFixture.start();
  await using leader = await ApiFixture.start();
  join(replica, leader);
  const stalled = vi.fn<() => Promise<never>>(() =>
    Promise.reject(new StrongroomError('replication.unreachable', 'No leader')),
  );
  replica.vault.handlers.set('kv.put', stalled);
  replica.vault.handlers.set('seal.status', async () => ({ payload: { outage: true } }));
  let aheadMs = 0;
  const clock = {
    wallMs: () => systemClock.wallMs(),
    monotonicMs: () => systemClock.monotonicMs() + aheadMs,
    after: systemClock.after.bind(systemClock),
  };
  await using client = await clientOf(replica, { region: 'us', clock });
  await client.kv.get('a', { address: leader.address });
  const writeLater = async () => {
    aheadMs += 10_000;
    await client.kv.put('a', {});
    return replica.vault.revision;
  };
  for (let count = 0; count < 3; count++) await writeLater();
  expect(stalled).toHaveBeenCalledOnce();
  replica.vault.handlers.set('kv.put', async () => ({
    payload: { revision: ++replica.vault.revision },
  }));
  join(replica, leader);
  await expect.poll(writeLater).toBe(1);
});

test("discovery uses up neither a wrapping token nor a program's rate quota", async () => {
  await using api = await startTlsVault([]);
  await using owner = await clientOf(api, { token: api.vault.rootToken });
  await owner.kv.put('a', {});
  const { token } = await owner.callWrapped(
    'kv.get',
    { mount: 'secret', path: 'a' },
    { wrapTtlMs: 60_000 },
  );
  await using receiver = await clientOf(api, { token, region: 'us' });
  await receiver.call('wrapping.unwrap', { token });
  await api.ask('POST sys/quotas/rate-limit/all', { rate: 1, interval: '1h' });
  await using client = await clientOf(api, { token: api.vault.rootToken });
  await client.kv.get('a');
  await expect(client.kv.get('a')).rejects.toMatchObject({ code: 'request.rate-limited' });
});

test('functions and the Vault-compatible command line send STRONGROOM_CONSISTENCY', async () => {
  await using api = await startTlsVault([]);
  await api.ask('POST secret/data/a', { data: { b: 'c' } });
  const homeDir = temporaryFolder();
  const env = {
    VAULT_ADDR: `https://${api.address}`,
    VAULT_CACERT: `${homeDir}/ca.pem`,
    VAULT_TOKEN: api.vault.rootToken,
    STRONGROOM_CONSISTENCY: 'bounded:1234',
  };
  writeFileSync(env.VAULT_CACERT, api.identity.ca);
  const setHeader = vi.spyOn(OutgoingMessage.prototype, 'setHeader');
  onTestFinished(() => {
    setHeader.mockRestore();
    vi.unstubAllEnvs();
  });
  const io = { ...processIo(new AbortController().signal), env, homeDir, out: () => {} };
  expect(await runVault(['read', 'secret/data/a'], io)).toBe(0);
  expect(setHeader).toHaveBeenCalledWith('x-strongroom-consistency', 'bounded:1234');

  vi.stubEnv('STRONGROOM_CONSISTENCY', 'eventual');
  using secrets = openSecrets({
    addresses: [env.VAULT_ADDR],
    ca: api.identity.ca,
    token: env.VAULT_TOKEN,
  });
  await secrets.get('secret/data/a');
  expect(setHeader).toHaveBeenCalledWith('x-strongroom-consistency', 'eventual');
});
