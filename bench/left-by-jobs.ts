// What short-lived jobs leave behind in a fresh cluster: the leader's memory, and the size of a snapshot.
import { setTimeout as sleep } from 'node:timers/promises';
import { VaultHttp } from '../src/client/vault-http/index.ts';
import { admitJobs, runJobs, untilExpired } from './load/short-jobs.ts';
import { PeakMemory, privateMegabytes } from './measure.ts';
import { type HttpCluster, leaderOf } from './peers/hashicorp.ts';

const MEMORY_AFTER_MS = 60_000;
const SNAPSHOT_AFTER_MS = 600_000;

/**
 * Runs a tenth of the jobs, and then the rest. It resolves when the cluster is idle, so that something else can be
 * measured until the snapshot is due.
 */
export async function leftByJobs(cluster: HttpCluster, jobs: number) {
  const { url, pid } = await leaderOf(cluster);
  const target = { url, ca: cluster.ca, login: await admitJobs(cluster, url) };
  const measure = async (count: number) => {
    using peak = new PeakMemory([pid]);
    await runJobs(target, { jobs: count });
    const endedMs = performance.now();
    await sleep(MEMORY_AFTER_MS);
    const [peakMb = 0] = peak.megabytes;
    const laterMb = privateMegabytes(pid);
    process.stderr.write(`${count} jobs: ${peakMb.toFixed(0)} MB, later ${laterMb.toFixed(0)}\n`);
    return { jobs: count, endedMs, peakMb, laterMb };
  };
  const few = await measure(Math.ceil(jobs / 10));
  const all = await measure(jobs - few.jobs);
  await untilExpired(cluster);
  const snapshotBytes = async () => {
    await sleep(Math.max(0, all.endedMs + SNAPSHOT_AFTER_MS - performance.now()));
    using http = new VaultHttp({ addresses: [url], token: cluster.token, ca: cluster.ca });
    const { status, bytes } = await http.send({ method: 'GET', path: 'sys/storage/raft/snapshot' });
    if (status !== 200) throw new Error(`${url} refused a snapshot with status ${status}`);
    return bytes.length;
  };
  return { few, all, snapshotBytes };
}
