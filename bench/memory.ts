// Measures the private memory of three voters with TLS and audit: empty, during writes and reads of 2,000 secrets, and
// after a rest. It fails if the leader misses a goal.
//
//   npm run bench -- memory
//   npm run bench -- memory --seconds 20 --rest 40 --dist ../other/dist
//   npm run bench -- memory --memory 256  with this many MiB as each node's `memoryBytesMax`
//   npm run bench -- memory --floor       a bare Node process with the same I/O in the leader's place
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { freePortRow } from '../src/cli/local-cluster/index.ts';
import { PeakMemory, privateMegabytes } from './measure.ts';
import { startFloor } from './peers/echo.ts';
import { startStrongroom } from './peers/strongroom.ts';
import { renderTable } from './report.ts';
import { runLoad } from './run-load.ts';

const { values: flags } = parseArgs({
  options: {
    /** Time for work that a node only does after its start. */
    settle: { type: 'string', default: '30' },
    seconds: { type: 'string', default: '60' },
    rest: { type: 'string', default: '60' },
    dist: { type: 'string' },
    memory: { type: 'string' },
    floor: { type: 'boolean', default: false },
  },
});
/** For three nodes. */
const PORTS = 30;
const LOAD = { inFlight: 32, connections: 32, keys: 2_000, valueBytes: 256, warmupSeconds: 0 };
const GOALS_MB = { empty: 60, 'under load, at most': 150, 'after the rest': 90 };

await using cluster = await startStrongroom({
  basePort: await freePortRow(PORTS),
  replicas: 0,
  tls: true,
  ...(flags.dist === undefined ? {} : { dist: flags.dist }),
});
if (flags.memory !== undefined) {
  const memoryBytesMax = Number(flags.memory) * 1024 * 1024;
  await cluster.reconfigure((config) => ({ ...config, memoryBytesMax }));
}
const leader = await cluster.leader();
await cluster.client.close();
await using floor = flags.floor
  ? await startFloor(join(leader.dataDir, 'tls', 'node.pem'), join(leader.dataDir, '..'))
  : undefined;
const followers = cluster.pids.filter((pid) => pid !== leader.pid);
const pids = floor === undefined ? [leader.pid, ...followers] : [floor.pid];
const names = floor === undefined ? ['leader', 'follower', 'follower'] : ['bare Node'];
const measure = () => pids.map(privateMegabytes);

await sleep(Number(flags.settle) * 1000);
const empty = measure();
using looking = new PeakMemory(pids);
for (const call of ['http.put', 'http.get'] as const) {
  const { caFile, token } = cluster;
  const target = {
    urls: [floor?.url ?? cluster.urlOf(leader)],
    caFile,
    headers: { 'x-vault-token': token },
  };
  const plan = { ...LOAD, ...target, call, seconds: Number(flags.seconds) / 2 };
  const sample = await runLoad('http1', plan, pids);
  const { perSecond, serverCpuUs, errors } = sample;
  const cost = `${serverCpuUs.toFixed(0)} us of processor time each`;
  console.log(`${call}: ${perSecond.toFixed(0)} a second, ${cost}, ${errors} errors`);
}
const peak = looking.megabytes;
await sleep(Number(flags.rest) * 1000);

const measured = [empty, peak, measure()];
const rows = Object.entries(GOALS_MB).map(([name, goal], at) => {
  const megabytes = measured[at] ?? [];
  if ((megabytes[0] ?? 0) > goal) process.exitCode = 1;
  return [name, ...[...megabytes, goal].map((one) => one.toFixed(0))];
});
process.stdout.write(renderTable([['MB', ...names, 'goal'], ...rows]));
