// Compares a cluster with many tenants and one with ten. Each tenant is a namespace with a KV mount, an auth method, a
// policy and a secret. It measures the memory and processor time of an idle leader, a start, a fail-over and a new tenant.
//
//   npm run bench -- many-tenants                                    2,000 tenants
//   npm run bench -- many-tenants --tenants 100000 --data FOLDER     keeps the clusters there, and fills them only once
//   npm run bench -- many-tenants --voters 1 --rounds 0              only memory and idle time, on one node
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { freePortRow, rootTokenFile } from '../src/cli/local-cluster/index.ts';
import { connect, type StrongroomClient } from '../src/client/index.ts';
import { hasCode } from '../src/lib/index.ts';
import { cpuMicrosecondsOfTree, median } from './measure.ts';
import type { BenchNode } from './peers/strongroom.ts';
import { renderTable } from './report.ts';

const { values: flags } = parseArgs({
  options: {
    tenants: { type: 'string', default: '2000' },
    voters: { type: 'string', default: '3' },
    data: { type: 'string' },
    /** Folder with the `cli/main.js` of another build. */
    dist: { type: 'string', default: join(import.meta.dirname, '../dist') },
    /** Seconds for the work that follows a start, and seconds in which idle time is measured. */
    settle: { type: 'string', default: '60' },
    idle: { type: 'string', default: '120' },
    /** The number of starts and of fail-overs. */
    rounds: { type: 'string', default: '5' },
  },
});
const FEW = 10;
const PORTS = 30;
const IN_FLIGHT = 64;
const NEW_TENANTS = 30;
const WAIT_MS = 120_000;
const POLICY = 'path "kv/data/*" { capabilities = ["read"] }';
const data = new TextEncoder().encode('{"password":"correct horse battery staple"}');
const say = (text: string) => process.stderr.write(`${text}\n`);

/** A local cluster that can be stopped and started again with its data. */
class Cluster {
  nodes: readonly BenchNode[] = [];
  readonly folder: string;
  readonly tenants: number;
  #client: StrongroomClient | undefined;

  constructor(parent: string, tenants: number) {
    this.folder = resolve(parent, String(tenants));
    this.tenants = tenants;
  }

  get client(): StrongroomClient {
    if (this.#client === undefined) throw new Error('The cluster is not running');
    return this.#client;
  }

  /** Starts the nodes that don't run. Without a number of voters, these are the ones that it had. */
  async up(voters?: string): Promise<void> {
    const first = existsSync(this.folder)
      ? []
      : ['--base-port', `${await freePortRow(PORTS)}`, '--seal', 'dev', '--insecure-plaintext'];
    const size = voters === undefined ? [] : ['--voters', voters];
    const shown = await this.#run(
      'up',
      '--detach',
      '--format=json',
      '--no-replicas',
      ...first,
      ...size,
    );
    this.nodes = (JSON.parse(shown) as { nodes: BenchNode[] }).nodes;
    await this.#client?.close();
    this.#client = await connect({
      addresses: this.nodes.map((node) => `http://${node.grpcAddress}`),
      token: readFileSync(rootTokenFile(this.folder), 'utf8').trim(),
      timeoutMs: WAIT_MS,
    });
  }

  async down(): Promise<void> {
    await this.#client?.close();
    this.#client = undefined;
    if (existsSync(this.folder)) await this.#run('down');
  }

  async leader(): Promise<number> {
    const { members } = await this.client.call('cluster.status', {});
    const id = members.find(({ role }) => role === 'leader')?.node;
    const pid = this.nodes.find((node) => node.id === id)?.pid;
    if (pid === undefined) throw new Error('The leader is not one of the local nodes');
    return pid;
  }

  async #run(...args: string[]): Promise<string> {
    const all = [join(flags.dist, 'cli/main.js'), ...args, '--data', this.folder];
    return (await promisify(execFile)(process.execPath, all)).stdout;
  }
}

const parent = flags.data ?? mkdtempSync(join(tmpdir(), 'strongroom-bench-'));
const clusters = [FEW, Number(flags.tenants)].map((tenants) => new Cluster(parent, tenants));
const figures = new Map<string, number[][]>();
try {
  for (const cluster of clusters) {
    await fill(cluster);
    await awaitInventory(cluster);
  }
  for (const cluster of clusters) await addVoters(cluster);
  // The clusters take turns, so that other work on the machine affects both.
  for (let round = 0; round < NEW_TENANTS; round++)
    for (const cluster of clusters) await measureNewTenant(cluster);
  for (let round = 0; round < Number(flags.rounds); round++)
    for (const cluster of clusters) await measureRestarts(cluster);
  // This comes last, so that it would show work that a start or a fail-over has left behind.
  await measureIdle();
} finally {
  for (const cluster of clusters) await cluster.down();
  if (flags.data === undefined) rmSync(parent, { recursive: true, force: true });
}
const rows = [...figures].map(([name, samples]) => {
  const [few = 0, many = 0] = samples.map(median);
  return [name, few.toFixed(1), many.toFixed(1), (many / few).toFixed(2)];
});
process.stdout.write(renderTable([['tenants', `${FEW}`, flags.tenants, 'ratio'], ...rows]));

