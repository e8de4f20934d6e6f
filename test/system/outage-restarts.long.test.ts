import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { buildShim, Loopback, type NodeProcess, NodeShim } from '../../chaos/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { sendOnce } from '../harness/send-once.ts';
import { PIN, pkcs11ToolInstalled, SoftHsm } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const HOUR_MS = 3_600_000;
const poll = <T>(read: () => Promise<T>) => expect.poll(read, { interval: 500 });
const fileOf = (node: NodeProcess, name: string) => readFile(join(node.dataDir, name), 'utf8');

/** A voter in the east, and two replicas in the west that share a clock. The second serves through a worker. */
async function startRegions() {
  const site = new Loopback(1);
  const hsm = new SoftHsm();
  onTestFinished(() => hsm[Symbol.dispose]());
  const folder = temporaryFolder();
  const shim = await NodeShim.create(buildShim(folder), join(folder, 'clock'), tmpdir());
  const { module, label, environment } = await hsm.makeToken('main');
  const cluster = await TestCluster.start({
    slots: [
      { name: 'hsm', kind: 'pkcs11', module, token: label, pinFile: hsm.pinFile(), environment },
    ],
    voters: 1,
    voterRegions: ['east'],
    replicas: ['west', 'west'],
    names: ['east-1', 'west-1', 'west-2'],
    site,
    equip: async ({ name }) => ({
      environment: {
        ...(name === 'east-1' ? {} : shim.environment),
        ...(name === 'west-2' ? { STRONGROOM_TEST_THROUGH_WORKER: '1' } : {}),
      },
    }),
    ended: () => site[Symbol.asyncDispose](),
  });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const east = cluster.node(1);
  const west = [cluster.node(2), cluster.node(3)] as const;
  const post = async (path: string, body: object) => {
    const { status, json } = await sendOnce(cluster, east, `POST ${path}`, body);
    if (status >= 300) throw new Error(`POST ${path}: ${JSON.stringify(json)}`);
    return json;
  };
  await post('secret/data/app', { data: { n: 1 } });
  await post('sys/policies/acl/app', { policy: 'path "secret/*" { capabilities = ["read"] }' });
  await post('sys/auth/approle', { type: 'approle' });
  await post('auth/approle/role/app', { token_policies: ['app'] });
  await post('auth/approle/role/app/role-id', { role_id: 'app' });
  const { secret_id } = (await post('auth/approle/role/app/secret-id', {})).data;
  await poll(() =>
    post('sys/config/consistency', { outage: '24h', outage_roles: ['app'] }),
  ).toBeDefined();
  const read = (node: NodeProcess, token = cluster.rootToken) =>
    sendOnce(cluster, node, 'GET secret/data/app', undefined, { 'x-vault-token': token });
  const links = (kind: 'stall' | 'pass') => {
    for (const { name } of west)
      for (const link of [site.proxy('east-1', name), site.proxy(name, 'east-1')])
        link.set({ kind });
  };
  return {
    cluster,
    east,
    west,
    post,
    read,
    heal: () => links('pass'),
    cut: async () => {
      for (const node of west) {
        await poll(() => read(node)).toMatchObject({ status: 200 });
        await poll(() => fileOf(node, 'pin-attempts.json')).toContain('acceptedTag');
        await poll(() => fileOf(node, 'state-age.json')).toContain('ageMs');
      }
      links('stall');
      for (const node of west)
        await poll(async () => (await read(node)).headers).toHaveProperty('x-strongroom-outage');
    },
    run: async (node: NodeProcess, line: string) => {
      const address = { STRONGROOM_ADDR: node.ready.apiAddress };
      const { out, err } = await strongroom(cluster, line.split(' '), address);
      return `${out}${err}`;
    },
    setClock: (offsetMs: number) =>
      shim.set({ offsetMs, drift: 0, syncFails: false, syncDelayMs: 0, audit: 'well' }),
    /** Lets the hourly check of the PIN fall due. Slow syncs make its login last longer than a stop takes to reach the seal. */
    passHour: async () => {
      await shim.set({ offsetMs: 0, drift: 0, syncFails: false, syncDelayMs: 6000, audit: 'well' });
      await shim.setPassed(HOUR_MS);
    },
    changePin: (from: string, to: string) => {
      const args = ['--module', module, '--token-label', label, '--change-pin', '--pin', from];
      const env = { ...process.env, ...environment };
      execFileSync('pkcs11-tool', [...args, '--new-pin', to], { env, stdio: 'pipe' });
    },
    restart: async (whileDown?: () => Promise<void>) => {
      await Promise.all(west.map((node) => node.stop('SIGKILL')));
      await whileDown?.();
      await Promise.all(west.map((node) => node.start()));
      for (const node of west) await poll(() => read(node)).toMatchObject({ status: 200 });
    },
    /** Checks the node's health, logs in and reads. @returns the age of the state */
    startProgram: async (node: NodeProcess) => {
      const health = await sendOnce(
        cluster,
        node,
        'GET sys/health?standbyok=true&perfstandbyok=true',
      );
      expect(health).toMatchObject({ status: 200 });
      const login = await sendOnce(cluster, node, 'POST auth/approle/login', {
        role_id: 'app',
        secret_id,
      });
      expect(login).toMatchObject({ status: 200 });
      const response = await read(node, login.json.auth.client_token);
      expect(response).toMatchObject({ status: 200 });
      return Number(response.headers['x-strongroom-state-age-ms']);
    },
  };
}

