import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { eventually, TestCluster } from '../../harness/cluster.ts';
import { strongroom } from '../../harness/command.ts';
import { engines } from '../../harness/everything/engines.ts';
import { postgresAt } from '../../harness/everything/postgres-at.ts';
import { VaultApi } from '../../harness/everything/vault-api.ts';
import { newManagedKey } from '../../harness/managed-keys.ts';
import { hasPostgres, startPostgres } from '../../harness/servers/postgres.ts';
import { SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';

const SHORT_S = 15;

function apiOf(cluster: TestCluster): VaultApi {
  const http = new VaultHttp({
    addresses: cluster.addresses.map((address) => `https://${address}`),
    ca: readFileSync(cluster.caFile, 'utf8'),
    token: cluster.rootToken,
  });
  onTestFinished(() => http[Symbol.dispose]());
  return new VaultApi(http);
}

/** Gets the consent to a move of "shop" with the seal of a node. @returns its id, and the command. */
async function agreedMove(from: TestCluster, to: TestCluster) {
  const line = `export to-cluster ${to.addresses.join(',')} shop --move --to-token env:OTHER --to-ca-cert ${to.caFile}`;
  const move = (...more: string[]) =>
    strongroom(from, [...line.split(' '), ...more], { OTHER: to.rootToken });
  const consent = /\b[0-9a-f]{32}\b/.exec((await move()).err)?.[0] ?? '';
  const args = ['operator', 'consent', consent, '--yes', '-c', from.node(1).configFile];
  expect(await strongroom(from, args, { STRONGROOM_TOKEN: '' })).toMatchObject({ status: 0 });
  return { consent, move };
}

test.skipIf(!hasPostgres)(
  'a move loses no acknowledged write and no lease when both leaders are killed in the middle',
  async () => {
    await using postgres = await startPostgres();
    const { username, password, port } = postgres;
    const database = postgresAt(`postgresql://${username}:${password}@127.0.0.1:${port}`);
    await using from = await TestCluster.start({ voters: 3 });
    await using to = await TestCluster.start({ voters: 1 });
    const [here, there] = [apiOf(from), apiOf(to)];
    await here.write('sys/namespaces/shop');
    const shop = here.in('shop');
    await shop.write('sys/mounts/kv', { type: 'kv' });
    const large = { value: 'x'.repeat(1_000_000) };
    await shop.write('kv/large', large);
    await engines['a database connection']?.fill(shop, database);
    const account = await engines['a static role']?.fill(shop, database);
    const lease = await shop.ask('GET database/creds/app');
    const { consent, move } = await agreedMove(from, to);

    const written: string[] = [];
    const writers = Array.from({ length: 16 }, async (_, writer) => {
      for (let count = 0; ; count++) {
        const name = `${writer}-${count}`;
        const { status, headers } = await shop.send(`POST kv/w/${name}`, { name });
        if (headers['x-strongroom-error'] === 'namespace.moving') return;
        if (status < 300) written.push(name);
      }
    });
    await eventually(async () => written.length > 300, 'the tenant writes');
    const short = await shop.ask('GET database/creds/app');
    await shop.write('sys/leases/renew', { lease_id: short.lease_id, increment: SHORT_S });
    const overdueMs = Date.now() + (SHORT_S + 3) * 1000;
    const { transfer } = await here.write('sys/export/send', { path: 'shop', consent });
    for (const number of [0, 1]) {
      const { page } = await here.write('sys/export/page', { consent, transfer, number });
      await there.write('sys/export/arrival', { at: 'shop', page });
    }
    await Promise.all(writers);

    const { leader_address } = await here.ask('GET sys/leader');
    const leader = from.nodes.filter(({ ready }) => leader_address.endsWith(ready.apiAddress));
    expect(leader).toHaveLength(1);
    for (const node of [...leader, to.node(1)]) {
      await node.stop('SIGKILL');
      await node.start();
    }
    await Promise.all([from.untilSettled(), to.untilSettled()]);
    expect((await shop.send('POST kv/late', { lost: true })).status).toBe(503);
    // Neither cluster revokes while the namespace is between them.
    await eventually(async () => Date.now() > overdueMs, 'the short lease has expired');
    // The database refuses the expired login by itself, so only the role shows a revocation.
    const role = `SELECT 1 FROM pg_roles WHERE rolname = '${short.data.username}'`;
    expect(await database.query(role)).toMatchObject({ rowCount: 1 });
    expect(await move()).toMatchObject({ status: 0 });
    await expect.poll(() => database.query(role)).toMatchObject({ rowCount: 0 });

    const moved = there.in('shop');
    expect((await moved.ask('LIST kv/w')).data.keys.toSorted()).toEqual(written.toSorted());
    expect(await moved.read('kv/large')).toEqual(large);
    await expect.poll(async () => (await here.send('LIST sys/namespaces')).status).toBe(404);
    await engines['a static role']?.use(moved, account, database);
    expect(await database.accepts(lease.data)).toBe(true);
    await moved.write('sys/leases/renew', { lease_id: lease.lease_id, increment: 1 });
    await eventually(async () => !(await database.accepts(lease.data)), 'the lease is revoked');

    const logOf = (cluster: TestCluster) =>
      cluster.nodes.map(({ dataDir }) => readFileSync(join(dataDir, 'audit.log'), 'utf8')).join('');
    for (const step of ['askConsent', 'agree', 'send', 'page', 'finishMove'])
      expect(logOf(from)).toContain(`"export.${step}"`);
    expect(logOf(to)).toContain('"export.receive"');
  },
);

test.skipIf(!softHsmInstalled)(
  'a key in an HSM never leaves, and its tenant moves only to a cluster that has the key',
  async () => {
    using hsm = new SoftHsm();
    const { module, label, environment = {} } = await hsm.makeToken('keys');
    const token = { module, token: label, pinFile: hsm.pinFile(), environment: { ...environment } };
    const options = { voters: 1, config: { hsms: [{ name: 'hsm', ...token }] } };
    await using from = await TestCluster.start(options);
    const here = apiOf(from);
    await (await from.client()).call('hsm.putKey', newManagedKey('root'));
    await here.write('sys/namespaces/shop');
    const shop = here.in('shop');
    await shop.write('sys/mounts/transit', { type: 'transit' });
    await shop.write('transit/keys/k', { type: 'managed_key', managed_key_name: 'root' });
    const { signature } = await shop.write('transit/sign/k', { input: 'YQ==' });

    const { id } = await here.write('sys/export/consent', { path: 'shop', to: 'archive' });
    await strongroom(from, ['operator', 'consent', id, '--yes', '-c', from.node(1).configFile]);
    const part = await shop.read(`sys/export/protected?consent=${id}&at=transit&item=keys/k`);
    expect(part.withheld).toContain('HSM');
    expect(part.fields).toEqual({});

    await using to = await TestCluster.start(options);
    const { move } = await agreedMove(from, to);
    expect((await move()).err).toContain('never leave their HSM');
    expect(await shop.read('transit/keys/k')).toMatchObject({ name: 'k' });
    await (await to.client()).call('hsm.putKey', newManagedKey('root'));
    expect(await move()).toMatchObject({ status: 0 });
    const moved = apiOf(to).in('shop');
    expect((await moved.write('transit/verify/k', { input: 'YQ==', signature })).valid).toBe(true);
    expect(await moved.write('transit/sign/k', { input: 'YQ==' })).toHaveProperty('signature');
  },
);
