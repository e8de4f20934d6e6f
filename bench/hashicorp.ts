// Compares three of our voters with three of HashiCorp Vault, both with TLS and an audit file. The requests come from
// Vault's Go library, in alternating rounds. Both clusters and the load share one network namespace, without a relay. It
// prints the figures of `docs/guides/operations/performance.md`, after a quarter of an hour.
//
//   npm run bench -- hashicorp
//   npm run bench -- hashicorp --only 'login|rush' --rounds 9   the rows whose names match
//   npm run bench -- hashicorp --other ../before/dist           also another build of ours
//   npm run bench -- hashicorp --multiplier 5                   Vault's default Raft timeouts, instead of its shortest
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { isInLoopbackNetwork, rerunInLoopbackNetwork } from '../scripts/loopback-only.ts';
import { hasHashicorpVault, VAULT_VERSIONS } from '../test/harness/servers/hashicorp-vault.ts';
import { ServerFolder, serverIdentity } from '../test/harness/servers/own-server.ts';
import { buildGoLoad, type GoPlan, type GoRequest, runGoLoad } from './load/go-load.ts';
import {
  type Call,
  jwtLogin,
  KV_READ,
  KV_WRITE,
  prepareKinds,
  REQUEST_KINDS,
} from './load/request-kinds.ts';
import { median, PeakMemory, privateMegabytesOfTree } from './measure.ts';
import { startFloor } from './peers/echo.ts';
import {
  type HttpCluster,
  leaderOf,
  retry,
  send,
  startHashicorp,
  stateOf,
} from './peers/hashicorp.ts';
import { startOverHttp } from './peers/strongroom.ts';
import { renderTable } from './report.ts';

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '3' },
    warm: { type: 'string', default: '3' },
    multiplier: { type: 'string', default: '1' },
    only: { type: 'string', default: '' },
    other: { type: 'string' },
  },
});
for (const name of ['rounds', 'seconds', 'warm', 'multiplier'] as const)
  if (!/^[1-9]\d*$/.test(flags[name])) throw new Error(`--${name} is a whole number from 1`);
if (!hasHashicorpVault) throw new Error('This benchmark needs micromamba and network namespaces');
if (!isInLoopbackNetwork()) {
  await buildGoLoad();
  process.exit(await rerunInLoopbackNetwork());
}

const WORKERS = 16;
const CONNECTING: GoRequest = { client: 'new', path: 'auth/token/lookup-self' };
const RUSH_PROGRAMS = 2_000;
const YOUNG_SECONDS = 8;
const ATTEMPT_EVERY_MS = 50;
const FAILOVER_MS_MAX = 60_000;

interface Side {
  readonly cluster: HttpCluster;
  /** The token of the load, which has a policy, as those of programs do. */
  readonly token: string;
  readonly call: Call;
}
type Load = Awaited<ReturnType<typeof runGoLoad>>;

const isChosen = (name: string) => new RegExp(flags.only, 'i').test(name);
const names = ['Strongroom', ...(flags.other === undefined ? [] : ['other build'])];
const rows = [
  [
    '',
    ...names,
    `Vault ${VAULT_VERSIONS[0]}`,
    ...names.map(() => 'ratio'),
    'p50 ms',
    'p99 ms',
    'cpu us',
    'failed',
  ],
];
const transports = new Set<string>();

await using vault = await startHashicorp(flags.multiplier);
await using strongroom = await startOverHttp(3);
await using other = flags.other === undefined ? undefined : await startOverHttp(3, flags.other);
const peer = await sideOf(vault);
const sides = [await sideOf(strongroom), ...(other ? [await sideOf(other)] : []), peer];

await compareKinds();
await compareRates('KV 2 read over our gRPC API', (side) => overGrpc(side, KV_READ));
await compareRates('KV 2 write over our gRPC API', (side) => overGrpc(side, KV_WRITE));
await compareRates('new connections', async () => CONNECTING);
if (isChosen('bare Node')) await compareFloor();
if (isChosen('fail-over and morning rush')) await compareRush();
if (isChosen('young nodes')) await compareYoung();
if (rows.length === 1) throw new Error('No row matches --only');
process.stdout.write(`${renderTable(rows)}\nNegotiated: ${[...transports].join(', ')}\n`);
if (transports.size > 1) throw new Error('The servers have negotiated different transports');

