// Measures what short-lived jobs leave behind in a fresh node: its memory, and the size of a snapshot. It runs a tenth of
// the jobs, and then the rest.
//
//   npm run bench -- left-by-jobs --jobs 30000
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { VaultHttp } from '../src/client/vault-http/index.ts';
import { admitJobs, runJobs } from './load/short-jobs.ts';
import { PeakMemory, privateMegabytes } from './measure.ts';
import { leaderOf } from './peers/hashicorp.ts';
import { startOverHttp } from './peers/strongroom.ts';

const MEMORY_AFTER_MS = 60_000;
const SNAPSHOT_AFTER_MS = 600_000;

const { values: flags } = parseArgs({ options: { jobs: { type: 'string', default: '30000' } } });
const all = Number(flags.jobs);
const few = Math.ceil(all / 10);

await using cluster = await startOverHttp(1);
const { url, pid } = await leaderOf(cluster);
const target = { url, ca: cluster.ca, login: await admitJobs(cluster, url) };
for (const jobs of [few, all - few]) {
  using peak = new PeakMemory([pid]);
  await runJobs(target, jobs);
  await sleep(MEMORY_AFTER_MS);
  const [peakMb, laterMb] = [...peak.megabytes, privateMegabytes(pid)].map(Math.round);
  process.stdout.write(`${jobs} jobs: at most ${peakMb} MB, and ${laterMb} a minute later\n`);
}
await sleep(SNAPSHOT_AFTER_MS - MEMORY_AFTER_MS);
using http = new VaultHttp({ addresses: [url], token: cluster.token, ca: cluster.ca });
const { status, bytes } = await http.send({ method: 'GET', path: 'sys/storage/raft/snapshot' });
if (status !== 200) throw new Error(`${url} refused a snapshot with status ${status}`);
process.stdout.write(`A snapshot ten minutes later has ${Math.round(bytes.length / 1024)} KB\n`);
