import { existsSync } from 'node:fs';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { NodeProcess } from '../../chaos/index.ts';
import { utf8Bytes, utf8Text } from '../../src/lib/index.ts';
import { eventually, insist, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { sendOnce } from '../harness/send-once.ts';
import { SLOW_CHECKS, writeFiller } from '../harness/slow-checks.ts';
import { changedKeys, inDatabase, putBack, storedRecords } from '../store/state-files.ts';

/** The beginning of the keys of encrypted records. */
const ENCRYPTED = '0210';

async function ok(cluster: TestCluster, line: string): Promise<string> {
  const { status, out, err } = await strongroom(cluster, line.split(' '));
  expect(status, `${line}: ${out}${err}`).toBe(0);
  return out;
}

async function stoppedState(cluster: TestCluster, node: NodeProcess) {
  // A read waits until the node has applied everything.
  await passwordAt(cluster, node);
  await node.stop();
  return await storedRecords(join(node.dataDir, 'state'));
}

/** Runs a command, and restarts the node with the previous versions of the records that it has overwritten. */
async function forget(cluster: TestCluster, node: NodeProcess, ...lines: string[]): Promise<void> {
  const before = await stoppedState(cluster, node);
  await node.start();
  await cluster.untilSettled();
  for (const line of lines) await ok(cluster, line);
  const changed = changedKeys(before, await stoppedState(cluster, node));
  const overwritten = changed.filter((key) => key.startsWith(ENCRYPTED) && before.has(key));
  expect(overwritten).not.toEqual([]);
  await putBack(join(node.dataDir, 'state'), before, overwritten);
  await node.start();
  await cluster.untilSettled();
}

async function passwordAt(cluster: TestCluster, node: NodeProcess): Promise<string> {
  const client = await cluster.client();
  const read = () =>
    client.call(
      'kv.get',
      { mount: 'secret', path: 'db' },
      { address: node.ready.apiAddress, consistency: { kind: 'linearizable' } },
    );
  return JSON.parse(utf8Text((await insist(read, 'a read')).data ?? new Uint8Array())).password;
}

async function largeCluster(voters = 3): Promise<TestCluster> {
  const cluster = await TestCluster.start({ voters, config: SLOW_CHECKS });
  await writeFiller(await cluster.client());
  await ok(cluster, 'kv put secret/db password=old');
  return cluster;
}

async function lead(cluster: TestCluster, node: number): Promise<void> {
  const client = await cluster.client();
  await eventually(async () => {
    if ((await client.call('cluster.status', {})).leader === node) return true;
    await client.call('cluster.stepDown', { node });
    return false;
  }, `node ${node} leads`);
}

const wasRebuilt = (node: NodeProcess) => existsSync(join(node.dataDir, 'state.damaged'));

async function expectRepaired(cluster: TestCluster, wrong: NodeProcess, password = 'new') {
  await eventually(async () => wasRebuilt(wrong), 'the wrong state is set aside');
  await cluster.untilSettled();
  for (const node of cluster.nodes) expect(await passwordAt(cluster, node)).toBe(password);
  expect(cluster.nodes.filter(wasRebuilt).map(({ name }) => name)).toEqual([wrong.name]);
}

test('a small state with an old record is rebuilt before it serves, without any other node', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  await ok(cluster, 'kv put secret/db password=old');
  await forget(cluster, cluster.node(1), 'kv put secret/db password=new');
  expect(wasRebuilt(cluster.node(1))).toBe(true);
  expect(await passwordAt(cluster, cluster.node(1))).toBe('new');
});

test('a voter that rebuilds does not copy the old record of another', async () => {
  await using cluster = await largeCluster();
  await forget(cluster, cluster.node(1), 'kv put secret/db password=new', 'operator scrub');
  await cluster.node(3).stop();
  await rm(join(cluster.node(3).dataDir, 'state'), { recursive: true });
  // Only the wrong voter can feed it at first.
  await cluster.node(2).stop();
  const started = cluster.node(3).start();
  await eventually(async () => wasRebuilt(cluster.node(1)), 'the sender finds its own damage');
  await Promise.all([started, cluster.node(2).start()]);
  await expectRepaired(cluster, cluster.node(1));
});