async function sideOf(cluster: HttpCluster): Promise<Side> {
  const write = async <Body>(path: string, body?: object) =>
    send<Body | undefined>(cluster, (await leaderOf(cluster)).url, path, body);
  const call: Call = async (path, body) =>
    (await write<{ data: Record<string, string> }>(path, body))?.data ?? {};
  await prepareKinds(call);
  const created = await write<{ auth: { client_token: string } }>('auth/token/create', {
    policies: ['load'],
  });
  return { cluster, call, token: created?.auth.client_token ?? '' };
}

async function compareKinds(): Promise<void> {
  const leaders = await Promise.all(sides.map(({ cluster }) => leaderOf(cluster)));
  using peak = new PeakMemory(
    leaders.map(({ pid }) => pid),
    privateMegabytesOfTree,
  );
  const ratios: (readonly number[])[] = [];
  for (const [name, kind] of Object.entries(REQUEST_KINDS)) {
    const ratio = await compareRates(name, (side) => kind(side.call));
    if (ratio !== undefined) ratios.push(ratio);
    if (name === 'KV 2 write' && ratio !== undefined)
      addRow('MB of the leader in those, at most', peak.megabytes);
  }
  if (ratios.length === 0) return;
  const means = names.map(
    (_, side) =>
      ratios.reduce((product, row) => product * (row[side] ?? 0), 1) ** (1 / ratios.length),
  );
  rows.push([
    `geometric mean of ${ratios.length} kinds`,
    ...sides.map(() => ''),
    ...means.map(format),
  ]);
  addRow('MB of the leader in all kinds, at most', peak.megabytes);
}

/** Vault gets the same request over HTTP. */
async function overGrpc(side: Side, request: GoRequest): Promise<GoRequest> {
  return side === peer ? request : { ...request, client: 'grpc' };
}

/** @returns the ratios, unless the row is left out. */
async function compareRates(
  name: string,
  prepare: (side: Side) => Promise<GoRequest & { readonly stored?: object }>,
): Promise<readonly number[] | undefined> {
  if (!isChosen(name)) return undefined;
  const loads: (() => Promise<Load>)[] = [];
  for (const side of sides) {
    const request = await prepare(side);
    await store(side, request);
    await load(side, { ...request, seconds: Number(flags.warm) });
    loads.push(() => load(side, { ...request, seconds: Number(flags.seconds) }));
  }
  return addRates(name, await inRounds(loads));
}

/** Shows what Node's TLS and HTTP/2 leave to gain. */
async function compareFloor(): Promise<void> {
  using folder = new ServerFolder('bench-floor');
  const { ca, certificate, privateKey } = await serverIdentity();
  const caFile = folder.file('ca.pem');
  writeFileSync(caFile, ca);
  writeFileSync(folder.file('node.pem'), `${privateKey}${certificate}`);
  await using bare = await startFloor(folder.file('node.pem'), folder.file(''), 'h2');
  const target = { urls: [bare.url], caFile, token: peer.token, workers: WORKERS };
  await store(peer, KV_READ);
  using peak = new PeakMemory(
    [...names.map(() => bare.pid), (await leaderOf(vault)).pid],
    privateMegabytesOfTree,
  );
  const requests = {
    'KV 2 read': KV_READ,
    'sys/seal-status': { path: 'sys/seal-status' },
    'new connections': CONNECTING,
  };
  for (const [name, request] of Object.entries(requests)) {
    await runGoLoad({ ...target, ...request, seconds: Number(flags.warm) }, []);
    const plan = { ...request, seconds: Number(flags.seconds) };
    const loads = sides.map(
      (side) => () =>
        side === peer ? load(peer, plan) : runGoLoad({ ...target, ...plan }, [bare.pid]),
    );
    addRates(`bare Node instead of ours: ${name}`, await inRounds(loads));
    if (request === KV_READ) addRow('bare Node instead of ours: MB in those', peak.megabytes);
  }
}

/** The programs start together, as soon as a write succeeds again, and are spread over the two survivors. */
async function compareRush(): Promise<void> {
  const rushes = [];
  for (const side of sides) {
    await store(side, KV_READ);
    const { body } = await jwtLogin(side.call);
    rushes.push(async () => {
      const { waitMs, survivors } = await failOver(side.cluster);
      const counts = { workers: RUSH_PROGRAMS, count: RUSH_PROGRAMS };
      const plan = { ...KV_READ, ...counts, ...side.cluster, token: '', body };
      const urls = survivors.map(({ url }) => url);
      const pids = survivors.map(({ pid }) => pid);
      const rush = await runGoLoad({ ...plan, client: 'rush', urls }, pids);
      await side.cluster.restart();
      return { ...rush, waitMs };
    });
  }
  const results = await inRounds(rushes);
  const waits = results.map((rounds) => median(rounds.map(({ waitMs }) => waitMs)));
  addRow('ms until a write after the leader is killed', waits);
  addRates(`morning rush of ${RUSH_PROGRAMS} programs`, results);
}

