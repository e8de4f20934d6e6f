import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Site } from '../../chaos/index.ts';
import { freePorts, launchBy } from '../../src/cli/local-cluster/index.ts';
import type { StrongroomClient } from '../../src/client/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { childrenOf } from '../harness/hsm-agents.ts';
import { portsOf } from '../harness/listening-ports.ts';
import { PIN, SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';

describe.skipIf(!softHsmInstalled)('a node offers no access besides its ports', () => {
  const hsm = new SoftHsm();
  let cluster: TestCluster;
  let client: StrongroomClient;
  beforeAll(async () => {
    const { module, label, environment = {} } = await hsm.makeToken('door');
    const pinFile = hsm.pinFile(PIN);
    cluster = await TestCluster.start({
      voters: 1,
      slots: [{ name: 'hsm', kind: 'pkcs11', module, token: label, pinFile, environment }],
    });
    client = await cluster.client();
  });
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]();
    hsm[Symbol.dispose]();
  });

  test('SIGUSR1 opens no debugger in a node or in its HSM agent', async () => {
    const { pid } = cluster.node(1);
    const processes = [pid, ...childrenOf(pid)];
    expect(processes).toHaveLength(2);
    const before = processes.map(portsOf);
    for (const one of processes) process.kill(one, 'SIGUSR1');
    // After the signal, both still work, each with answers of its own.
    await client.call('seal.rotateKek', { slot: 'hsm' });
    expect(processes.map(portsOf)).toEqual(before);
  });

  test('no core dump of a node or its HSM agent holds memory, wherever the kernel sends it', () => {
    const { pid } = cluster.node(1);
    for (const one of [pid, ...childrenOf(pid)]) {
      expect(readFileSync(`/proc/${one}/limits`, 'utf8')).toMatch(/Max core file size +1 +1 /);
      expect(readFileSync(`/proc/${one}/coredump_filter`, 'utf8').trim()).toBe('00000000');
    }
  });
});

test('400 silent connections leave a node with 200 file descriptors enough for itself', async () => {
  const [api = 0, peer = 0, metrics = 0] = await freePorts(3);
  const listen = (port: number) => ({ listen: `127.0.0.1:${port}` });
  const site: Site = {
    prepare: () => Promise.resolve(),
    addressesOf: () => ({ api: listen(api), peer: listen(peer), metrics: listen(metrics) }),
    launch: () => (program) => launchBy(['prlimit', '--nofile=200:200'], program),
  };
  await using cluster = await TestCluster.start({ voters: 1, site });
  const client = await cluster.client();
  const sockets: Socket[] = [];
  for (const port of [api, peer]) {
    for (let count = 0; count < 200; count++) {
      const socket = connect(port, '127.0.0.1');
      socket.on('error', () => {});
      sockets.push(socket);
      await once(socket, 'connect');
    }
  }
  const data = new TextEncoder().encode('{}');
  const other = await cluster.client();
  for (const one of [client, other])
    expect(
      (await one.call('kv.put', { mount: 'secret', path: 'a', data })).revision,
    ).toBeGreaterThan(0);
  expect(readdirSync(`/proc/${cluster.node(1).pid}/fd`).length).toBeLessThan(150);
  for (const socket of sockets) socket.destroy();
});

test('a node closes the debugger that NODE_OPTIONS opens, and its workers open none', async () => {
  const environment = { NODE_OPTIONS: '--inspect=127.0.0.1:0' };
  await using cluster = await TestCluster.start({
    voters: 1,
    config: { processes: 2 },
    environment,
  });
  await cluster.untilWorkersServe();
  const { pid } = cluster.node(1);
  for (const worker of childrenOf(pid)) process.kill(worker, 'SIGUSR1');
  await (await cluster.client()).call('seal.rotateKeyring', {});
  expect(childrenOf(pid).map(portsOf)).toEqual([[]]);
  // The ports for clients, peers and metrics.
  expect(portsOf(pid)).toHaveLength(3);
});
