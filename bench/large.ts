// Measures one voter with very many secrets beside one with a thousand, in turn: the latency of reads and writes of
// any secret, the start after it was killed under load, and its memory. Their states are generated, not written by
// requests. Ten million secrets need 10 GB of disk.
//
//   npm run bench -- large
//   npm run bench -- large --secrets 1000000
import { randomInt } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { LocalCluster } from '../chaos/index.ts';
import { fillStopped } from './load/fill-stopped.ts';
import { fillIn } from './load/lease-records.ts';
import { ownMegabytes, startOf, untilQuiet } from './load/live-cluster.ts';
import { median, quantiles } from './measure.ts';

const { values: flags } = parseArgs({
  options: {
    secrets: { type: 'string', default: '10000000' },
    rounds: { type: 'string', default: '5' },
  },
});
const FEW = 1000;
const REQUESTS_A_ROUND = 2000;
const LOAD = { inFlight: 64, puts: 10_000 } as const;
const data = new TextEncoder().encode('{"password":"x"}');

interface Voter {
  readonly cluster: LocalCluster;
  readonly secrets: number;
  readonly samples: Readonly<Record<'get' | 'put' | 'start' | 'megabytes', number[]>>;
}

await using large = await LocalCluster.start({ voters: 1 });
const many = await filled(large, Number(flags.secrets));
await using small = await LocalCluster.start({ voters: 1 });
const few = await filled(small, FEW);
for (let round = 0; round < Number(flags.rounds); round++)
  for (const voter of [few, many]) await measureRound(voter);
for (const { secrets, samples } of [few, many]) {
  const [get, put] = [samples.get, samples.put].map((all) => {
    const { p50, p99 } = quantiles(all);
    return `${p50.toFixed(2)} ms (p99 ${p99.toFixed(2)})`;
  });
  const start = `${median(samples.start).toFixed(0)} ms`;
  const memory = `${median(samples.megabytes).toFixed(0)} MB`;
  console.log(`${secrets} secrets: get ${get}, put ${put}, start ${start}, memory ${memory}`);
}

async function filled(cluster: LocalCluster, secrets: number): Promise<Voter> {
  const client = await cluster.client();
  await client.call('kv.put', { mount: 'secret', path: 'there', data });
  const { clusterId } = await client.call('cluster.status', {});
  await cluster.node(1).stop();
  await fillStopped(cluster, clusterId, (node) => fillIn(node, 'secrets', secrets, () => 0));
  process.stderr.write(`Filled with ${secrets} secrets\n`);
  await cluster.node(1).start();
  await cluster.untilSettled();
  return { cluster, secrets, samples: { get: [], put: [], start: [], megabytes: [] } };
}

async function measureRound({ cluster, secrets, samples }: Voter): Promise<void> {
  const node = cluster.node(1);
  await using client = await cluster.client();
  const anySecret = () => ({ mount: 'secret', path: `app/${randomInt(secrets)}` });
  const get = () => client.call('kv.get', anySecret());
  const put = () => client.call('kv.put', { ...anySecret(), data });
  const load = async () => {
    let left = LOAD.puts;
    const lane = async () => {
      while (left-- > 0) await put().then(get);
    };
    await Promise.all(Array.from({ length: LOAD.inFlight }, lane));
  };
  await untilQuiet([node]);
  // The compiler is as warm afterwards as in a node that has run for a while.
  await load();
  await intoPageCache(join(node.dataDir, 'state'));
  samples.get.push(...(await latenciesMs(get)));
  samples.put.push(...(await latenciesMs(put)));
  samples.megabytes.push(ownMegabytes(node));
  await node.stop('SIGKILL');
  samples.start.push(await startOf(node, cluster));
  await untilQuiet([node]);
  const last = Object.entries(samples).map(([name, all]) => `${name} ${all.at(-1)?.toFixed(1)}`);
  process.stderr.write(`${secrets} secrets: ${last.join(', ')}\n`);
}

/** Reads all files of a folder, so that the figures don't depend on the disk, or on what the system has evicted. */
async function intoPageCache(folder: string): Promise<void> {
  // Folders can't be read, and the node may delete a file meanwhile.
  for (const name of await readdir(folder, { recursive: true }))
    await readFile(join(folder, name)).catch(() => undefined);
}

async function latenciesMs(request: () => Promise<unknown>): Promise<number[]> {
  const all: number[] = [];
  while (all.length < REQUESTS_A_ROUND) {
    const startedAt = performance.now();
    await request();
    all.push(performance.now() - startedAt);
  }
  return all;
}