test('steps of the clock only add to the age, also across restarts, and revive no token', async () => {
  const { west, post, read, cut, heal, run, setClock, restart, startProgram } =
    await startRegions();
  const token = (await post('auth/token/create', { policies: ['app'], ttl: '1h' })).auth
    .client_token;
  const beforeCutMs = Date.now();
  await cut();
  const afterCutMs = Date.now();
  const expectAdded = async (addedMs: number) => {
    for (const node of west) {
      const leastMs = Date.now() - afterCutMs + addedMs;
      const ageMs = await startProgram(node);
      expect(ageMs).toBeGreaterThan(leastMs);
      expect(ageMs).toBeLessThan(Date.now() - beforeCutMs + addedMs + 10_000);
      expect((await read(node, token)).status === 200).toBe(addedMs < HOUR_MS);
    }
  };
  await setClock(-48 * HOUR_MS);
  await expectAdded(0);
  expect(await run(west[0], 'status')).toMatch(/^2 +unsealed +no .*certificate is not valid/m);
  await setClock(0);
  await expectAdded(0);
  await setClock(45_000);
  await expectAdded(45_000);
  await poll(() => run(west[0], 'status')).toMatch(/^2 +unsealed +yes/m);
  await restart(() => setClock(2 * HOUR_MS));
  await expectAdded(2 * HOUR_MS);
  for (const node of west)
    await poll(async () => JSON.parse(await fileOf(node, 'state-age.json')).ageMs).toBeGreaterThan(
      HOUR_MS,
    );
  await restart(() => setClock(0));
  await poll(() => west[1].hasServingWorker()).toBe(true);
  await expectAdded(2 * HOUR_MS);
  for (const node of west) expect(await node.log()).not.toContain('waiting will not help');

  const record = join(west[0].dataDir, 'state-age.json');
  await poll(() => rm(record).then(() => mkdir(record))).toBeUndefined();
  await poll(() => run(west[0], 'status')).toMatch(/^2 +unsealed +no .*no valid record/m);
  heal();
  for (const node of west) await poll(() => read(node, token)).toMatchObject({ status: 200 });
});

test('a replica that is stopped during a login to the HSM unseals again, and so does its neighbour', async () => {
  const { west, cut, passHour, setClock, restart } = await startRegions();
  const recordedAt = (node: NodeProcess) =>
    statSync(join(node.dataDir, 'pin-attempts.json')).mtimeMs;
  await cut();
  const before = west.map(recordedAt);
  const inLogin = () => west.filter((node, at) => recordedAt(node) !== before[at]);
  await passHour();
  await expect.poll(() => inLogin().length, { interval: 10 }).toBeGreaterThan(0);
  await Promise.all([setClock(0), ...west.map((node) => node.stop())]);
  await restart();
});

