import { expect, it } from 'vitest';
import { LocalCluster } from '../../../chaos/index.ts';

const MIB = 1024 * 1024;

it('a node takes its budget from the setting, and reports its memory by part', async () => {
  await using cluster = await LocalCluster.start({
    voters: 1,
    config: { memoryBytesMax: 256 * MIB },
  });
  const client = await cluster.client();
  await client.call('kv.put', { mount: 'secret', path: 'db', data: Buffer.from('{"a":"b"}') });
  const text = await (await fetch(`http://${cluster.node(1).ready.metricsAddress}/metrics`)).text();
  const value = (name: string) =>
    Number(
      text
        .split('\n')
        .find((line) => line.startsWith(`strongroom_${name} `))
        ?.split(' ')[1],
    );
  expect(value('memory_limit_bytes')).toBe(256 * MIB);
  expect(value('cache_budget_bytes')).toBe(16 * MIB);
  expect(value('cache_bytes{cache="names"}')).toBeGreaterThan(0);
  expect(value('memory_bytes{part="old"}')).toBeGreaterThan(MIB);
});