test('a leader with an old key confirms no rotation that the others reject', async () => {
  await using cluster = await largeCluster();
  const client = await cluster.client();
  const key = { mount: 'transit', name: 'cards' };
  await ok(cluster, 'secrets enable transit');
  await client.call('transit.createKey', key);
  await forget(cluster, cluster.node(3), 'write transit/keys/cards/rotate');
  await lead(cluster, 3);
  for (let times = 0; times < 2; times++)
    await insist(() => client.call('transit.rotateKey', key), 'a rotation');
  const { ciphertext = '' } = await insist(
    () => client.call('transit.encrypt', { ...key, plaintext: utf8Bytes('4111') }),
    'an encryption',
  );
  expect(Number(/:v(\d+):/.exec(ciphertext)?.[1])).toBeGreaterThanOrEqual(4);
  await expectRepaired(cluster, cluster.node(3), 'old');
  const { plaintext } = await client.call('transit.decrypt', { ...key, ciphertext });
  expect(utf8Text(plaintext ?? new Uint8Array())).toBe('4111');
});

test.each([
  { method: 'POST', path: 'auth/token/revoke' },
  { method: 'PUT', path: 'sys/leases/revoke-prefix/auth/token/create' },
  { method: 'DELETE', path: 'sys/policies/acl/reader' },
])(
  'a leader that lacks a record does not claim that $path has removed it',
  async ({ method, path }) => {
    await using cluster = await largeCluster();
    const client = await cluster.client();
    const wrong = cluster.node(3);
    const before = await stoppedState(cluster, wrong);
    await wrong.start();
    await cluster.untilSettled();
    await client.call('policy.put', {
      name: 'reader',
      policy: 'path "*" { capabilities = ["read"] }',
    });
    const { token } = await client.call('token.create', { policies: ['reader'] });
    const changed = changedKeys(before, await stoppedState(cluster, wrong));
    await putBack(
      join(wrong.dataDir, 'state'),
      before,
      changed.filter((key) => key.startsWith(ENCRYPTED)),
    );
    await wrong.start();
    await cluster.untilSettled();
    await lead(cluster, 3);
    const send = () =>
      sendOnce(cluster, wrong, `${method} ${path}`, method === 'POST' ? { token } : undefined);
    await eventually(async () => (await send()).status < 300, 'the request succeeds');
    const reading = { 'x-vault-token': token };
    await eventually(
      async () =>
        (await sendOnce(cluster, cluster.node(1), 'GET secret/data/db', undefined, reading))
          .status === 403,
      'a healthy node refuses the token',
    );
    await expectRepaired(cluster, wrong, 'old');
  },
);

test.each(['write or log in', 'change the leader'])(
  'credentials that are back on one disk cannot %s',
  async (attempt) => {
    await using cluster = await largeCluster();
    const wrong = cluster.node(3);
    const atHealthy = (line: string, body?: object) =>
      sendOnce(cluster, cluster.node(1), line, body);
    const policy = 'path "*" { capabilities = ["create", "update", "sudo"] }';
    await atHealthy('PUT sys/policies/acl/admin', { policy });
    await atHealthy('PUT sys/policies/acl/former', { policy });
    const tokenWith = async (name: string): Promise<string> =>
      (await atHealthy('POST auth/token/create', { policies: [name] })).json.auth.client_token;
    const revoked = await tokenWith('admin');
    const demoted = await tokenWith('former');
    await atHealthy('POST sys/auth/approle', { type: 'approle' });
    const role = { token_type: 'batch', bind_secret_id: false, token_bound_cidrs: '127.0.0.0/8' };
    await atHealthy('POST auth/approle/role/app', { ...role, token_policies: 'admin' });
    const login = (await atHealthy('GET auth/approle/role/app/role-id')).json.data;
    expect(await atHealthy('POST auth/approle/login', login)).toMatchObject({ status: 200 });
    const before = await stoppedState(cluster, wrong);
    await wrong.start();
    await cluster.untilSettled();
    await atHealthy('POST auth/token/revoke', { token: revoked });
    await atHealthy('DELETE sys/policies/acl/former');
    await atHealthy('DELETE auth/approle/role/app');
    const changed = changedKeys(before, await stoppedState(cluster, wrong));
    const lost = changed.filter((key) => key.startsWith(ENCRYPTED) && before.has(key));
    await putBack(join(wrong.dataDir, 'state'), before, lost);
    await wrong.start();
    await cluster.untilSettled();
    await lead(cluster, 1);
    const statusOf = (line: string, body: object, headers: object) =>
      sendOnce(cluster, wrong, line, body, headers).then(
        ({ status }) => (status < 300 ? line : 'refused'),
        () => 'refused',
      );
    const stale = { 'x-vault-token': '', 'x-strongroom-consistency': 'eventual' };
    const results = [await statusOf('POST auth/approle/login', login, stale)];
    await lead(cluster, 3);
    const requests =
      attempt === 'change the leader'
        ? [statusOf('POST sys/step-down', {}, { 'x-vault-token': revoked })]
        : [
            statusOf(
              'PUT secret/data/db',
              { data: { password: 'x' } },
              { 'x-vault-token': revoked },
            ),
            statusOf('PUT sys/policies/acl/new', { policy }, { 'x-vault-token': demoted }),
            statusOf('POST auth/approle/login', login, { 'x-vault-token': '' }),
          ];
    results.push(...(await Promise.all(requests)));
    expect(results).toEqual(results.map(() => 'refused'));
    await strongroom(cluster, ['operator', 'verify']);
    await expectRepaired(cluster, wrong, 'old');
  },
);

