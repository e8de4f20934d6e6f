// Compares three of our voters with three running nodes of OpenBao, both with TLS and an audit log: memory, requests,
// the time of a command, and tenants. It prints the table of `docs/contributing/benchmarks.md`, and takes a quarter of an hour.
// The floor is a bare Node process with the same I/O, but without peers, encryption or policies.
//
//   OPENBAO_TOKEN=... npm run bench -- openbao --url https://127.0.0.1:8200 --ca ca.pem --pid PID --program bao
//
// Name the active node, and the id of its process on this machine. It must be fresh, with a KV 2 engine at secret/, and
// is filled with secrets and namespaces.
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { freePortRow } from '../src/cli/local-cluster/index.ts';
import { VaultHttp } from '../src/client/vault-http/index.ts';
import { commandTimes } from './command-time.ts';
import { untilOnlyReads } from './first-reads.ts';
import type { HttpCall } from './load/http1-requests.ts';
import { median, PeakMemory, privateMegabytes } from './measure.ts';
import { startFloor } from './peers/echo.ts';
import { startStrongroom } from './peers/strongroom.ts';
import { renderTable, type Sample } from './report.ts';
import { runLoad } from './run-load.ts';

const { values: flags } = parseArgs({
  options: {
    url: { type: 'string' },
    ca: { type: 'string' },
    pid: { type: 'string' },
    program: { type: 'string', default: 'bao' },
    dist: { type: 'string', default: 'dist' },
    rounds: { type: 'string', default: '5' },
    /** The length of the load for the memory, and of the rest after it. */
    seconds: { type: 'string', default: '60' },
    tenants: { type: 'string', default: '2000' },
  },
});
const SECRETS = 2_000;
const IN_FLIGHT = 32;
const ROUND_SECONDS = 4;
const COMMAND_RUNS = 21;
/** For three nodes. */
const PORTS = 30;
const SECRET = 'secret/bench/0/k0';

/** A leader, or an active node. */
interface Side {
  readonly url: string;
  readonly caFile: string;
  readonly token: string;
  readonly pid: number;
}

const token = process.env['OPENBAO_TOKEN'];
if (token === undefined || !flags.url || !flags.ca || !flags.pid)
  throw new Error('Set OPENBAO_TOKEN, --url, --ca and --pid');
const theirs: Side = { url: flags.url, caFile: flags.ca, token, pid: Number(flags.pid) };
const dist = resolve(flags.dist);
const seconds = Number(flags.seconds);
const rows = [['', 'Strongroom', 'OpenBao', 'ratio', 'floor']];

await using cluster = await startStrongroom({
  basePort: await freePortRow(PORTS),
  replicas: 0,
  tls: true,
  dist,
});
let ours = await ourLeader();
const { dataDir } = await cluster.leader();
await using bare = await startFloor(join(dataDir, 'tls', 'node.pem'), join(dataDir, '..'));
const floor: Side = { ...ours, url: bare.url, pid: bare.pid };
await sleep(seconds * 500);
await compare('MB of an empty leader', async ({ pid }) => privateMegabytes(pid));
await compare('MB under load, at most', peakUnderLoad);
await sleep(seconds * 1000);
await compare('MB after a rest', async ({ pid }) => privateMegabytes(pid));
await untilOnlyReads((time) => load(ours, 'http.get', IN_FLIGHT, time), {
  ...ours,
  urls: [ours.url],
});
await compareInRounds(`reads a second, ${IN_FLIGHT} in flight`, 'http.get', IN_FLIGHT, 'perSecond');
await compareInRounds('ms of one read at a time', 'http.get', 1, 'p50Ms');
await compareCommands();
await cluster.reconfigure((config) => ({ ...config, raft: { ...config.raft, leaseReads: true } }));
ours = await ourLeader();
await load(ours, 'http.get', IN_FLIGHT, 5 * ROUND_SECONDS);
await compareInRounds('the same with leaseReads', 'http.get', 1, 'p50Ms');
// The nodes have not written since their restart, and V8 takes half a minute to optimise that code.
for (const side of [theirs, ours]) await load(side, 'http.put', IN_FLIGHT, 10 * ROUND_SECONDS);
await compareInRounds(
  `writes a second, ${IN_FLIGHT} in flight`,
  'http.put',
  IN_FLIGHT,
  'perSecond',
);
for (const side of [theirs, ours]) await addTenants(side);
await sleep(seconds * 1000);
addRow(
  `MB with ${flags.tenants} tenants, after a rest`,
  [ours, theirs].map(({ pid }) => privateMegabytes(pid)),
);
process.stdout.write(renderTable(rows));

