import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { connect, type StrongroomClient } from '../../src/client/index.ts';
import { certificatesIn, issuerAmong } from '../../src/server/cluster/certificates/trusted.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';

const place = { mount: 'secret', path: 'team/db' };

describe('the CA of a cluster', () => {
  let cluster: TestCluster;
  /** The CA that operators distribute to clients. */
  let ca: string;
  let client: StrongroomClient;

  beforeAll(async () => {
    cluster = await TestCluster.start({ voters: 3, replicas: ['west'] });
    ca = await readFile(cluster.caFile, 'utf8');
    client = await cluster.client();
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  const clientWith = (pem: string) =>
    connect({ addresses: cluster.addresses, ca: pem, token: cluster.rootToken });
  const put = async (pem: string) => {
    await using fresh = await clientWith(pem);
    const data = new TextEncoder().encode('{"value":"there"}');
    return await fresh.call('kv.put', { ...place, data });
  };
  const caOf = async (with_: StrongroomClient) => {
    const { ca } = await with_.call('seal.rotations', {});
    if (ca === undefined) throw new Error('It says nothing of the CA');
    return ca;
  };
  const untilDone = async (pem: string) => {
    await using fresh = await clientWith(pem);
    await eventually(
      async () => (await caOf(fresh)).stage === 'done',
      'the former CA is forgotten',
    );
    return await caOf(fresh);
  };

  test('is replaced under its clients, although the leader fails over and a node is down meanwhile', async () => {
    const former = ca;
    await cluster.node(3).stop();
    const begun = (await client.call('seal.rotateCa', {})).ca;
    const both = begun?.certificates ?? '';
    expect(certificatesIn(both)).toHaveLength(2);
    expect(both).toContain(former.trim());
    await put(former);
    await put(both);

    const { leader } = await client.call('cluster.status', {});
    await cluster.node(3).start();
    await cluster.node(leader).stop('SIGKILL');
    // A repeated request doesn't start another rotation.
    const again = (await client.call('seal.rotateCa', {})).ca;
    expect(again).toMatchObject({ rotation: 1, stage: 'trust', certificates: both });
    await put(former);
    await client.call('seal.rotateCa', { finish: true });
    await using patient = await clientWith(both);
    await eventually(async () => {
      const { nodes } = await caOf(patient);
      return nodes.filter(({ progress }) => progress === 'trusts').length === 3;
    }, 'all that run trust both');
    expect((await caOf(patient)).stage, 'the one that is off is waited for').toBe('trust');
    await cluster.node(leader).start();

    const done = await untilDone(both);
    ca = done.certificates;
    expect(certificatesIn(ca)).toHaveLength(1);
    for (const { dataDir } of cluster.nodes) {
      const pem = await readFile(join(dataDir, 'tls', 'node.pem'), 'utf8');
      await eventually(
        async () => (await readFile(join(dataDir, 'tls', 'ca.pem'), 'utf8')) === ca,
        `${dataDir} has the new CA alone`,
      );
      expect(issuerAmong(certificatesIn(pem)[0] ?? '', ca)).toBeDefined();
    }
    await put(ca);
    await put(both);
    await expect(put(former)).rejects.toMatchObject({ code: expect.stringMatching(/^client\./) });
  });

  test('can be replaced repeatedly, and nodes can join and start afterwards', async () => {
    for (let rotation = 2; rotation <= 3; rotation++) {
      await using before = await clientWith(ca);
      await before.call('seal.rotateKeyring', {});
      const both = (await before.call('seal.rotateCa', {})).ca?.certificates ?? '';
      await before.call('seal.rotateCa', { finish: true });
      const done = await untilDone(both);
      expect(done.rotation).toBe(rotation);
      ca = done.certificates;
    }
    await using after = await clientWith(ca);
    expect((await after.call('seal.status', {})).caKey).toBe('ok');
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    await Promise.all(cluster.nodes.map((node) => node.start()));
    await eventually(async () => {
      const { members } = await after.call('cluster.status', {});
      return members.length === 4 && members.every(({ healthy }) => healthy);
    }, 'all nodes take part');
    await put(ca);
  });
});
