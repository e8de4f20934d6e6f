import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { freePortRow, type LocalDocument } from '../../src/cli/local-cluster/index.ts';
import { connect, type StrongroomClient } from '../../src/client/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';

const cli = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
const PORTS = 12;

let data = '';
let runs: ChildProcess[] = [];
beforeEach(() => {
  data = join(mkdtempSync(join(tmpdir(), 'strongroom-up-')), 'data');
});
afterEach(async () => {
  for (const child of runs) child.kill('SIGKILL');
  runs = [];
  if (existsSync(join(data, 'cluster.json'))) await ended(run(['down', '--data', data]));
  rmSync(join(data, '..'), { recursive: true, force: true });
});

interface Run {
  readonly child: ChildProcess;
  readonly text: { out: string; err: string };
}

function run(args: readonly string[]): Run {
  const child = spawn(process.execPath, [cli, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  const text = { out: '', err: '' };
  child.stdout.on('data', (chunk) => {
    text.out += String(chunk);
  });
  child.stderr.on('data', (chunk) => {
    text.err += String(chunk);
  });
  runs.push(child);
  return { child, text };
}

async function ended(one: Run): Promise<{ status: number | null; out: string; err: string }> {
  if (one.child.exitCode === null && one.child.signalCode === null) await once(one.child, 'close');
  return { status: one.child.exitCode, ...one.text };
}

/** Three ports for each node. */
const basePort = async () => String(await freePortRow(PORTS));

const nodeProcesses = () =>
  readdirSync('/proc').filter((pid) => {
    try {
      return /^\d+$/.test(pid) && readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(data);
    } catch {
      return false;
    }
  });

/** A voter that was restarted and is still sealed must not become the leader, so writes continue. */
async function leadershipStaysWithWhoIsOpen(
  { nodes }: LocalDocument,
  client: StrongroomClient,
): Promise<void> {
  const membersNow = async () => (await client.call('cluster.status', {})).members;
  const follower = (await membersNow()).find((one) => one.role === 'follower');
  const node = nodes.find((one) => one.id === follower?.node);
  if (node === undefined) throw new Error('There is no follower');
  process.kill(node.pid, 'SIGKILL');
  run(['server', '-c', join(data, node.name, 'node.json')]);
  const isSealedFollower = async () => {
    const self = (await membersNow()).find((one) => one.node === node.id);
    return self?.role === 'follower' && self.sealState === 'sealed';
  };
  await expect.poll(isSealedFollower).toBe(true);
  const handOver = client.call('cluster.stepDown', { node: node.id });
  await expect(handOver).rejects.toMatchObject({ code: 'cluster.change-refused' });
  const written = new TextEncoder().encode('{"value":1}');
  await client.call('kv.put', { mount: 'secret', path: 'a', data: written });
  const leader = async () => (await membersNow()).find((one) => one.role === 'leader');
  await expect.poll(leader).toMatchObject({ sealState: 'unsealed' });
}

describe('strongroom up', () => {
  test('unseals joining nodes with its stored shares, at the first start too', async () => {
    const args = ['--seal', 'shamir', '--replica', 'west=1', '--insecure-plaintext'];
    const port = await basePort();
    const first = run([
      'up',
      '--detach',
      ...args,
      '--base-port',
      port,
      '--data',
      data,
      '--format',
      'yaml',
    ]);
    const { status, out, err } = await ended(first);
    expect({ status, err }).toMatchObject({ status: 0 });
    const document = parse(out) as LocalDocument;
    expect(document.nodes.map((node) => node.name)).toEqual([
      'voter-1',
      'voter-2',
      'voter-3',
      'west-1',
    ]);
    await using client = await connect({
      addresses: document.nodes.map((node) => node.grpcAddress),
      insecurePlaintext: true,
      token: readFileSync(document.rootTokenFile, 'utf8').trim(),
    });
    const { members } = await client.call('cluster.status', {});
    expect(members.map((one) => one.sealState)).toEqual(Array(4).fill('unsealed'));

    await leadershipStaysWithWhoIsOpen(document, client);

    // With an existing cluster, an invalid flag changes nothing.
    const refused = await ended(run(['up', '--detach', '--seal', 'dev', '--data', data]));
    expect(refused).toMatchObject({ status: 1, err: expect.stringContaining('--seal') });
  });

  test('stops what it started at the first Ctrl-C, and continues from there the next time', async () => {
    const port = await basePort();
    const args = ['--seal', 'dev', '--voters', '2', '--no-replica', '--base-port', port];
    const first = run(['up', '--detach', ...args, '--data', data]);
    // The founder is running, and the second voter is joining.
    await expect.poll(() => first.text.err).toContain('Joining voter-2');
    first.child.kill('SIGINT');
    expect(await ended(first)).toMatchObject({ status: 130 });
    expect(nodeProcesses()).toEqual([]);

    const second = await ended(run(['up', '--detach', '--data', data, '--format', 'json']));
    expect(second).toMatchObject({ status: 0 });
    expect((JSON.parse(second.out) as LocalDocument).nodes.map((one) => one.role).sort()).toEqual([
      'follower',
      'leader',
    ]);
  });

  test('ends by itself when its nodes are stopped from another terminal', async () => {
    const args = ['--seal', 'dev', '--voters', '1', '--no-replica', '--base-port'];
    const shown = run(['up', ...args, await basePort(), '--data', data]);
    await expect.poll(() => shown.text.out).toContain('voter-1=leader');
    expect(await ended(run(['down', '--data', data]))).toMatchObject({ status: 0 });
    expect(await ended(shown)).toMatchObject({
      status: 0,
      err: expect.stringContaining('All nodes were stopped from outside'),
    });
  });

  test('restarts a node that exited after it was found running', async () => {
    const args = ['--seal', 'dev', '--no-replica', '--base-port', await basePort()];
    const first = await ended(run(['up', '--detach', ...args, '--data', data, '--format', 'json']));
    expect(first).toMatchObject({ status: 0 });
    const [founder] = (JSON.parse(first.out) as LocalDocument).nodes;
    // Simulates a killed process whose disk doesn't answer: it exists for another moment.
    process.kill(founder?.pid ?? 0, 'SIGSTOP');
    const second = run(['up', '--detach', '--data', data, '--format', 'json']);
    await expect.poll(() => second.text.err).toContain('Waiting: voter-1');
    const twice = await ended(run(['up', '--detach', '--data', data]));
    expect(twice).toMatchObject({ status: 1, err: expect.stringContaining('is starting it') });
    process.kill(founder?.pid ?? 0, 'SIGKILL');
    const { status, err } = await ended(second);
    expect({ status, err }).toEqual({
      status: 0,
      err: expect.stringContaining('voter-1 has exited: restarting it'),
    });
  });

  test('starts a cluster whose root token was revoked or removed', async () => {
    const args = ['--seal', 'dev', '--no-replica', '--base-port', await basePort()];
    const first = await ended(run(['up', '--detach', ...args, '--data', data, '--format', 'json']));
    expect(first).toMatchObject({ status: 0 });
    const { nodes, caFile, rootTokenFile } = JSON.parse(first.out) as LocalDocument;
    const token = readFileSync(rootTokenFile, 'utf8').trim();
    const addresses = nodes.map((node) => node.grpcAddress);
    const client = await connect({ addresses, ca: readFileSync(caFile, 'utf8'), token });
    await client.call('token.revoke', { token });
    await client.close();
    await ended(run(['down', '--data', data]));
    const second = await ended(run(['up', '--detach', '--data', data, '--format', 'json']));
    expect(second).toMatchObject({ status: 0, err: expect.stringContaining('generate-root') });
    const roles = (JSON.parse(second.out) as LocalDocument).nodes.map((one) => one.role);
    expect(roles.sort()).toEqual(['follower', 'follower', 'leader']);
    // More nodes can only join with a token, and the refusal must not break the next start.
    const grown = await ended(run(['up', '--detach', '--voters', '4', '--data', data]));
    expect(grown).toMatchObject({ status: 1, err: expect.stringContaining(rootTokenFile) });
    rmSync(rootTokenFile);
    const shown = run(['up', '--data', data]);
    await expect.poll(() => shown.text.out).toMatch(/voter-\d=leader\/unsealed/);
  });

  test('names the flag for other ports when one is taken, and leaves nothing behind', async () => {
    const port = Number(await basePort());
    const args = ['up', '--detach', '--seal', 'dev', '--voters', '1', '--no-replica'];
    const other = createServer().listen(port + 1, '127.0.0.1');
    await once(other, 'listening');
    try {
      const refused = await ended(run([...args, '--base-port', String(port), '--data', data]));
      expect(refused).toMatchObject({ status: 1, err: expect.stringContaining('--base-port') });
      expect(refused.err).toContain(`port ${port + 1} is in use`);
      expect(existsSync(data)).toBe(false);
      const next = ['--base-port', String(port + 3), '--data', data];
      expect(await ended(run([...args, ...next]))).toMatchObject({ status: 0 });
    } finally {
      other.close();
    }
  });

  test('starts over when a first start was killed before its root token was stored', async () => {
    const port = await basePort();
    const args = ['--seal', 'dev', '--voters', '1', '--no-replica', '--base-port', port];
    expect((await ended(run(['up', '--detach', ...args, '--data', data]))).status).toBe(0);
    await ended(run(['down', '--data', data]));
    // Simulates an interrupted start.
    rmSync(join(data, 'root-token'));
    writeFileSync(join(data, 'founding'), '');
    const anew = await ended(run(['up', '--detach', '--data', data]));
    expect(anew).toMatchObject({ status: 0, err: expect.stringContaining('starting over') });
    expect(existsSync(join(data, 'root-token'))).toBe(true);
  });

  test.runIf(softHsmInstalled)(
    'unseals a founder that was killed as soon as the cluster existed',
    async () => {
      const args = ['--seal', 'pkcs11', '--no-replica', '--base-port', await basePort()];
      const first = await ended(
        run(['up', '--detach', ...args, '--data', data, '--format', 'json']),
      );
      expect(first).toMatchObject({ status: 0 });
      const [founder] = (JSON.parse(first.out) as LocalDocument).nodes;
      process.kill(founder?.pid ?? 0, 'SIGKILL');
      // A node that waits for a claim or a missing share is sealed for a minute, and then `up` fails.
      const { status, err } = await ended(run(['up', '--detach', '--data', data]));
      expect({ status, err }).toMatchObject({ status: 0 });
    },
  );

  test('opens a snapshot with the shares alone, on a machine that never saw its seal', async () => {
    const folder = join(data, '..');
    await using cluster = await TestCluster.start({ voters: 1 });
    const client = await cluster.client();
    const people = { name: 'people', kind: 'shamir', shares: 3, threshold: 2 };
    const { shares } = await client.call('seal.addSlot', people);
    await client.kv.put('kept', { a: 1 });
    const chunks: Uint8Array[] = [];
    for await (const chunk of client.saveSnapshot()) chunks.push(chunk);
    writeFileSync(join(folder, 'snapshot'), Buffer.concat(chunks));
    const from = shares.slice(1).map((share, at) => {
      writeFileSync(join(folder, `share-${at}`), share);
      return `@${join(folder, `share-${at}`)}`;
    });
    const args = ['up', '--voters', '1', '--no-replicas', '--seal', 'dev', '--detach'];
    const place = ['--data', data, '--base-port', await basePort()];
    const restore = ['--restore', join(folder, 'snapshot'), '--shares-from', ...from];
    const opened = await ended(run([...args, ...place, ...restore, '--format', 'json']));
    expect(opened).toMatchObject({ status: 0 });
    const { nodes, caFile, rootTokenFile } = JSON.parse(opened.out) as LocalDocument;
    const there = await connect({
      addresses: nodes.map((node) => node.grpcAddress),
      ca: readFileSync(caFile, 'utf8'),
      token: readFileSync(rootTokenFile, 'utf8').trim(),
    });
    expect((await there.kv.get('kept')).data).toEqual({ a: 1 });
    expect(await there.call('cluster.replacedStates', {})).toMatchObject({
      isRehearsal: false,
      isOnHold: true,
    });
    await there.close();
    expect(await ended(run([...args, ...place, ...restore]))).toMatchObject({ status: 1 });
    // With too few shares, nothing can be unsealed, and the next attempt finds the folder unchanged.
    const elsewhere = join(folder, 'elsewhere');
    const few = ['--restore', join(folder, 'snapshot'), '--shares-from', from[0] ?? ''];
    const at = ['--data', elsewhere, '--base-port', await basePort()];
    expect(await ended(run([...args, ...at, ...few]))).toMatchObject({ status: 2 });
    expect(existsSync(elsewhere)).toBe(false);
  });
});
