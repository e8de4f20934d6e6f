import { join } from 'node:path';
import { expect, test } from 'vitest';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';

const shop = { namespace: 'shop' };
const value = { text: 'x'.repeat(95_000) };

test("a tenant's limit and usage outlast a restart and a restore, and its metric names it", async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const client = await cluster.client();
  const node = cluster.node(1);
  const run = async (...words: string[]) => {
    const result = await strongroom(cluster, words);
    expect(result).toMatchObject({ status: 0 });
    return result.out;
  };
  const codeOfPut = () =>
    client.kv.put('second', value, shop).then(
      () => 'ok',
      (error) => error.code,
    );
  await client.call('namespace.create', { path: 'shop' });
  await client.call('namespace.mount', { path: 'secret', type: 'kv' }, shop);
  await client.kv.put('first', value, shop);
  const snapshot = join(cluster.folder, 'unlimited.snapshot');
  await run('operator', 'snapshot', 'save', snapshot);

  await run('write', 'sys/tenants/profiles/small', 'max_bytes=100KiB', 'max_mounts=5');
  await run('write', 'sys/tenants/assignments/shop', 'profile=small');
  expect(await codeOfPut()).toBe('namespace.over-limit');
  expect(await run('namespace', 'usage')).toMatch(/shop +small +9\d(\.\d)? KiB of 100 KiB +1 of 5/);
  const metrics = await (await fetch(`http://${node.ready.metricsAddress}/metrics`)).text();
  expect(metrics).toMatch(
    /^strongroom_tenant_usage_ratio\{tenant="shop",limit="max_bytes"\} 0\.9/m,
  );
  expect(metrics).toContain('strongroom_tenant_refusals_total{limit="max_bytes"} 1');

  const bytesOf = async () => {
    const { tenants, isCounting } = await client.call('tenant.usage', {});
    return isCounting ? undefined : tenants[0]?.bytes;
  };
  const bytes = await bytesOf();
  await node.stop('SIGKILL');
  await node.start();
  await eventually(async () => (await bytesOf()) !== undefined, 'the records are counted');
  expect((await bytesOf()) ?? 0).toBeCloseTo(bytes ?? 0, -3.5);
  expect(await codeOfPut()).toBe('namespace.over-limit');

  await run('operator', 'snapshot', 'restore', snapshot, '--yes');
  expect(await codeOfPut()).toBe('namespace.over-limit');
  expect((await bytesOf()) ?? 0).toBeCloseTo(bytes ?? 0, -3.5);
});
