import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, onTestFinished, test } from 'vitest';
import { buildShim, type NodeProcess, NodeShim } from '../../chaos/index.ts';
import { freePortRow } from '../../src/cli/local-cluster/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { PIN, SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { askedBy } from '../server/keys/dual-control/guarded-cluster.ts';

const DAY_MS = 86_400_000;
const poll = <T>(read: () => T) => expect.poll(read, { interval: 250, timeout: 60_000 });
const tlsFile = ({ dataDir }: NodeProcess, name: string) => join(dataDir, 'tls', name);
const certificateOf = (node: NodeProcess) =>
  new X509Certificate(readFileSync(tlsFile(node, 'node.pem')));
const stop = (nodes: readonly NodeProcess[]) => Promise.all(nodes.map((node) => node.stop()));
const start = (nodes: readonly NodeProcess[]) => Promise.all(nodes.map((node) => node.start()));

/** A clock for the processes that get its environment. */
async function sharedClock() {
  const folder = temporaryFolder();
  const shim = await NodeShim.create(buildShim(folder), join(folder, 'clock'), '/nowhere');
  let offsetMs = 0;
  return {
    environment: shim.environment,
    nowMs: () => Date.now() + offsetMs,
    pass(days: number) {
      offsetMs += days * DAY_MS;
      return shim.set({ offsetMs, drift: 0, syncFails: false, syncDelayMs: 0, audit: 'well' });
    },
  };
}

/** Voters with one HSM token, and read replicas with another. */
async function startCluster(voters: number, replicas: readonly string[] = []) {
  const clock = await sharedClock();
  const hsm = new SoftHsm();
  onTestFinished(() => hsm[Symbol.dispose]());
  const slotOf = async (name: string) => {
    const { module, label: token, environment } = await hsm.makeToken(name);
    const pinFile = hsm.pinFile(PIN, name);
    return { name, kind: 'pkcs11' as const, module, token, pinFile, environment };
  };
  const east = await slotOf('east');
  const west = replicas.length === 0 ? [] : [await slotOf('west')];
  const slotsOf = (id: number) => (id > voters ? west : [east]);
  const cluster = await TestCluster.start({
    voters,
    replicas,
    hasQuickElections: true,
    environment: clock.environment,
    // The founder needs both tokens for `init`.
    equip: async ({ name }) => ({
      slots: name === 'n1' ? [east, ...west] : slotsOf(Number(name.slice(1))),
    }),
  });
  cluster.node(1).configure({ ...cluster.node(1).config, seal: { slots: [east] } });
  const root = await cluster.client();
  await root.kv.put('kept', { n: 0 });
  const run = (line: string, environment = {}) =>
    strongroom(cluster, line.split(' '), { ...clock.environment, ...environment });
  const isExpired = (node: NodeProcess) => Date.parse(certificateOf(node).validTo) < clock.nowMs();
  let writes = 0;
  /** Each node takes a write and serves a read, for a client that has the same time and only the cluster's CA. */
  const expectServing = async (nodes: readonly NodeProcess[]) => {
    for (const node of nodes) {
      const at = { STRONGROOM_ADDR: node.ready.apiAddress };
      await poll(() => isExpired(node)).toBe(false);
      await poll(() => run(`kv put secret/new n=${++writes}`, at)).toMatchObject({ status: 0 });
      await poll(() => run('kv get secret/kept', at)).toMatchObject({ status: 0 });
      expect(existsSync(tlsFile(node, 'temporary.pem'))).toBe(false);
    }
  };
  return { cluster, clock, hsm, root, run, isExpired, expectServing };
}

