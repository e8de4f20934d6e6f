import { join } from 'node:path';
import { expect, test } from 'vitest';
import { insist, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

test('links work at every node, after a change of leader and after each kind of restore', async () => {
  await using cluster = await TestCluster.start({ voters: 3, replicas: ['west'] });
  const run = async (line: string) => {
    const { status, out, err } = await strongroom(cluster, line.split(' '));
    expect({ line, status, err }).toMatchObject({ status: 0 });
    return out;
  };
  const client = await cluster.client();
  const readEverywhere = async (host: string, call: typeof insist = insist) => {
    const { revision } = await call(() => client.kv.put('mark', {}), 'a write');
    for (const { ready } of cluster.nodes) {
      const one = await cluster.client({ addresses: [ready.apiAddress] });
      const read = () => one.kv.get('api', { consistency: { kind: 'at-least', revision } });
      expect((await call(read, 'a read')).data).toEqual({ host });
    }
  };
  await run('kv put secret/db host=db1');
  await run('kv allow-link secret/db secret/api');
  await run('kv link secret/api host=db#host');
  await readEverywhere('db1', (request) => request());
  const snapshot = join(temporaryFolder(), 'state.snapshot');
  await run(`operator snapshot save ${snapshot}`);

  const leader = cluster.node((await client.call('cluster.status', {})).leader);
  await leader.stop('SIGKILL');
  await insist(() => client.kv.put('db', { host: 'db2' }), 'a write');
  await leader.start();
  await readEverywhere('db2');

  await run('kv unlink secret/api host');
  await run(`kv restore secret/api --from ${snapshot} --yes`);
  await readEverywhere('db2');

  await run('kv withdraw-link secret/db secret/api');
  await run(`operator snapshot restore ${snapshot} --no-carry-forward --yes`);
  await readEverywhere('db1');
  await run('kv patch secret/db host=db3');
  await readEverywhere('db3');
});
