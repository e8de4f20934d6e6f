import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { afterAll, assert, beforeAll, describe, expect, test } from 'vitest';
import { Loopback, type NodeProcess } from '../../chaos/index.ts';
import { failureOfCall } from '../../src/client/failures.ts';
import { encodeMessage, methods } from '../../src/lib/wire/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { LoopbackNetwork } from '../harness/loopback-network.ts';
import { hasHvac, PYTHON } from '../harness/python-modules.ts';
import { sendOnce } from '../harness/send-once.ts';
import { hasHashicorpVault, vaultProgram } from '../harness/servers/hashicorp-vault.ts';

// The second replica serves through a worker.
const site = new Loopback(1);
let cluster: TestCluster;
let network: LoopbackNetwork;
let east: NodeProcess;
let west: readonly [NodeProcess, NodeProcess];
let secretId: string;
let expired: string;

const poll = <T>(read: () => Promise<T>) => expect.poll(read, { interval: 200, timeout: 90_000 });
const send = (node: NodeProcess, line: string, body?: object, headers?: object) =>
  sendOnce(cluster, node, line, body, headers);
const lookUp = (node: NodeProcess, token: string) =>
  send(node, 'GET auth/token/lookup-self', undefined, { 'x-vault-token': token });
const newToken = async (body: object = {}, headers?: object): Promise<string> =>
  (await send(east, 'POST auth/token/create', { policies: ['operator'], ...body }, headers)).json
    .auth.client_token;

/** @param toEast by default the same as towards the west. */
function links(toWest: 'stall' | 'pass' | 'cut', toEast = toWest): void {
  for (const { name } of west) {
    site.proxy('east', name).set({ kind: toWest }, 'forth');
    site.proxy(name, 'east').set({ kind: toWest }, 'back');
    site.proxy('east', name).set({ kind: toEast }, 'back');
    site.proxy(name, 'east').set({ kind: toEast }, 'forth');
  }
}

async function heal(): Promise<void> {
  links('pass');
  for (const node of west) {
    await poll(() => send(node, 'POST secret/data/probe', { data: {} })).toMatchObject({
      status: 200,
    });
    await poll(async () => (await lookUp(node, cluster.rootToken)).headers).not.toHaveProperty(
      'x-strongroom-outage',
    );
  }
}

const whenCutOff = (node: NodeProcess) =>
  poll(async () =>
    String((await send(node, 'POST secret/data/probe', { data: {} })).json.errors),
  ).toContain('is cut off');

function runAt(node: NodeProcess, program: string, args: readonly string[], more: object = {}) {
  const address = `https://${node.ready.apiAddress}`;
  const env = { VAULT_ADDR: address, VAULT_CACERT: cluster.caFile, ...more };
  return network.run(program, args, { env });
}

const vault = (node: NodeProcess, line: string) => runAt(node, vaultProgram(), line.split(' '));
const passwordLogin = (node: NodeProcess, password: string, user = 'ana') =>
  vault(node, `login -token-only -method=userpass username=${user} password=${password}`);

/** Writes as a program does that has only a gRPC library and the published service config. */
function libraryPut(node: NodeProcess, requestId: string, path: string) {
  const client = new Client(
    node.ready.apiAddress,
    credentials.createSsl(readFileSync(cluster.caFile)),
    {
      'grpc.service_config': readFileSync('proto/service-config-with-request-ids.json', 'utf8'),
      'grpc.ssl_target_name_override': 'localhost',
      'grpc.enable_http_proxy': 0,
    },
  );
  const metadata = new Metadata();
  metadata.set('authorization', `Bearer ${cluster.rootToken}`);
  metadata.set('x-strongroom-request-id', requestId);
  const method = methods['kv.put'];
  const request = encodeMessage(method.request, { mount: 'secret', path, data: Buffer.from('{}') });
  const same = (bytes: Buffer) => bytes;
  return new Promise((done) => {
    client.makeUnaryRequest(method.path, same, same, Buffer.from(request), metadata, (error) => {
      client.close();
      done(error && failureOfCall(error));
    });
  });
}

