import { join } from 'node:path';
import { expect, test } from 'vitest';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';

const TENANTS = 20;

test("a node that starts counts all tenants' secrets, but visits only those that have changed or were restored", async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const client = await cluster.client();
  const node = cluster.node(1);
  const sum = async (series: string) => {
    const text = await (await fetch(`http://${node.ready.metricsAddress}/metrics`)).text();
    const lines = text.split('\n').filter((line) => line.startsWith(series));
    return lines.reduce((all, line) => all + Number(line.split(' ').at(-1)), 0);
  };
  /** The inventory runs after a start, and then only once a minute. */
  const afterRestart = async (signal: 'SIGTERM' | 'SIGKILL') => {
    await node.stop(signal);
    await node.start();
    await eventually(async () => (await sum('strongroom_secrets{')) > 0, 'secrets are counted');
    const visits = await sum('strongroom_namespace_visits_total{job="inventory"');
    return { secrets: await sum('strongroom_secrets{'), visits };
  };
  for (let at = 0; at < TENANTS; at++) {
    const namespace = `tenant-${at}`;
    await client.call('namespace.create', { path: namespace });
    await client.call('namespace.mount', { path: 'secret', type: 'kv' }, { namespace });
    await client.kv.put('db', { of: namespace }, { namespace });
  }
  expect((await afterRestart('SIGTERM')).secrets).toBe(TENANTS);
  expect(await afterRestart('SIGKILL')).toEqual({ secrets: TENANTS, visits: 0 });

  await client.kv.put('second', { a: 'b' }, { namespace: 'tenant-3' });
  const snapshot = join(cluster.folder, 'tenants.snapshot');
  const saved = await strongroom(cluster, ['operator', 'snapshot', 'save', snapshot]);
  expect(saved).toMatchObject({ status: 0 });
  await client.call('namespace.delete', { path: 'tenant-4' });
  expect(await afterRestart('SIGKILL')).toEqual({ secrets: TENANTS, visits: 1 });

  const restored = await strongroom(cluster, [
    'operator',
    'snapshot',
    'restore',
    snapshot,
    '--no-carry-forward',
    '--yes',
  ]);
  expect(restored).toMatchObject({ status: 0 });
  expect((await afterRestart('SIGTERM')).secrets).toBe(TENANTS + 1);
});