test('a user who is back on one disk cannot write with a batch token', async () => {
  await using cluster = await largeCluster();
  const wrong = cluster.node(3);
  const atHealthy = (line: string, body?: object) => sendOnce(cluster, cluster.node(1), line, body);
  const policy = 'path "secret/*" { capabilities = ["create", "update"] }';
  const password = 'a long enough password';
  await atHealthy('PUT sys/policies/acl/writer', { policy });
  await atHealthy('POST sys/auth/userpass', { type: 'userpass' });
  const user = { password, token_type: 'batch', token_policies: 'writer' };
  await atHealthy('POST auth/userpass/users/ana', user);
  const { auth } = (await atHealthy('POST auth/userpass/login/ana', { password })).json;
  const before = await stoppedState(cluster, wrong);
  await wrong.start();
  await cluster.untilSettled();
  await atHealthy('DELETE auth/userpass/users/ana');
  const changed = changedKeys(before, await stoppedState(cluster, wrong));
  const lost = changed.filter((key) => key.startsWith(ENCRYPTED) && before.has(key));
  await putBack(join(wrong.dataDir, 'state'), before, lost);
  await wrong.start();
  await cluster.untilSettled();
  await lead(cluster, 3);
  const body = { data: { password: 'x' } };
  const isAccepted = await sendOnce(cluster, wrong, 'PUT secret/data/db', body, {
    'x-vault-token': auth.client_token,
  }).then(
    ({ status }) => status < 300,
    () => false,
  );
  expect(isAccepted).toBe(false);
  await strongroom(cluster, ['operator', 'verify']);
  await expectRepaired(cluster, wrong, 'old');
});

test('a node that finds damage while it starts rebuilds its state, and serves', async () => {
  await using cluster = await largeCluster(1);
  const node = cluster.node(1);
  await node.stop();
  const table = await inDatabase(join(node.dataDir, 'state'), async (db) => {
    await db.compactRange(Buffer.of(0), Buffer.of(0xff));
    const names = await readdir(db.location);
    return join(db.location, names.find((name) => name.endsWith('.ldb')) ?? '');
  });
  const bytes = await readFile(table);
  const offset = bytes.length >> 2;
  bytes.writeUInt8(bytes.readUInt8(offset) ^ 1, offset);
  await writeFile(table, bytes);
  await node.start();
  await expectRepaired(cluster, node, 'old');
});

test('a restarted cluster writes before its checks end, and "operator verify" then finds the wrong node', async () => {
  await using cluster = await largeCluster();
  await forget(cluster, cluster.node(3), 'kv put secret/db password=new');
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  await Promise.all(cluster.nodes.map((node) => node.start()));
  await cluster.untilSettled();
  await ok(cluster, 'kv put secret/other a=1');
  const { members } = await (await cluster.client()).call('cluster.status', {});
  expect(members.map(({ checkedAtMs }) => checkedAtMs)).toContain(0);
  await lead(cluster, 1);
  const first = await strongroom(cluster, ['operator', 'verify']);
  expect(first).toMatchObject({
    status: 3,
    out: expect.stringMatching(/n2\): intact\n.*n3\): not confirmed/),
  });
  await expectRepaired(cluster, cluster.node(3));
  await ok(cluster, 'operator verify');
  expect(
    (await strongroom(cluster, ['doctor'])).out.match(/Node n\d was last checked at 20/g),
  ).toHaveLength(3);
});

test.each(['scrub', 'snapshot save FILE'])(
  '"operator %s" fails on a sole voter with an old record, which its log then repairs',
  async (command) => {
    await using cluster = await largeCluster(1);
    await forget(cluster, cluster.node(1), 'kv put secret/db password=new');
    const file = join(cluster.folder, 'wrong.snap');
    const { status } = await strongroom(
      cluster,
      `operator ${command.replace('FILE', file)}`.split(' '),
    );
    // The client may retry, and succeed after the repair.
    expect(wasRebuilt(cluster.node(1)) || (status !== 0 && !existsSync(file))).toBe(true);
    await expectRepaired(cluster, cluster.node(1));
  },
);
