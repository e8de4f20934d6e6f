import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Loopback, type NodeProcess } from '../../chaos/index.ts';
import { rethrowUnless } from '../../src/lib/index.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { hasHvac, PYTHON } from '../harness/python-modules.ts';
import { sendOnce } from '../harness/send-once.ts';
import { SoftHsm } from '../harness/softhsm.ts';

// One story, whose steps build on each other. The second replica follows the first, and serves through a worker.
const VOTERS = ['east-1', 'east-2'];
const REPLICAS = ['west-1', 'west-2'];
const AGE = 'x-strongroom-state-age-ms';
const WARNING = 'x-strongroom-warning';

const site = new Loopback(1);
const hsm = new SoftHsm();
let cluster: TestCluster;
let east: NodeProcess;
let west: readonly NodeProcess[];
let token: string;
let login: readonly string[];
let cutAtMs: number;

const send = (node: NodeProcess, line: string, body?: object, headers?: object) =>
  sendOnce(cluster, node, line, body, headers);

async function ok(...call: Parameters<typeof send>) {
  const response = await send(...call);
  expect(
    response.status,
    `${call[0].name} ${call[1]}: ${JSON.stringify(response.json)}`,
  ).toBeLessThan(300);
  return response;
}

async function consistency(line: string): Promise<string> {
  const args = ['operator', 'consistency', ...line.split(' ')];
  const { status, out, err } = await strongroom(cluster, args, {
    STRONGROOM_ADDR: east.ready.apiAddress,
  });
  expect(status, `${err}`).toBe(0);
  return out;
}

function links(kind: 'stall' | 'pass'): void {
  for (const voter of VOTERS)
    for (const replica of REPLICAS) {
      site.proxy(voter, replica).set({ kind });
      site.proxy(replica, voter).set({ kind });
    }
}

const read = (node: NodeProcess, headers: object = {}) =>
  send(node, 'GET secret/data/app', undefined, { 'x-vault-token': token, ...headers });
const newToken = async (): Promise<string> =>
  (await ok(east, 'POST auth/token/create', { policies: ['app'] })).json.auth.client_token;
const audit = (node: NodeProcess) => readFileSync(join(node.dataDir, 'audit.log'), 'utf8');

beforeAll(async () => {
  const { module, label, environment } = await hsm.makeToken('alpha');
  const pinFile = hsm.pinFile();
  cluster = await TestCluster.start({
    slots: [{ name: 'hsm', kind: 'pkcs11', module, token: label, pinFile, environment }],
    voters: 2,
    hasQuickElections: true,
    voterRegions: ['east', 'east'],
    replicas: ['west', 'west'],
    names: [...VOTERS, ...REPLICAS],
    site,
    equip: async ({ name }) =>
      name === 'west-2' ? { environment: { STRONGROOM_TEST_THROUGH_WORKER: '1' } } : {},
    ended: () => site[Symbol.asyncDispose](),
  });
  east = cluster.node(2);
  west = [cluster.node(3), cluster.node(4)];
  const policy = ['secret', 'transit']
    .map((at) => `path "${at}/*" { capabilities = ["read", "update"] }`)
    .join('\n');
  const setUp = {
    'sys/policies/acl/app': { policy },
    'secret/data/app': { data: { n: 0 } },
    'sys/mounts/transit': { type: 'transit' },
    'transit/keys/app': {},
    'sys/mounts/strict': { type: 'kv' },
    'strict/app': { n: 0 },
    'sys/mounts/short': { type: 'kv' },
    'short/app': { n: 0 },
    'sys/mounts/pki': { type: 'pki' },
    'pki/root/generate/internal': { common_name: 'ca', key_type: 'ec', ttl: '24h' },
    'pki/roles/unstored': { allow_any_name: true, key_type: 'ec', ttl: '1h', no_store: true },
    'pki/roles/stored': { allow_any_name: true, key_type: 'ec', ttl: '1h' },
    'sys/auth/approle': { type: 'approle' },
    'auth/approle/role/app': { token_policies: ['app'] },
  };
  for (const [path, body] of Object.entries(setUp)) await ok(east, `POST ${path}`, body);
  login = [
    (await ok(east, 'GET auth/approle/role/app/role-id')).json.data.role_id,
    (await ok(east, 'POST auth/approle/role/app/secret-id', {})).json.data.secret_id,
  ];
  token = await newToken();
  await eventually(() => cluster.node(4).hasServingWorker(), 'the worker serves');
});

afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  hsm[Symbol.dispose]();
});

test('replicas tell the console that they serve', async () => {
  for (const node of west)
    await expect.poll(() => send(node, 'GET /ui/serves')).toMatchObject({ status: 204 });
});

test('reads have no age until the operator sets a rule', async () => {
  for (const node of west)
    expect((await ok(node, 'GET secret/data/app')).headers[AGE]).toBeUndefined();
  expect(await consistency('set --staleness 5s --outage 24h --outage-roles app')).toContain(
    'revoked token',
  );
  await ok(east, 'POST sys/config/consistency', { mount: 'strict', staleness: 0, outage: 0 });
  await ok(east, 'POST sys/config/consistency', { mount: 'short', staleness: '1s', outage: '2s' });
  await ok(east, 'POST sys/config/consistency', { mount: 'transit', staleness: 0 });
  expect(await consistency('show')).toMatch(/Mount strict\n +reads: +linearizable/);
  for (const node of west)
    await eventually(async () => AGE in (await read(node)).headers, 'reads are local');
});

test('a client reads its own writes at its node, and a new token works everywhere', async () => {
  for (const node of [east, ...west])
    for (let n = 1; n <= 5; n++) {
      await ok(node, 'POST secret/data/app', { data: { n } });
      expect((await read(node)).json.data.data).toEqual({ n });
      expect((await read(node, { 'x-vault-token': await newToken() })).status).toBe(200);
    }
});

test('reads continue from the first moment of a cut, also where they were linearizable', async () => {
  await ok(cluster.node(3), 'POST secret/data/app', { data: { n: 6 } });
  await ok(cluster.node(4), 'GET strict/app');
  links('stall');
  cutAtMs = Date.now();
  await Promise.all(
    west.map(async (node) => {
      expect((await read(node)).json.data.data).toEqual({ n: 6 });
      const { headers } = await ok(node, 'POST transit/encrypt/app', { plaintext: 'aGk=' });
      expect(headers['x-strongroom-outage']).toBe('true');
    }),
  );
});

test('a revocation keeps its status, and names the region that has not confirmed it', async () => {
  const { status, headers } = await send(east, 'POST auth/token/revoke', { token });
  expect(status).toBe(204);
  expect(decodeURIComponent(String(headers[WARNING]))).toContain('Region "west" has not confirmed');
  expect(audit(cluster.node(1)) + audit(east)).toMatch(/"unconfirmedRegions":\[[^\]]*"west"/);
});

test('a cut-off region refuses whatever needs the leader or fresher state, and says why', async () => {
  const unknown = await newToken();
  for (const node of west) {
    await eventually(
      async () => /is cut off from it/.test((await send(node, 'GET sys/mounts')).json.errors),
      'the node knows that it is cut off',
    );
    const write = await send(node, 'POST secret/data/app', { data: { n: 7 } });
    expect(write.json.errors[0]).toContain('region "west" is cut off');
    const refusals = [
      write,
      await send(node, 'GET strict/app'),
      await send(node, 'GET short/app'),
      await send(node, 'POST pki/issue/stored', { common_name: 'a' }),
      await send(node, 'POST transit/encrypt/new-key', { plaintext: 'aGk=' }),
      await read(node, { 'x-strongroom-consistency': 'linearizable' }),
      await read(node, { 'x-strongroom-consistency': 'bounded:1000' }),
      await read(node, { 'x-vault-forward': 'active-node' }),
      await read(node, { 'x-vault-wrap-ttl': '60' }),
      await read(node, { 'x-vault-token': unknown }),
    ];
    expect(refusals.map(({ status }) => status)).toEqual(refusals.map(() => 503));
    expect(
      (await send(node, 'POST pki/issue/unstored', {}, { 'x-vault-token': token })).status,
    ).toBe(403);
    expect((await send(node, 'GET secret/data/missing')).status).toBe(404);
  }
});