describe.skipIf(!softHsmInstalled)('with an HSM', () => {
  test('the only voter starts after a year, also if it was sealed by hand, and stays sealed then', async () => {
    const { cluster, clock, run, isExpired, expectServing } = await startCluster(1);
    const node = cluster.node(1);
    const { subject, subjectAltName } = certificateOf(node);
    await node.stop();
    await clock.pass(365);
    await node.start();
    await expectServing([node]);
    expect(certificateOf(node)).toMatchObject({ subject, subjectAltName });

    expect(await run('operator seal')).toMatchObject({ status: 0 });
    await node.stop();
    await clock.pass(365);
    await node.start();
    await poll(() => isExpired(node)).toBe(false);
    expect((await run('kv get secret/kept')).err).toContain('sealed');
    expect(await run('operator unseal --auto')).toMatchObject({ status: 0 });
    await expectServing([node]);
  });

  test('two regions under dual control return one by one, after a jump while they run, and after one node was off', async () => {
    const { cluster, clock, root, isExpired, expectServing } = await startCluster(3, ['west']);
    const people = { name: 'people', kind: 'shamir', shares: 3, threshold: 2 };
    const { shares } = await root.call('seal.addSlot', people);
    const enable = () => root.call('seal.setDualControl', { enabled: true });
    const id = await askedBy(enable());
    for (const share of shares.slice(1)) await root.call('consent.agree', { id, share });
    expect(await enable()).toMatchObject({ enabled: true });
    const [first, second, third, replica] = [1, 2, 3, 4].map((at) => cluster.node(at));
    if (!first || !second || !third || !replica) throw new Error('A node is missing');

    await stop(cluster.nodes);
    await clock.pass(365);
    await start([replica, third]);
    for (const node of [replica, third])
      await poll(() => node.log()).toContain('a majority of the voters must confirm the time');
    expect([replica, third].map(isExpired)).toEqual([true, true]);
    await second.start();
    await expectServing([second, third, replica]);
    await first.start();
    await expectServing([first]);

    await clock.pass(200);
    await expectServing(cluster.nodes);

    await second.stop();
    await clock.pass(100);
    await expectServing([first, third, replica]);
    await second.start();
    await expectServing([second]);
  }, 400_000);

  test('a wrong PIN costs three expired voters one try', async () => {
    const { cluster, clock, hsm, expectServing } = await startCluster(3);
    await stop(cluster.nodes);
    await clock.pass(365);
    hsm.pinFile('000000', 'east');
    await start(cluster.nodes);
    for (const node of cluster.nodes)
      await poll(() => node.log()).toMatch(/refused this PIN|this PIN is not retried/);
    const logs = await Promise.all(cluster.nodes.map((node) => node.log()));
    expect(logs.filter((log) => log.includes('this PIN is not retried'))).toHaveLength(1);
    hsm.pinFile(PIN, 'east');
    await expectServing(cluster.nodes);
  });

  test('a disk without the HSM, a removed node and a node of the previous CA stay out', async () => {
    const { cluster, clock, root, run, isExpired, expectServing } = await startCluster(1, [
      'west',
      'west',
    ]);
    const [voter, stolen, gone] = [cluster.node(1), cluster.node(2), cluster.node(3)];
    const { config } = stolen;
    await stop([stolen, gone]);
    await root.call('cluster.remove', { node: 3 });
    await clock.pass(365);
    await expectServing([voter]);

    stolen.configure({ ...config, seal: { slots: [{ name: 'people', kind: 'shamir' }] } });
    await stolen.start();
    await poll(() => stolen.log()).toContain('"because":"the node is sealed');
    const { members } = await root.call('cluster.status', {});
    expect(members.find(({ node }) => node === 2)).toMatchObject({ healthy: false });
    await stolen.stop();

    await gone.start().catch(() => undefined);
    await poll(() => gone.running).toBe(false);
    expect(await gone.log()).toContain('cluster.removed');
    expect(await gone.log()).not.toContain('Renewed the certificate');
    expect(existsSync(tlsFile(gone, 'node.pem'))).toBe(false);

    await root.call('cluster.remove', { node: 2 });
    const both = { STRONGROOM_CACERT: tlsFile(voter, 'ca.pem') };
    expect(await run('operator rotate ca')).toMatchObject({ status: 0 });
    await poll(() => readFileSync(both.STRONGROOM_CACERT, 'utf8').match(/BEGIN/g)).toHaveLength(2);
    expect(await run('operator rotate ca --finish', both)).toMatchObject({ status: 0 });
    await poll(() => voter.log()).toContain('The previous CA is no longer trusted');
    stolen.configure(config);
    await stolen.start();
    await poll(() => stolen.log()).toContain('it has another CA');
    expect(isExpired(stolen)).toBe(true);
  });
});

test.for(['shamir', 'pkcs11'])(
  'strongroom up starts a cluster with the seal %s after a year',
  { timeout: 300_000 },
  async (seal, { skip }) => {
    skip(seal === 'pkcs11' && !softHsmInstalled);
    const clock = await sharedClock();
    const data = join(temporaryFolder(), 'data');
    const env = { ...process.env, ...clock.environment };
    const run = (line: string) =>
      promisify(execFile)(process.execPath, ['dist/cli/main.js', ...line.split(' ')], { env });
    onTestFinished(async () => void (await run(`down --data ${data}`)));
    const port = await freePortRow(15);
    await run(`up --detach --seal ${seal} --base-port ${port} --data ${data}`);
    await run(`down --data ${data}`);
    await clock.pass(365);
    const { stdout } = await run(`up --detach --data ${data} --format json`);
    const { nodes, caFile, rootTokenFile } = JSON.parse(stdout);
    Object.assign(env, {
      STRONGROOM_CACERT: caFile,
      STRONGROOM_TOKEN: readFileSync(rootTokenFile, 'utf8').trim(),
    });
    expect(nodes).toHaveLength(5);
    for (const { grpcAddress } of nodes) await run(`kv put secret/a n=1 --address ${grpcAddress}`);
  },
);

test('custodians unseal an expired node with its temporary certificate, and no client accepts it by the CA', async () => {
  const clock = await sharedClock();
  const cluster = await TestCluster.start({
    voters: 3,
    environment: clock.environment,
    hasQuickElections: true,
  });
  const root = await cluster.client();
  const people = { name: 'people', kind: 'shamir', shares: 2, threshold: 2 };
  const { shares } = await root.call('seal.addSlot', people);
  await root.call('seal.removeSlot', { name: 'dev' });
  await root.kv.put('kept', { n: 0 });
  await stop(cluster.nodes);
  await clock.pass(365);
  const run = (node: NodeProcess, line: string, ca = cluster.caFile) =>
    strongroom(cluster, line.split(' '), {
      ...clock.environment,
      STRONGROOM_ADDR: node.ready.apiAddress,
      STRONGROOM_CACERT: ca,
    });
  const files = shares.map((share, at) => {
    writeFileSync(join(cluster.folder, `share-${at}`), share, { mode: 0o600 });
    return join(cluster.folder, `share-${at}`);
  });
  for (const node of cluster.nodes) {
    await node.start();
    expect((await run(node, 'status --timeout 2s')).err).toContain('not issued by a trusted CA');
    for (const file of files) {
      const unsealed = await run(node, `operator unseal @${file}`, tlsFile(node, 'temporary.pem'));
      expect(unsealed.err).not.toMatch(/error/i);
    }
  }
  for (const node of cluster.nodes)
    await poll(() => run(node, 'kv get secret/kept')).toMatchObject({ status: 0 });
});
