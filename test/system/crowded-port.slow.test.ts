import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import { splitAddress } from '../../src/lib/index.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';

test("a node's status warns only when its port is near its limit of connections", async () => {
  const limits = { connectionsMax: 10, addressSharePercent: 100 };
  await using cluster = await TestCluster.start({ voters: 1, config: { limits } });
  const client = await cluster.client();
  const reasons = async () => (await client.call('seal.status', {})).nodes.map((one) => one.reason);
  await eventually(async () => (await reasons()).join() === '', 'nothing is to be told');

  const sockets = Array.from({ length: 10 }, () =>
    connect(splitAddress(cluster.node(1).ready.apiAddress)).on('error', () => {}),
  );
  await Promise.all(sockets.map((socket) => once(socket, 'connect')));
  await expect.poll(reasons).toEqual([expect.stringMatching(/^its api port has (9|10) of 10 /)]);
  for (const socket of sockets) socket.destroy();
  await expect.poll(reasons).toEqual(['']);
});
