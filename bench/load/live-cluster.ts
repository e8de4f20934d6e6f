import { readFileSync } from 'node:fs';
import { LocalCluster, type NodeProcess } from '../../chaos/index.ts';
import type { StrongroomClient } from '../../src/client/index.ts';
import { cpuMicroseconds, median, threadMicroseconds } from '../measure.ts';
import { fillStopped } from './fill-stopped.ts';
import { type Filling, fillIn } from './lease-records.ts';

/** Number of leaders to kill. */
const KILLS = { empty: 2, full: 5 } as const;
const WRITE_MS = 60_000;
/** Below this share of a processor, a node has finished its work after a start. */
const QUIET = 0.1;
const LOOK_MS = 1_000;
const QUIET_AFTER_MS = 60_000;
/** A node that is killed during writes has the most work when it starts again. */
const LOAD = { inFlight: 256, ms: 10_000 } as const;

const data = new TextEncoder().encode('{"password":"x"}');
const say = (text: string) => process.stderr.write(`${text}\n`);

/**
 * Measures three voters as processes: how they start, fail over and use memory with this many secrets, or
 * tokens and leases.
 */
export async function measureCluster(filling: Filling, count: number, endsAtMs = 0): Promise<void> {
  await using cluster = await LocalCluster.start({ voters: 3 });
  const client = await cluster.client();
  await client.call('kv.put', { mount: 'secret', path: 'there', data });
  const empty = await measured(cluster, client, KILLS.empty);
  const { clusterId } = await client.call('cluster.status', {});
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  const beganAt = performance.now();
  await fillStopped(cluster, String(clusterId), (node) =>
    fillIn(node, filling, count, () => endsAtMs),
  );
  say(`Filled in ${((performance.now() - beganAt) / 1000).toFixed(0)} s`);
  await Promise.all(cluster.nodes.map((node) => node.start()));
  await cluster.untilSettled();
  const full = await measured(cluster, client, KILLS.full);
  const what = filling === 'both' ? 'tokens and leases' : filling;
  console.log(shown(`no ${what}`, empty));
  console.log(shown(`${count} ${what}`, full));
  const each = ((full.megabytes - empty.megabytes) * 1024 * 1024) / count;
  console.log(`  ${each.toFixed(0)} bytes of memory for each`);
}

interface Measured {
  readonly startsMs: readonly number[];
  /** Processor time of its main thread until then, which other processes hardly affect. */
  readonly startsCpuMs: readonly number[];
  readonly writtenMs: readonly number[];
  readonly megabytes: number;
}

async function measured(
  cluster: LocalCluster,
  client: StrongroomClient,
  kills: number,
): Promise<Measured> {
  const [startsMs, startsCpuMs, writtenMs]: [number[], number[], number[]] = [[], [], []];
  for (let round = 0; round < kills; round++) {
    await load(client);
    const leader = await leaderOf(cluster, client);
    const killedAt = performance.now();
    await leader.stop('SIGKILL');
    await client.call(
      'kv.put',
      { mount: 'secret', path: `${round}`, data },
      { timeoutMs: WRITE_MS },
    );
    writtenMs.push(performance.now() - killedAt);
    startsMs.push(await startOf(leader, cluster));
    startsCpuMs.push(threadMicroseconds(leader.pid) / 1000);
    await cluster.untilSettled();
  }
  await untilQuiet(cluster.nodes);
  return {
    startsMs,
    startsCpuMs,
    writtenMs,
    megabytes: Math.max(...cluster.nodes.map(ownMegabytes)),
  };
}

async function load(client: StrongroomClient): Promise<void> {
  const untilMs = performance.now() + LOAD.ms;
  let path = 0;
  const writeOn = async () => {
    while (performance.now() < untilMs)
      await client.call('kv.put', { mount: 'secret', path: `load/${path++}`, data });
  };
  await Promise.all(Array.from({ length: LOAD.inFlight }, writeOn));
}

/**
 * From its launch until its first answer. It uses a new client, because an existing one would wait before it
 * retries.
 */
export async function startOf(node: NodeProcess, cluster: LocalCluster): Promise<number> {
  const startedAt = performance.now();
  const { apiAddress } = await node.start();
  await using client = await cluster.client({ addresses: [apiAddress] });
  const options = { address: apiAddress, consistency: { kind: 'eventual' } } as const;
  await client.call('kv.get', { mount: 'secret', path: 'there' }, options);
  return performance.now() - startedAt;
}

async function leaderOf(cluster: LocalCluster, client: StrongroomClient): Promise<NodeProcess> {
  const { members } = await client.call('cluster.status', {});
  const leader = (members as readonly { node: number; role: string }[]).find(
    ({ role }) => role === 'leader',
  );
  return cluster.node(leader?.node ?? 0);
}

/** After its start, a node reads all its data in the background. */
export async function untilQuiet(nodes: readonly NodeProcess[]): Promise<void> {
  const untilMs = performance.now() + QUIET_AFTER_MS;
  for (let busy = true; busy && performance.now() < untilMs; ) {
    const before = nodes.map(({ pid }) => cpuMicroseconds(pid));
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
    busy = nodes.some(
      ({ pid }, at) => cpuMicroseconds(pid) - (before[at] ?? 0) > QUIET * LOOK_MS * 1000,
    );
  }
}

/** Without mapped files, whose memory the system can reclaim. */
export function ownMegabytes({ pid }: NodeProcess): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  return Number(/^RssAnon:\s+(\d+)/m.exec(status)?.[1]) / 1024;
}

function shown(what: string, { startsMs, startsCpuMs, writtenMs, megabytes }: Measured): string {
  const [starts, written] = [startsMs, writtenMs].map(
    (all) => `${median(all).toFixed(0)} ms (median), ${Math.max(...all).toFixed(0)} at most`,
  );
  return `With ${what}: a killed node answers again after ${starts}, with ${median(startsCpuMs).toFixed(0)} ms of its main thread; the first write after the leader was killed after ${written}; ${megabytes.toFixed(0)} MB`;
}