describe.skipIf(!hasHashicorpVault || !hasHvac())('a region that is cut off', () => {
  beforeAll(async () => {
    cluster = await TestCluster.start({
      voters: 1,
      replicas: ['west', 'west'],
      names: ['east', 'west-1', 'west-2'],
      site,
      equip: async ({ name }) =>
        name === 'west-2' ? { environment: { STRONGROOM_TEST_THROUGH_WORKER: '1' } } : {},
      ended: () => site[Symbol.asyncDispose](),
    });
    east = cluster.node(1);
    west = [cluster.node(2), cluster.node(3)];
    network = await LoopbackNetwork.start();
    await network.reach(...west.map(({ ready }) => ready.apiAddress));
    const guide = readFileSync('docs/guides/operations/regions.md', 'utf8');
    const policy = /`outage-operator.hcl`:\s+```hcl([^`]+)/.exec(guide)?.[1];
    for (const [path, body] of [
      ['sys/policies/acl/operator', { policy }],
      ['sys/auth/userpass', { type: 'userpass' }],
      ['auth/userpass/users/ana', { password: 'right', token_policies: 'operator' }],
      ['auth/userpass/users/bob', { password: 'right' }],
      ['sys/auth/approle', { type: 'approle' }],
      ['auth/approle/role/web', { role_id: 'web' }],
      ['sys/config/consistency', { outage: '1h', outage_roles: ['web'] }],
      ['sys/config/consistency', { mount: 'auth/userpass', outage_roles: ['ana', 'bob'] }],
    ] as const)
      assert((await send(east, `POST ${path}`, body)).status < 300, path);
    secretId = (await send(east, 'POST auth/approle/role/web/secret-id', {})).json.data.secret_id;
    expired = await newToken({ ttl: '1s' });
  });
  afterAll(async () => {
    await network?.[Symbol.asyncDispose]();
    await cluster?.[Symbol.asyncDispose]();
  });

  test.each([
    ['silent', 'stall', 'stall'],
    ['one-way', 'stall', 'pass'],
    ['refusing', 'cut', 'cut'],
  ] as const)('issues outage tokens in the first moment of a %s cut', async (_, toWest, toEast) => {
    await heal();
    links(toWest, toEast);
    const ofVault = passwordLogin(west[0], 'right');
    const logins = west.flatMap((node) => [
      send(node, 'POST auth/approle/login', { role_id: 'web', secret_id: secretId }),
      send(node, 'POST auth/userpass/login/ana', { password: 'right' }),
    ]);
    for (const { json } of await Promise.all(logins))
      expect(json).toMatchObject({ auth: { token_type: 'batch' } });
    expect(await ofVault).toMatchObject({ status: 0 });
  });

  test("fails no login of Vault's command line while the link flaps", async () => {
    await heal();
    const phases = [
      'pass',
      'stall',
      'stall',
      'pass',
      'cut',
      'pass',
      'stall',
      'cut',
      'pass',
    ] as const;
    let phase = 0;
    using _flapping = setInterval(() => links(phases[++phase] ?? 'pass'), 2_300);
    const line = `write auth/approle/login role_id=web secret_id=${secretId}`;
    while (phase < phases.length)
      for (const { status, stderr } of await Promise.all([
        vault(west[0], line),
        passwordLogin(west[1], 'right'),
      ]))
        expect(status, `${stderr}`).toBe(0);
  });

  test('reports an unknown outcome for every retry of a write that has reached the leader', async () => {
    await heal();
    links('stall', 'pass');
    const requestId = randomBytes(16).toString('hex');
    const code = 'replication.outcome-unknown';
    expect(await libraryPut(west[1], requestId, 'once')).toMatchObject({ code });
    expect((await send(east, 'GET secret/data/once')).status).toBe(200);
    const retry = async (node: NodeProcess, ageMs: number) => {
      const headers = {
        'x-strongroom-request-id': requestId,
        'x-strongroom-request-age-ms': ageMs,
      };
      await whenCutOff(node);
      return await send(node, 'POST secret/data/once', { data: {} }, headers);
    };
    const unknown = { status: 409, headers: { 'x-strongroom-error': code } };
    expect(await retry(west[1], 0)).toMatchObject(unknown);
    expect(await retry(west[0], 20_000)).toMatchObject(unknown);
    await west[0].stop('SIGKILL');
    await west[0].start();
    expect(await retry(west[0], 30_000)).toMatchObject(unknown);
  });

  test('refuses tokens that are certainly invalid, also after a restart, but not new ones', async () => {
    await heal();
    const revoked = await newToken();
    await send(east, 'POST auth/token/revoke', { token: revoked });
    const renewed = await newToken({ ttl: '15s' });
    await heal();
    links('cut');
    await send(east, 'POST auth/token/renew', { token: renewed, increment: '1h' });
    const parent = await newToken({ policies: ['root'] });
    const batch = await newToken({ type: 'batch' }, { 'x-vault-token': parent });
    await west[0].stop();
    await west[0].start();
    for (const node of west) {
      await whenCutOff(node);
      const responses = await Promise.all(
        [expired, revoked, parent, batch].map((token) => lookUp(node, token)),
      );
      expect(responses.map(({ status }) => status)).toEqual([403, 403, 503, 503]);
      await poll(() => lookUp(node, renewed)).toMatchObject({
        status: 403,
        headers: { 'x-strongroom-warning': expect.stringContaining('renewed') },
      });
    }
    const script =
      'import hvac, os; print(hvac.Client(url=os.environ["VAULT_ADDR"]).is_authenticated())';
    expect(await runAt(west[1], PYTHON, ['-c', script], { VAULT_TOKEN: expired })).toMatchObject({
      stdout: 'False\n',
    });
  });

  test("locks a user after five wrong passwords, however often Vault's command line retries each", async () => {
    links('cut');
    await whenCutOff(west[1]);
    const login = async (password: string) =>
      (await send(west[1], 'POST auth/userpass/login/bob', { password })).status;
    for (const typo of ['a', 'b'])
      expect((await passwordLogin(west[1], typo, 'bob')).stderr).toContain(
        'Check the name and password',
      );
    expect(await login('right')).toBe(200);
    for (const guess of ['1', '2', '3', '4', '5', 'right']) expect(await login(guess)).toBe(503);
  });

  test('lets an operator log in, see the cluster and search the audit log', async () => {
    await heal();
    const root = await cluster.client();
    const atWest = { address: west[0].ready.apiAddress };
    await poll(() => root.call('audit.heads', { node: 2 }, atWest)).toHaveProperty('heads.0');
    links('stall');
    await east.signal('SIGSTOP');
    await using _ = { [Symbol.asyncDispose]: async () => east.signal('SIGCONT') };
    for (const node of west) await whenCutOff(node);
    const env = { STRONGROOM_ADDR: west[0].ready.apiAddress, STRONGROOM_TOKEN: '' };
    const operator = async (line: string) => {
      const { status, out, err } = await strongroom(cluster, line.split(' '), env);
      expect(status, `${line}: ${err}`).toBe(0);
      expect(err).not.toContain(`Cannot reach the node: ${east.ready.apiAddress}`);
      return `${out}${err}`;
    };
    const login = 'login --method userpass username=ana password=-'.split(' ');
    const loggedIn = await network.run(process.execPath, [resolve('dist/cli/main.js'), ...login], {
      env: { ...env, HOME: cluster.folder, STRONGROOM_CACERT: cluster.caFile },
      input: 'right',
    });
    expect(loggedIn).toMatchObject({ status: 0 });
    expect(await operator('operator regions')).toMatch(/^west +allowed mounts/m);
    expect(await operator('status')).toMatch(/^3 +unsealed/m);
    expect(await operator('operator consistency show')).toContain('ana, bob');
    await send(west[1], 'GET secret/data/probe');
    const startedMs = performance.now();
    const found = await operator('audit search --only reads');
    expect(performance.now() - startedMs).toBeLessThan(20_000);
    expect(found).toMatch(/west-2 .*kv\.get +secret\/probe/);
    expect(found).toContain('node east was not searched: it is unreachable');
    expect(
      await operator(`audit verify --node west-1 ${join(west[0].dataDir, 'audit.log')}`),
    ).toContain('Node east was not compared');
    const client = await cluster.client({
      token: (await passwordLogin(west[0], 'right')).stdout.trim(),
    });
    expect(await client.call('audit.search', { everywhere: true }, atWest)).toMatchObject({
      isPartial: true,
      missingNodes: [1],
    });
    expect((await client.call('audit.hash', { value: 'a' }, atWest)).hash).toContain('hmac-');
  });
});