function note(cluster: Cluster, name: string, value: number): void {
  const samples = figures.get(name) ?? clusters.map((): number[] => []);
  samples[clusters.indexOf(cluster)]?.push(value);
  figures.set(name, samples);
}

async function timed(cluster: Cluster, name: string, work: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now();
  await work();
  note(cluster, `${name}, ms`, performance.now() - startMs);
}

/** Fills a single voter, which is quicker. The others join afterwards. An interrupted run continues where it was. */
async function fill(cluster: Cluster): Promise<void> {
  const progress = `${cluster.folder}.filled`;
  let done = existsSync(progress) ? Number(readFileSync(progress, 'utf8')) : 0;
  if (done >= cluster.tenants) return;
  await cluster.up('1');
  while (done < cluster.tenants) {
    const end = Math.min(done + 1_000, cluster.tenants);
    const add = async () => {
      while (done < end) await addTenant(cluster.client, `tenant-${done++}`);
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, add));
    writeFileSync(progress, String(done));
    const mb = privateMb(await cluster.leader()).toFixed(0);
    const seconds = (cpuMicrosecondsOfTree([await cluster.leader()]) / 1e6).toFixed(1);
    say(`${done} of ${cluster.tenants} tenants, ${mb} MB, ${seconds} s of processor time`);
  }
  note(cluster, 'private memory after filling, MB', privateMb(await cluster.leader()));
}

/** Waits until the background jobs have seen each new tenant once, which isn't idle time. */
async function awaitInventory(cluster: Cluster): Promise<void> {
  const done = `${cluster.folder}.counted`;
  if (existsSync(done)) return;
  // After a start, the first inventory begins at once, and not after the long pause that follows a large one.
  await cluster.down();
  await cluster.up();
  const startMs = performance.now();
  for (let counted = 0; counted < cluster.tenants; ) {
    await sleep(1_000);
    const { text } = await cluster.client.call('cluster.metrics', {});
    const gauges = [...text.matchAll(/^strongroom_secrets\{.*\} (\d+)$/gm)];
    counted = gauges.reduce((sum, [, count]) => sum + Number(count), 0);
  }
  const seconds = ((performance.now() - startMs) / 1000).toFixed(0);
  const mb = privateMb(await cluster.leader()).toFixed(0);
  say(`${cluster.tenants} tenants counted after ${seconds} s, ${mb} MB`);
  writeFileSync(done, '');
}

/** `up` waits only a minute for new voters, but they continue to receive a large state after it has failed. */
async function addVoters(cluster: Cluster, attemptsLeft = 15): Promise<void> {
  try {
    await cluster.up(flags.voters);
  } catch (error) {
    if (attemptsLeft === 1) throw error;
    await addVoters(cluster, attemptsLeft - 1);
  }
}

async function addTenant(client: StrongroomClient, namespace: string): Promise<void> {
  const unlessThere = (error: unknown) => {
    if (!hasCode(error, 'namespace.exists', 'mount.in-use')) throw error;
  };
  const inside = { namespace };
  await client.call('namespace.create', { path: namespace }).catch(unlessThere);
  await client.call('namespace.mount', { path: 'kv', type: 'kv' }, inside).catch(unlessThere);
  const auth = { path: 'userpass', type: 'userpass' };
  await client.call('namespace.enableAuth', auth, inside).catch(unlessThere);
  await client.call('policy.put', { name: 'reader', policy: POLICY }, inside);
  await client.call('kv.put', { mount: 'kv', path: 'db', data }, inside);
}

async function measureIdle(): Promise<void> {
  await sleep(Number(flags.settle) * 1000);
  const leaders = await Promise.all(clusters.map((cluster) => cluster.leader()));
  const before = leaders.map((pid) => cpuMicrosecondsOfTree([pid]));
  await sleep(Number(flags.idle) * 1000);
  clusters.forEach((cluster, at) => {
    const pid = leaders[at] ?? 0;
    const usedUs = cpuMicrosecondsOfTree([pid]) - (before[at] ?? 0);
    note(cluster, 'idle leader, ms of processor a second', usedUs / 1000 / Number(flags.idle));
    note(cluster, 'private memory of the idle leader, MB', privateMb(pid));
  });
}

async function measureNewTenant(cluster: Cluster): Promise<void> {
  await timed(cluster, 'a new tenant', () => addTenant(cluster.client, 'new'));
  await timed(cluster, 'deleting it', () =>
    cluster.client.call('namespace.delete', { path: 'new' }),
  );
}

/** A fail-over and a start both end when a tenant's secret has been written. */
async function measureRestarts(cluster: Cluster): Promise<void> {
  const namespace = `tenant-${Math.floor(Math.random() * cluster.tenants)}`;
  const write = () =>
    cluster.client.call('kv.put', { mount: 'kv', path: 'db', data }, { namespace });
  if (cluster.nodes.length >= 3) {
    process.kill(await cluster.leader(), 'SIGKILL');
    await timed(cluster, 'a fail-over', write);
  }
  await cluster.down();
  await timed(cluster, 'a start of all nodes', () => cluster.up().then(write));
  const usedUs = cpuMicrosecondsOfTree(cluster.nodes.map(({ pid }) => pid));
  note(cluster, 'a start, ms of processor a node', usedUs / 1000 / cluster.nodes.length);
}

function privateMb(pid: number): number {
  return Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
}
