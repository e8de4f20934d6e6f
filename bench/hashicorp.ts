// Compares three of our voters with three of HashiCorp Vault, both with TLS and an audit file: requests and fail-over.
// Both clusters and the load generator share one network namespace, without a relay. They get the same requests, in
// alternating rounds. Before that, it measures what short-lived jobs leave behind in a single node of ours. It prints
// the figures of `docs/guides/operations/performance.md`, after a quarter of an hour.
//
//   npm run bench -- hashicorp
//   npm run bench -- hashicorp --rounds 9 --kills 10 --warm 40
//   npm run bench -- hashicorp --only comparison   or `growth`, which is what the jobs leave behind
//   npm run bench -- hashicorp --multiplier 5      Vault's default Raft timeouts, instead of its shortest
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { isInLoopbackNetwork, rerunInLoopbackNetwork } from '../scripts/loopback-only.ts';
import { freePortRow } from '../src/cli/local-cluster/index.ts';
import { hasHashicorpVault, VAULT_VERSIONS } from '../test/harness/servers/hashicorp-vault.ts';
import { untilOnlyReads } from './first-reads.ts';
import { leftByJobs } from './left-by-jobs.ts';
import type { HttpCall } from './load/http1-requests.ts';
import { admitJobs, JOBS_AT_ONCE, runJobs, untilExpired } from './load/short-jobs.ts';
import { cpuMicrosecondsOfTree, median, PeakMemory } from './measure.ts';
import {
  type HttpCluster,
  leaderOf,
  retry,
  send,
  startHashicorp,
  stateOf,
} from './peers/hashicorp.ts';
import { startStrongroom } from './peers/strongroom.ts';
import { renderTable } from './report.ts';
import { runLoad } from './run-load.ts';

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '10' },
    warm: { type: 'string', default: '15' },
    kills: { type: 'string', default: '3' },
    secrets: { type: 'string', default: '2000' },
    jobs: { type: 'string', default: '30000' },
    only: { type: 'string' },
    multiplier: { type: 'string', default: '1' },
  },
});
const { only, ...counts } = flags;
for (const [name, value] of Object.entries(counts))
  if (!/^[1-9]\d*$/.test(value)) throw new Error(`--${name} is a whole number from 1`);
if (only !== undefined && only !== 'comparison' && only !== 'growth')
  throw new Error('--only is "comparison" or "growth"');
if (!hasHashicorpVault) throw new Error('This benchmark needs micromamba and network namespaces');
if (!isInLoopbackNetwork()) process.exit(await rerunInLoopbackNetwork());

const IN_FLIGHT = 32;
const ATTEMPT_EVERY_MS = 50;
const FAILOVER_MS_MAX = 60_000;
const rounds = Number(flags.rounds);
const keys = Number(flags.secrets);
const seconds = Number(flags.seconds);
const jobs = Number(flags.jobs);
const rows = [['', 'Strongroom', `Vault ${VAULT_VERSIONS[0]}`, 'ratio']];

await using fresh = only === 'comparison' ? undefined : await startOwn(1);
const left = fresh && (await leftByJobs(fresh, jobs));
if (only !== 'growth') {
  await compareWithVault();
  process.stdout.write(`${renderTable(rows)}\n`);
}
if (left !== undefined) {
  const { few, all } = left;
  const table = [
    ['', `${jobs} jobs`, `${few.jobs} jobs`, 'ratio'],
    rowOf('MB of the leader, at most', all.peakMb, few.peakMb),
    rowOf('MB of the leader a minute later', all.laterMb, few.laterMb),
    ['KB of a snapshot ten minutes later', format((await left.snapshotBytes()) / 1024)],
  ];
  process.stdout.write(renderTable(table));
}

async function compareWithVault(): Promise<void> {
  await using vault = await startHashicorp(flags.multiplier);
  await using strongroom = await startOwn(3);
  const both = [strongroom, vault];
  for (const cluster of both) await fill(cluster);
  await compareRequests(strongroom, vault);
  await compare(both, 1, async (one) => ({
    'ms of one read at a time': (await load(one, 'http.get', 1, seconds)).p50Ms,
  }));
  const logins = new Map<HttpCluster, string>();
  for (const one of both) logins.set(one, await admitJobs(one, (await leaderOf(one)).url));
  await compare(both, rounds, (one) => rateOfJobs(one, logins.get(one) ?? ''));
  await compare(both, Number(flags.kills), async (one) => ({
    'ms until a write after the leader is killed': await failoverMs(one),
  }));
}