async function compareYoung(): Promise<void> {
  for (const side of sides) await store(side, KV_READ);
  const restarts = sides.map((side) => async () => {
    await side.cluster.restartAll();
    await retry(() => side.call('secret/data/0'));
    return await load(side, { ...KV_READ, seconds: YOUNG_SECONDS });
  });
  addRates(`KV 2 read in a node's first ${YOUNG_SECONDS} seconds`, await inRounds(restarts));
}

async function store(side: Side, request: GoRequest & { readonly stored?: object }) {
  const { path, keys = 1, stored } = request;
  if (stored !== undefined) await load(side, { path, keys, body: stored, count: keys });
}

async function load(side: Side, plan: GoRequest & Pick<GoPlan, 'seconds' | 'count'>) {
  const { cluster, token } = side;
  const { url } = await leaderOf(cluster);
  const pids = cluster.nodes().map(({ pid }) => pid);
  return runGoLoad({ ...plan, urls: [url], caFile: cluster.caFile, token, workers: WORKERS }, pids);
}

/** Measures the clusters in turn. @returns the rounds of each. */
async function inRounds<Result>(measures: readonly (() => Promise<Result>)[]): Promise<Result[][]> {
  const results = measures.map((): Result[] => []);
  for (let round = 0; round < Number(flags.rounds); round++)
    for (const [side, measure] of measures.entries()) results[side]?.push(await measure());
  return results;
}

/** Only successful requests count as done. @returns the ratios. */
function addRates(name: string, results: readonly (readonly Load[])[]): readonly number[] {
  const medians = (of: (one: Load) => number) => results.map((rounds) => median(rounds.map(of)));
  for (const [side, rounds] of results.entries())
    for (const { transport, firstError } of rounds) {
      transports.add(transport);
      if (firstError !== '') process.stderr.write(`${names[side] ?? 'Vault'}: ${firstError}\n`);
    }
  const details = [
    medians(({ p50Ms }) => p50Ms),
    medians(({ p99Ms }) => p99Ms),
    medians(({ serverCpuUs }) => serverCpuUs),
  ].map((pair) => pair.map(format).join(' | '));
  const failed = results.map((rounds) => rounds.reduce((sum, { errors }) => sum + errors, 0));
  const rates = medians(({ operations, seconds }) => operations / seconds);
  return addRow(name, rates, [...details, failed.join(' | ')]);
}

function addRow(
  name: string,
  figures: readonly number[],
  details: readonly string[] = [],
): readonly number[] {
  const ratios = figures.slice(0, -1).map((figure) => figure / (figures.at(-1) ?? 0));
  const row = [name, ...[...figures, ...ratios].map(format), ...details];
  rows.push(row);
  process.stderr.write(`${row.join('   ')}\n`);
  return ratios;
}

function format(figure: number): string {
  return figure.toFixed(figure < 10 ? 2 : 0);
}

/** Writes go to the survivors in turn without waiting for each other, so no client's timeout or back-off is measured. */
async function failOver(cluster: HttpCluster) {
  const leader = await leaderOf(cluster);
  const survivors = cluster.nodes().filter(({ url }) => url !== leader.url);
  const { raft_applied_index: index } = await stateOf(cluster, leader.url);
  for (const { url } of survivors)
    await retry(async () => {
      const state = await stateOf(cluster, url);
      if (!(state.raft_applied_index >= index)) throw new Error(`${url} has not caught up`);
    });
  const killedMs = performance.now();
  process.kill(leader.pid, 'SIGKILL');
  const waits: number[] = [];
  for (let attempt = 0; waits.length === 0; attempt++) {
    if (performance.now() - killedMs > FAILOVER_MS_MAX) throw new Error('No node has taken over');
    const url = survivors[attempt % survivors.length]?.url ?? '';
    send(cluster, url, `secret/data/failover/${attempt}`, { data: { a: 'b' } })
      .then(() => waits.push(performance.now() - killedMs))
      .catch(() => {});
    await sleep(ATTEMPT_EVERY_MS);
  }
  return { waitMs: Math.min(...waits), survivors };
}
