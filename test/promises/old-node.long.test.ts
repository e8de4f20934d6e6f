import { join } from 'node:path';
import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { buildRelease, programIn } from './build-release.ts';
import { restartWith } from './restart-with.ts';

test('a connection that 0.2.0 stored with an unsupported protection can be changed only by removing that', async () => {
  const program = programIn(await buildRelease('0b370333e'));
  await using cluster = await TestCluster.start({ voters: 1, program });
  const client = await cluster.client();
  await client.call('namespace.mount', { path: 'db', type: 'database' });
  const put = (name: string, fields: object) =>
    client.call('database.putConnection', {
      mount: 'db',
      name,
      pluginName: `${name}-database-plugin`,
      verifyConnection: false,
      ...fields,
    });
  const urls = Object.entries({
    postgresql: 'postgresql://127.0.0.1:1/app?gssencmode=require',
    mysql: 'tcp(127.0.0.1:1)/app?serverPubKey=pinned',
  });
  for (const [name, connectionUrl] of urls) await put(name, { connectionUrl });
  await restartWith(cluster, cluster.node(1), programIn('.'));
  for (const [name, connectionUrl] of urls) {
    await expect(put(name, { password: 'new' })).rejects.toThrow('not supported');
    await put(name, { connectionUrl: connectionUrl.replace(/\?.*/, '') });
  }
});

test('commands refuse a node before the previous release, name the way, and change nothing', async () => {
  const program = programIn(await buildRelease('0b370333e'));
  await using cluster = await TestCluster.start({ voters: 1, program });
  for (const line of [
    'kv put secret/a n=1',
    'write secret/data/a data=1',
    'kv get secret/a',
    'status',
    'operator rotate root',
    `operator snapshot save ${join(cluster.folder, 'all.snapshot')}`,
  ])
    expect({ line, ...(await strongroom(cluster, line.split(' '))) }).toMatchObject({
      line,
      status: 2,
      err: expect.stringMatching(/runs\s+Strongroom\s+0\.2\.0.*stop\s+all\s+nodes/s),
    });
  const client = await cluster.client();
  await expect(client.kv.get('a')).rejects.toMatchObject({ code: 'kv.not-found' });
});