test('it serves what is allowed, and responses, health and audit show the age', async () => {
  for (const node of west) {
    const sinceMs = Date.now() - cutAtMs;
    const { headers } = await read(node);
    for (const response of [
      await read(node, { 'x-vault-inconsistent': 'forward-active-node' }),
      await read(node, { 'x-vault-index': headers['x-vault-index'] }),
      await send(node, 'POST pki/issue/unstored', { common_name: 'a' }),
      await send(node, 'GET sys/internal/ui/mounts/secret/app'),
      await send(node, 'POST sys/batch-read', { paths: ['secret/data/app'] }),
      await send(node, 'GET sys/health?perfstandbyok=true'),
    ]) {
      expect(response).toMatchObject({ status: 200 });
      expect(Number(response.headers[AGE])).toBeGreaterThanOrEqual(sinceMs);
    }
    expect(audit(node)).toMatch(/"stateAgeMs":\d+,"outage":true/);
  }
});

test('quiet watches stay open, and report the age', async () => {
  const watch = async (node: NodeProcess) => {
    await using client = await cluster.client({ addresses: [node.ready.apiAddress] });
    const onInterrupted = (error: Error) => expect.unreachable(error.message);
    const ages: unknown[] = [];
    for await (const batch of client.watch({ mount: 'secret', path: '' }, { onInterrupted }))
      if (ages.push(batch.stateAgeMs) === 3) break;
    expect(ages[2]).toBeGreaterThan(5_000);
  };
  await Promise.all(west.map(watch));
});

test('replicas that are killed serve again after key rotations, and their state is no younger', async () => {
  await using client = await cluster.client({ addresses: [east.ready.apiAddress] });
  // A node drops its link to a leader that is silent for three seconds, and no client repeats a rotation by itself.
  const rotate = (call: () => Promise<unknown>) =>
    call().catch((error: unknown) => {
      rethrowUnless(error, ['replication.outcome-unknown', 'raft.outcome-unknown']);
      return call();
    });
  await rotate(() => client.call('seal.rotateKeyring', {}));
  await rotate(() => client.call('seal.rotateRoot', {}));
  await rotate(() => client.call('seal.rotateKek', { slot: 'hsm' }));
  await ok(east, 'POST secret/data/rotated', { data: { n: 8 } });
  await Promise.all(west.map((node) => node.stop('SIGKILL')));
  await Promise.all(west.map((node) => node.start()));
  for (const node of west) {
    await eventually(async () => (await read(node)).status === 200, 'the replica serves');
    const sinceMs = Date.now() - cutAtMs;
    const { headers, json } = await read(node);
    expect(json.data.data).toEqual({ n: 6 });
    expect(Number(headers[AGE])).toBeGreaterThanOrEqual(sinceMs);
  }
  const node = cluster.node(4);
  await eventually(
    async () => (await read(node)).status === 200 && (await node.workerReads()) > 0,
    'a new worker reads',
  );
});

test.runIf(hasHvac())('a program with hvac starts in the cut-off region', async () => {
  for (const node of west) {
    const running = promisify(execFile)(PYTHON, ['test/system/region-outage.py'], { env: {} });
    running.child.stdin?.end(
      JSON.stringify([`https://${node.ready.apiAddress}`, cluster.caFile, ...login]),
    );
    expect(JSON.parse((await running).stdout)).toEqual({
      type: 'batch',
      secret: { n: 6 },
      opened: 'aGk=',
    });
  }
});

test('a reset and a revocation reach the region when it heals, and warnings last until then', async () => {
  await consistency('reset');
  expect((await ok(east, 'DELETE sys/policies/acl/other')).headers[WARNING]).toContain('west');
  links('pass');
  for (const node of west) {
    await eventually(async () => (await read(node)).status === 403, 'the token is refused');
    await eventually(async () => {
      const { status, headers } = await send(node, 'GET secret/data/app');
      return status === 200 && !(AGE in headers);
    }, 'reads are linearizable');
    expect((await ok(node, 'GET secret/data/rotated')).json.data.data).toEqual({ n: 8 });
  }
  await eventually(
    async () => !(WARNING in (await ok(east, 'DELETE sys/policies/acl/other')).headers),
    'the warning ends',
  );
});