async function ourLeader(): Promise<Side> {
  const leader = await cluster.leader();
  const { caFile, token } = cluster;
  return { url: cluster.urlOf(leader), caFile, token, pid: leader.pid };
}

function addRow(name: string, [own = 0, other = 0, ...ofFloor]: readonly number[]): void {
  const shown = (figure: number) => figure.toFixed(figure < 10 ? 2 : 0);
  rows.push([name, ...[own, other, own / other, ...ofFloor].map(shown)]);
  process.stderr.write(`${rows.at(-1)?.join('  ')}\n`);
}

async function compare(name: string, measure: (side: Side) => Promise<number>): Promise<void> {
  // Ours comes last, so that its rest is no longer than stated.
  const [ofFloor, other] = [await measure(floor), await measure(theirs)];
  addRow(name, [await measure(ours), other, ofFloor]);
}

async function compareInRounds(
  name: string,
  call: HttpCall,
  inFlight: number,
  figure: keyof Sample,
): Promise<void> {
  const figures = new Map<Side, number[]>([ours, theirs, floor].map((side) => [side, []]));
  for (let round = 0; round < Number(flags.rounds); round++)
    for (const [side, own] of figures)
      own.push((await load(side, call, inFlight, ROUND_SECONDS))[figure]);
  addRow(name, [...figures.values()].map(median));
}

async function load(side: Side, call: HttpCall, inFlight: number, time: number): Promise<Sample> {
  const target = {
    urls: [side.url],
    caFile: side.caFile,
    headers: { 'x-vault-token': side.token },
  };
  const counts = { inFlight, connections: inFlight, keys: SECRETS, valueBytes: 256 };
  const plan = { ...target, ...counts, call, seconds: time, warmupSeconds: 1 };
  const sample = await runLoad('http1', plan, [side.pid]);
  if (sample.errors > 0) throw new Error(`${side.url} failed ${sample.errors} times in ${call}`);
  return sample;
}

async function peakUnderLoad(side: Side): Promise<number> {
  using peak = new PeakMemory([side.pid]);
  for (const call of ['http.put', 'http.get'] as const)
    await load(side, call, IN_FLIGHT, seconds / 2);
  return peak.megabytes[0] ?? 0;
}

async function compareCommands(): Promise<void> {
  const envOf = (prefix: string, { url, caFile, token }: Side) => ({
    PATH: process.env['PATH'] ?? '',
    HOME: process.env['HOME'] ?? '',
    [`${prefix}_ADDR`]: url,
    [`${prefix}_CACERT`]: caFile,
    [`${prefix}_TOKEN`]: token,
  });
  const main = join(dist, 'cli/main.js');
  const bareCommand = join(import.meta.dirname, 'peers/floor-command.cjs');
  const times = await commandTimes(
    [
      { words: [process.execPath, main, 'kv', 'get', SECRET], env: envOf('STRONGROOM', ours) },
      { words: [flags.program, 'kv', 'get', SECRET], env: envOf('BAO', theirs) },
      {
        words: [process.execPath, bareCommand, SECRET.replace('/', '/data/')],
        env: envOf('STRONGROOM', ours),
      },
    ],
    COMMAND_RUNS,
  );
  addRow('ms of "kv get"', times);
}

/** Each has a KV mount, an auth method, a policy and a secret. */
async function addTenants({ url, caFile, token }: Side): Promise<void> {
  using http = new VaultHttp({ addresses: [url], token, ca: readFileSync(caFile, 'utf8') });
  const post = async (path: string, body: object) => {
    const { status } = await http.send({ method: 'POST', path, body });
    if (status >= 300) throw new Error(`${url} answered ${path} with ${status}`);
  };
  for (let at = 0; at < Number(flags.tenants); at++) {
    const policy = 'path "kv/*" { capabilities = ["read"] }';
    await post(`sys/namespaces/t${at}`, {});
    await post(`t${at}/sys/mounts/kv`, { type: 'kv' });
    await post(`t${at}/sys/auth/approle`, { type: 'approle' });
    await post(`t${at}/sys/policies/acl/reader`, { policy });
    await post(`t${at}/kv/db`, { password: 'x' });
  }
}
