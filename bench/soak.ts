// Runs three voters at a modest, fixed rate: reads, writes, refusals, logins, new connections, and tenants that come and
// go. The first third of the time is for warming up. The test fails if a request fails, or if a node uses more memory,
// file descriptors or disk space in the last third than in the second.
//
//   npm run bench -- soak --minutes 60
//
// The nodes have little memory and a short log, so that their caches and logs are full after warming up. Audit files are
// not counted, because they are meant to grow.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { LocalCluster, type NodeProcess } from '../chaos/index.ts';
import { riseOf } from './load/rise.ts';
import { SoakRequests } from './load/soak-requests.ts';
import { cpuMicrosecondsOfTree, privateMegabytes } from './measure.ts';
import { renderTable } from './report.ts';

const { values: flags } = parseArgs({ options: { minutes: { type: 'string', default: '60' } } });
const MIB = 1024 * 1024;
const ROUND_MS = 1_000;
const rounds = Math.round((Number(flags.minutes) * 60_000) / ROUND_MS);
if (!(rounds >= 3)) throw new Error('--minutes needs a positive number');

/**
 * The measures that must stay flat, each with its allowed rise. Some rise is normal, because a node remembers the ids of
 * its last 100,000 writes, and an hour has fewer.
 */
const GAUGES = [
  { name: 'memory, MB', riseMax: 6, of: ({ pid }: NodeProcess) => privateMegabytes(pid) },
  {
    name: 'file descriptors',
    riseMax: 3,
    of: ({ pid }: NodeProcess) => readdirSync(`/proc/${pid}/fd`).length,
  },
  { name: 'disk, MB', riseMax: 4, of: diskMegabytes },
];

await using cluster = await LocalCluster.start({
  voters: 3,
  config: { memoryBytesMax: 256 * MIB, raft: { logKeepBytes: MIB } },
});
using requests = new SoakRequests(cluster, await cluster.client());
await requests.prepare();

const series = GAUGES.flatMap((gauge) =>
  cluster.nodes.map((node) => ({ ...gauge, node, values: [] as number[] })),
);
const pids = cluster.nodes.map(({ pid }) => pid);
const start = {
  atMs: performance.now(),
  cpuUs: cpuMicrosecondsOfTree(pids),
  count: requests.count,
};
for (let round = 0; round < rounds; round++) {
  await sleep(Math.max(0, start.atMs + round * ROUND_MS - performance.now()));
  await requests.round(round);
  for (const { of, node, values } of series) values.push(of(node));
  if (round % 60 !== 59) continue;
  const latest = series.map(({ values }) => values.at(-1)?.toFixed(0));
  process.stderr.write(
    `minute ${(round + 1) / 60}: memory, descriptors, disk: ${latest.join(' ')}\n`,
  );
}

const rows = series.map(({ name, node, values, riseMax }) => {
  const { before, after, rise } = riseOf(values);
  const isFlat = rise <= riseMax;
  if (!isFlat) process.exitCode = 1;
  const levels = [before, after].map((both) => both.map((one) => one.toFixed(1)).join(' to '));
  return [name, node.name, ...levels, isFlat ? 'flat' : 'GROWS'];
});
process.stdout.write(renderTable([['', 'node', 'second third', 'last third', ''], ...rows]));
const seconds = (performance.now() - start.atMs) / 1000;
const percent = (cpuMicrosecondsOfTree(pids) - start.cpuUs) / seconds / 1e4;
const rate = (requests.count - start.count) / seconds;
console.log(
  `${rate.toFixed(0)} requests a second; the nodes took ${percent.toFixed(0)} % of a core`,
);

function diskMegabytes({ dataDir, config }: NodeProcess): number {
  const audit = config.audit?.files?.map(({ path }) => path) ?? [];
  const sizes = readdirSync(dataDir, { recursive: true, encoding: 'utf8' })
    .map((name) => join(dataDir, name))
    .filter((file) => !audit.some((path) => file.startsWith(path)))
    .map((file) => statSync(file, { throwIfNoEntry: false })?.size ?? 0);
  return sizes.reduce((sum, bytes) => sum + bytes, 0) / MIB;
}
