// Compares three of our voters with three of HashiCorp Vault, both with TLS and an audit file: requests and fail-over.
// Both clusters and the load generator share one network namespace, without a relay. They get the same requests, in
// alternating rounds. It prints the table of `docs/guides/operations/performance.md`.
//
//   npm run bench -- hashicorp
//   npm run bench -- hashicorp --rounds 9 --kills 10 --warm 40
//   npm run bench -- hashicorp --multiplier 5      Vault's default Raft timeouts, instead of its shortest
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { isInLoopbackNetwork, rerunInLoopbackNetwork } from '../scripts/loopback-only.ts';
import { freePortRow } from '../src/cli/local-cluster/index.ts';
import { hasHashicorpVault, VAULT_VERSIONS } from '../test/harness/servers/hashicorp-vault.ts';
import { untilOnlyReads } from './first-reads.ts';
import type { HttpCall } from './load/http1-requests.ts';
import { median, privateMegabytes } from './measure.ts';
import { type HttpCluster, retry, send, startHashicorp } from './peers/hashicorp.ts';
import { startStrongroom } from './peers/strongroom.ts';
import { renderTable, type Sample } from './report.ts';
import { runLoad } from './run-load.ts';

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '2' },
    warm: { type: 'string', default: '15' },
    kills: { type: 'string', default: '3' },
    secrets: { type: 'string', default: '2000' },
    multiplier: { type: 'string', default: '1' },
  },
});
for (const [name, value] of Object.entries(flags))
  if (!/^[1-9]\d*$/.test(value)) throw new Error(`--${name} is a whole number from 1`);
if (!hasHashicorpVault) throw new Error('This benchmark needs micromamba and network namespaces');
if (!isInLoopbackNetwork()) process.exit(await rerunInLoopbackNetwork());

const IN_FLIGHT = 32;
const ATTEMPT_EVERY_MS = 50;
const FAILOVER_MS_MAX = 60_000;
const rounds = Number(flags.rounds);
const keys = Number(flags.secrets);
const rows = [['', 'Strongroom', `Vault ${VAULT_VERSIONS[0]}`, 'ratio']];

await using vault = await startHashicorp(flags.multiplier);
await using own = await startStrongroom({
  basePort: await freePortRow(30),
  replicas: 0,
  tls: true,
});
const strongroom: HttpCluster = {
  token: own.token,
  caFile: own.caFile,
  ca: readFileSync(own.caFile, 'utf8'),
  nodes: () => own.nodes.map((node) => ({ url: own.urlOf(node), pid: node.pid })),
  restart: () => own.restart(),
};

for (const cluster of [vault, strongroom]) await fill(cluster);
await compareLoad(`writes a second, ${IN_FLIGHT} in flight`, 'http.put', IN_FLIGHT, 'perSecond');
await load(vault, 'http.get', IN_FLIGHT, Number(flags.seconds));
await untilOnlyReads((seconds) => load(strongroom, 'http.get', IN_FLIGHT, seconds), {
  ...strongroom,
  keys,
  urls: [(await leaderOf(strongroom)).url],
});
await compareLoad(`reads a second, ${IN_FLIGHT} in flight`, 'http.get', IN_FLIGHT, 'perSecond');
await compare('MB of the leader', 1, async (one) => privateMegabytes((await leaderOf(one)).pid));
await compareLoad('ms of one read at a time', 'http.get', 1, 'p50Ms');
await compare('ms until a write after the leader is killed', Number(flags.kills), failoverMs);
process.stdout.write(renderTable(rows));

async function compare(
  name: string,
  count: number,
  measure: (cluster: HttpCluster) => Promise<number>,
): Promise<void> {
  const figures = new Map<HttpCluster, number[]>([strongroom, vault].map((one) => [one, []]));
  for (let round = 0; round < count; round++)
    for (const [cluster, list] of figures) list.push(await measure(cluster));
  const format = (figure: number) => figure.toFixed(figure < 10 ? 2 : 0);
  const [first = 0, second = 0] = [...figures.values()].map(median);
  rows.push([name, ...[first, second, first / second].map(format)]);
  const each = [...figures.values()].map((list) => list.map(format).join(', '));
  process.stderr.write(`${name}: ${each.join('; Vault: ')}\n`);
}

function compareLoad(name: string, call: HttpCall, inFlight: number, figure: keyof Sample) {
  const seconds = Number(flags.seconds);
  return compare(name, rounds, async (one) => (await load(one, call, inFlight, seconds))[figure]);
}

/** Warms a cluster up with writes, until one run has reached every secret. */
async function fill(cluster: HttpCluster): Promise<void> {
  let seconds = Number(flags.warm);
  while ((await load(cluster, 'http.put', IN_FLIGHT, seconds)).perSecond * seconds < keys)
    seconds *= 2;
}

async function load(cluster: HttpCluster, call: HttpCall, inFlight: number, seconds: number) {
  const { url, pid } = await leaderOf(cluster);
  const { caFile, token } = cluster;
  const target = { urls: [url], caFile, headers: { 'x-vault-token': token } };
  const sizes = { inFlight, connections: inFlight, keys, valueBytes: 256 };
  const plan = { ...target, ...sizes, call, seconds, warmupSeconds: 1 };
  const sample = await runLoad('http1', plan, [pid]);
  if (sample.errors > 0) throw new Error(`${url} failed ${sample.errors} times in ${call}`);
  return sample;
}

function stateOf(cluster: HttpCluster, url: string) {
  return send<{ is_self?: boolean; raft_applied_index: number }>(cluster, url, 'sys/leader');
}

function leaderOf(cluster: HttpCluster) {
  return retry(async () => {
    for (const node of cluster.nodes()) if ((await stateOf(cluster, node.url)).is_self) return node;
    throw new Error('The cluster has no leader');
  });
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
