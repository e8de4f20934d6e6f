import { expect, it } from 'vitest';
import { PeakMemory, privateMegabytes } from '../../../../bench/measure.ts';
import { LocalCluster } from '../../../../chaos/index.ts';

const MIB = 1024 * 1024;
const LIMIT_MB = 256;
const config = { memoryBytesMax: LIMIT_MB * MIB };

async function metric(cluster: LocalCluster, name: string): Promise<number> {
  const text = await (await fetch(`http://${cluster.node(1).ready.metricsAddress}/metrics`)).text();
  const line = text.split('\n').find((one) => one.startsWith(`strongroom_${name} `));
  return Number(line?.split(' ')[1]);
}

it('a node takes its budget from the setting, and reports its memory by part', async () => {
  await using cluster = await LocalCluster.start({ voters: 1, config });
  const client = await cluster.client();
  await client.call('kv.put', { mount: 'secret', path: 'db', data: Buffer.from('{"a":"b"}') });
  expect(await metric(cluster, 'memory_limit_bytes')).toBe(LIMIT_MB * MIB);
  expect(await metric(cluster, 'cache_budget_bytes')).toBe(16 * MIB);
  expect(await metric(cluster, 'cache_bytes{cache="names"}')).toBeGreaterThan(0);
  expect(await metric(cluster, 'memory_bytes{part="old"}')).toBeGreaterThan(MIB);
});

it.runIf(process.platform === 'linux')(
  'a node that serves more than fits into its caches stays below its limit, and gives memory back when it is idle',
  async () => {
    await using cluster = await LocalCluster.start({ voters: 1, config });
    const client = await cluster.client();
    const { pid } = cluster.node(1);
    using peak = new PeakMemory([pid]);
    const dataOf = (path: string) => Buffer.from(JSON.stringify({ a: path.padEnd(40_000, 'x') }));
    const isIntact = async (path: string) => {
      const { data } = await client.call('kv.get', { mount: 'secret', path });
      return data !== undefined && dataOf(path).equals(data);
    };
    const write = async (folder: number) => {
      for (let secret = 0; secret < 200; secret++) {
        const path = `${folder}/${secret}`;
        await client.call('kv.put', { mount: 'secret', path, data: dataOf(path) });
      }
      for (let secret = 0; secret < 200; secret++)
        expect(await isIntact(`${folder}/${secret}`)).toBe(true);
    };
    await Promise.all(Array.from({ length: 16 }, (_, folder) => write(folder)));
    const [peakMb = Number.NaN] = peak.megabytes;
    expect(peakMb).toBeLessThan(LIMIT_MB);

    await expect
      .poll(() => privateMegabytes(pid), { timeout: 90_000, interval: 500 })
      .toBeLessThan(95);
    expect(await isIntact('0/0')).toBe(true);
  },
  240_000,
);
