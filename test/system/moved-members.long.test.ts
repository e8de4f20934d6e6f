import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { eventually, TestCluster } from '../harness/cluster.ts';

const data = new TextEncoder().encode('{"value":"there"}');

describe('members at other addresses than before', () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    // A company's proxy, through which nodes aren't reachable.
    const environment = { https_proxy: 'http://127.0.0.1:9', no_proxy: '' };
    cluster = await TestCluster.start({
      voters: 3,
      replicas: ['west'],
      environment,
      hasQuickElections: true,
    });
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  /** The addresses in the list of members, once all of them are active and have reported theirs. */
  const recorded = async () => {
    await cluster.untilSettled();
    const client = await cluster.client();
    await client.call('kv.put', { mount: 'secret', path: 'team/db', data });
    const list = async () => {
      const { members } = await client.call('cluster.status', {});
      return members.map(({ peerAddress }) => peerAddress);
    };
    await eventually(async () => (await list()).join() === real().join(), 'all have told');
    return list();
  };
  const real = () => cluster.nodes.map(({ ready }) => ready.peerAddress);

  test('a voter that starts at a new address takes part again', async () => {
    const voter = cluster.node(3);
    await voter.stop();
    await cluster.move([voter]);
    await voter.start();
    expect(await recorded()).toEqual(real());
  });

  test('a read replica that was off while all voters moved finds them', async () => {
    const [voters, replica] = [cluster.nodes.slice(0, 3), cluster.node(4)];
    await replica.stop();
    await Promise.all(voters.map((node) => node.stop()));
    await cluster.move(voters);
    await Promise.all(voters.map((node) => node.start()));
    const client = await cluster.client({ addresses: voters.map(({ ready }) => ready.apiAddress) });
    await eventually(async () => {
      const { members } = await client.call('cluster.status', {});
      return voters.every(({ ready }, at) => members[at]?.peerAddress === ready.peerAddress);
    }, 'the voters have told');
    await replica.start();
    expect(await recorded()).toEqual(real());
  });

  test('members that have all moved at once find one another', async () => {
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    await cluster.move(cluster.nodes);
    await Promise.all(cluster.nodes.map((node) => node.start()));
    expect(await recorded()).toEqual(real());
  });
});
