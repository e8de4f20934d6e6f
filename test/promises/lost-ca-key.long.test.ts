import { readFile, writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import { connect } from '../../src/client/index.ts';
import { certificatesIn } from '../../src/server/cluster/certificates/trusted.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { buildRelease, programIn } from './build-release.ts';
import { restartAllWith } from './restart-with.ts';

const present = programIn('.');
const place = { mount: 'secret', path: 'team/db' };
const data = new TextEncoder().encode('{"value":"there"}');

test('a cluster whose CA key the first release has lost gets a new CA, and admits nodes again', async () => {
  const program = programIn(await buildRelease('e124c21'));
  await using cluster = await TestCluster.start({ voters: 3, program });
  const client = await cluster.client();
  await client.call('kv.put', { ...place, data });
  // That release deleted the epoch with which the key was sealed, and never sealed the key again.
  for (let rotation = 0; rotation < 2; rotation++) await client.call('seal.rotateKeyring', {});
  await eventually(async () => {
    const log = await readFile(cluster.node(1).logFile, 'utf8');
    const opened = log.split('\n').filter((line) => line.includes('The keyring is open'));
    return opened.filter((line) => line.includes('"epoch":3')).length > 1;
  }, 'the first epoch is dropped');
  await restartAllWith(cluster, present);
  expect((await client.call('seal.status', {})).caKey).toBe('lost');
  const asked = { kind: 'replica', region: 'local', ttlMs: 600_000 };
  const { joinToken: token } = await client.call('cluster.createJoinToken', asked);
  await expect(cluster.join({ token, kind: 'replica', program })).rejects.toThrow('stop all nodes');
  await expect(cluster.join({ token, kind: 'replica', program: present })).rejects.toThrow(
    /rotate ca/,
  );

  const voters = cluster.nodes.slice(0, 3);
  const both = (await client.call('seal.rotateCa', {})).ca?.certificates ?? '';
  expect(certificatesIn(both)).toHaveLength(2);
  // Certificates of that release lack a loopback name, so a node that starts wants a new one.
  await cluster.node(1).stop();
  await cluster.node(1).start();
  const renewal = async () =>
    /until clients and nodes have|Renewed the/.exec(await cluster.node(1).log())?.[0];
  await expect.poll(renewal).toBeDefined();
  expect(await renewal()).toMatch(/until/);
  await cluster.untilSettled();
  // A new host name does not wait.
  await client.call('cluster.allowHosts', { node: 1, hosts: ['vault.example'] });
  await expect.poll(() => cluster.node(1).log()).toContain('Renewed the certificate');
  await using trusting = await connect({
    addresses: cluster.addresses.slice(0, 3),
    ca: both,
    token: cluster.rootToken,
  });
  await trusting.call('seal.rotateCa', { finish: true });
  await using after = await connect({
    addresses: voters.map((node) => node.ready.apiAddress),
    ca: both,
    token: cluster.rootToken,
  });
  await eventually(
    async () => (await after.call('seal.rotations', {})).ca?.stage === 'done',
    'every node has a certificate of the new CA',
  );
  expect((await after.call('seal.status', {})).caKey).toBe('ok');
  await Promise.all(voters.map((node) => node.stop()));
  await Promise.all(voters.map((node) => node.start()));
  await writeFile(cluster.caFile, both);
  const again = await after.call('cluster.createJoinToken', asked);
  await cluster.join({ token: again.joinToken, kind: 'replica', program: present });
  await eventually(async () => {
    const { members } = await after.call('cluster.status', {});
    return members.filter(({ healthy }) => healthy).length === 4;
  }, 'all take part after a restart, and one more');
  expect((await after.kv.get('team/db')).data).toEqual({ value: 'there' });
});