async function compareRequests(strongroom: HttpCluster, vault: HttpCluster): Promise<void> {
  const both = [strongroom, vault];
  const pids = [(await leaderOf(strongroom)).pid, (await leaderOf(vault)).pid];
  using peak = new PeakMemory(pids);
  await compare(both, rounds, (one) => rateOf(one, 'http.put', 'write'));
  await load(vault, 'http.get', IN_FLIGHT, 2);
  await untilOnlyReads((time) => load(strongroom, 'http.get', IN_FLIGHT, time), {
    ...strongroom,
    keys,
    urls: [(await leaderOf(strongroom)).url],
  });
  await compare(both, rounds, (one) => rateOf(one, 'http.get', 'read'));
  const [ownMb = 0, vaultMb = 0] = peak.megabytes;
  const row = rowOf('MB of the leader under that load, at most', ownMb, vaultMb);
  rows.push(row);
  process.stderr.write(`${row[0]}: ${row[1]}; Vault: ${row[2]}\n`);
}

async function startOwn(voters: number): Promise<HttpCluster & AsyncDisposable> {
  const basePort = await freePortRow(30);
  const own = await startStrongroom({ basePort, voters, replicas: 0, tls: true });
  return {
    token: own.token,
    caFile: own.caFile,
    ca: readFileSync(own.caFile, 'utf8'),
    nodes: () => own.nodes.map((node) => ({ url: own.urlOf(node), pid: node.pid })),
    restart: () => own.restart(),
    [Symbol.asyncDispose]: () => own[Symbol.asyncDispose](),
  };
}

/** The figures of one round, by the names of their rows. */
type Figures = Readonly<Record<string, number>>;

/** Measures our cluster and Vault's in turn, and adds a row with the medians for each figure. */
async function compare(
  both: readonly HttpCluster[],
  count: number,
  measure: (cluster: HttpCluster) => Promise<Figures>,
): Promise<void> {
  const sides = both.map((cluster) => ({ cluster, results: [] as Figures[] }));
  for (let round = 0; round < count; round++)
    for (const { cluster, results } of sides) results.push(await measure(cluster));
  for (const name of Object.keys(sides[0]?.results[0] ?? {})) {
    const lists = sides.map(({ results }) => results.map((figures) => figures[name] ?? 0));
    const [first = 0, second = 0] = lists.map(median);
    rows.push(rowOf(name, first, second));
    const each = lists.map((list) => list.map(format).join(', '));
    process.stderr.write(`${name}: ${each.join('; Vault: ')}\n`);
  }
}

function rowOf(name: string, first: number, second: number): string[] {
  return [name, ...[first, second, first / second].map(format)];
}

function format(figure: number): string {
  return figure.toFixed(figure < 10 ? 2 : 0);
}

async function rateOf(cluster: HttpCluster, call: HttpCall, noun: string): Promise<Figures> {
  const { perSecond, serverCpuUs } = await load(cluster, call, IN_FLIGHT, seconds);
  return {
    [`${noun}s a second, ${IN_FLIGHT} in flight`]: perSecond,
    [`ms of processor time for a ${noun}`]: serverCpuUs / 1000,
  };
}

/** A round ends when its tokens are removed, so that this work is counted, and doesn't slow the other cluster down. */
async function rateOfJobs(cluster: HttpCluster, login: string): Promise<Figures> {
  const { url } = await leaderOf(cluster);
  const beforeUs = cpuMicrosecondsOfTree(pidsOf(cluster));
  const done = await runJobs({ url, ca: cluster.ca, login }, { seconds });
  await untilExpired(cluster);
  const usedUs = cpuMicrosecondsOfTree(pidsOf(cluster)) - beforeUs;
  return {
    [`jobs a second, ${JOBS_AT_ONCE} at once`]: done.jobs / done.seconds,
    "ms of processor time for a job, with its token's expiry": usedUs / 1000 / done.jobs,
  };
}

function pidsOf(cluster: HttpCluster): readonly number[] {
  return cluster.nodes().map(({ pid }) => pid);
}

/** Warms a cluster up with writes, until one run has reached every secret. */
async function fill(cluster: HttpCluster): Promise<void> {
  let time = Number(flags.warm);
  while ((await load(cluster, 'http.put', IN_FLIGHT, time)).perSecond * time < keys) time *= 2;
}

async function load(cluster: HttpCluster, call: HttpCall, inFlight: number, time: number) {
  const { url } = await leaderOf(cluster);
  const { caFile, token } = cluster;
  const target = { urls: [url], caFile, headers: { 'x-vault-token': token } };
  const sizes = { inFlight, connections: inFlight, keys, valueBytes: 256 };
  const plan = { ...target, ...sizes, call, seconds: time, warmupSeconds: 1 };
  const sample = await runLoad('http1', plan, pidsOf(cluster));
  if (sample.errors > 0) throw new Error(`${url} failed ${sample.errors} times in ${call}`);
  return sample;
}

/** Writes go to the survivors in turn without waiting for each other, so no client's timeout or back-off is measured. */
async function failoverMs(cluster: HttpCluster): Promise<number> {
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
  await cluster.restart();
  return Math.min(...waits);
}