test('after a switch there and back, a cut-off region restarts and serves', async () => {
  const { cluster, east, west, cut, heal, run, restart, startProgram } = await startRegions();
  expect(await run(east, 'operator switch-region west')).toMatch(/west +voter +leader/);
  await run(east, 'operator members promote 1');
  await poll(() => run(east, 'doctor')).toContain('Region east has only voters');
  expect(await run(east, 'operator switch-region east')).toMatch(/west +learner/);
  await poll(() => run(east, 'doctor')).toContain('Region west reports the same HSM token');
  expect(await run(east, 'doctor')).not.toContain('has only voters');
  const write = (node: NodeProcess) =>
    sendOnce(cluster, node, 'POST secret/data/app', { data: { n: 2 } });
  for (const node of west) expect(await write(node)).toMatchObject({ status: 200 });
  await cut();
  await poll(() => run(west[0], 'status')).toMatch(/^2 +unsealed +yes.*\n3 +unsealed +yes/m);
  await restart();
  for (const node of west) {
    expect(await startProgram(node)).toBeGreaterThan(3_000);
    const here = { 'x-vault-no-request-forwarding': 'true' };
    const { json } = await sendOnce(cluster, node, 'GET secret/data/app', undefined, here);
    expect(json.data.data).toEqual({ n: 2 });
    expect(await write(node)).toMatchObject({ status: 503 });
    expect(await sendOnce(cluster, node, 'GET /ui/serves')).toMatchObject({ status: 204 });
  }
  heal();
  for (const node of west) await poll(() => write(node)).toMatchObject({ status: 200 });
});

test.runIf(pkcs11ToolInstalled)(
  'a replica unseals without a neighbour that is declared gone, unless its PIN was refused',
  async () => {
    const { cluster, west, read, cut, run, changePin } = await startRegions();
    const [left, lost] = west;
    const declare = (rest: string) =>
      run(left, `operator declare-gone -c ${left.configFile} ${rest}`);
    const loseNeighbour = async () => {
      await Promise.all(west.map((node) => node.stop('SIGKILL')));
      await left.start();
      await poll(() => run(left, 'status')).toContain('strongroom operator declare-gone west-2');
    };
    await cut();
    expect(await declare('west-2 --yes')).toContain('it responds');
    expect(await declare('east-1 --yes')).toContain('not another replica');
    await loseNeighbour();
    await poll(() => left.log()).toContain('declare-gone west-2');
    expect(await left.log()).not.toContain('waiting will not help');
    expect(await run(left, `operator recover -c ${left.configFile}`)).toContain(
      'All writes acknowledged before',
    );
    const root = await cluster.client({ addresses: [left.ready.apiAddress] });
    await expect(root.call('recovery.declareGone', { name: 'west-2' })).rejects.toMatchObject({
      code: 'auth.permission-denied',
    });
    expect(await declare('west-2')).toContain('not confirmed');
    expect(await declare('west-2 --yes')).toContain('no longer waits');
    await poll(() => read(left)).toMatchObject({ status: 200 });
    expect(await left.log()).toContain('A replica was declared gone');
    await poll(() => run(left, 'status')).toMatch(/^2 +unsealed +yes/m);

    changePin(PIN, '161803');
    await lost.start();
    await poll(() => fileOf(left, 'neighbours.json')).toContain('refused');
    // This resets the token's counter, so only the neighbour's report prevents a second try.
    changePin('161803', '314159');
    await loseNeighbour();
    expect(await declare('west-2 --yes')).toContain('no longer waits');
    await poll(() => left.log()).toContain('the last login of replica west-2 was refused');
    expect(await read(left)).toMatchObject({ status: 503 });
  },
);
