/** Rows of "Against whom" in the security model that no test of a single feature shows. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { pinFromFile } from '../../src/hsm/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { openedDataDirectory } from '../harness/opened-snapshot.ts';
import { bytesHold } from '../harness/search-files.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';

const NAME = 'marked-name-Wm3pTd';
const VALUE = 'marked-value-Hn8sLb';

test('the network between a client and a node carries no name, value or token', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const captured: Buffer[] = [];
  const proxy = createServer((client) => {
    const { hostname, port } = new URL(`tcp://${cluster.node(1).ready.apiAddress}`);
    const node = connect(Number(port), hostname);
    for (const side of [client, node]) side.on('data', (bytes: Buffer) => captured.push(bytes));
    pipeline(client, node, client, () => undefined);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  const address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const client = await cluster.client({ addresses: [address] });
  const long = VALUE.repeat(1000);
  await client.kv.put(NAME, { password: long }, { address });
  expect((await client.kv.get(NAME, { address })).data).toEqual({ password: long });
  expect(Buffer.concat(captured).length).toBeGreaterThan(2 * long.length);
  expect(bytesHold(Buffer.concat(captured), [NAME, VALUE, cluster.rootToken])).toEqual([]);
});

test.runIf(softHsmInstalled)(
  'a data directory opens with its HSM and the PIN, and not with another PIN',
  async () => {
    using hsm = new SoftHsm();
    const token = await hsm.makeToken('seal');
    const { module, label, environment } = token;
    const slot = { name: 'hsm', kind: 'pkcs11' } as const;
    await using cluster = await TestCluster.start({
      voters: 1,
      slots: [{ ...slot, module, token: label, environment, pinFile: hsm.pinFile() }],
    });
    const client = await cluster.client();
    await client.kv.put(NAME, { password: VALUE });
    const { clusterId } = await client.call('recovery.begin', {});
    await cluster.node(1).stop();
    const wrongPinFile = join(hsm.directory, 'wrong-pin');
    writeFileSync(wrongPinFile, 'another-pin', { mode: 0o600 });
    const openWith = await openedDataDirectory(cluster.node(1).dataDir, clusterId);
    const { barrier, values } = await openWith([
      { ...slot, token, pin: pinFromFile(hsm.pinFile()) },
    ]);
    const plain = values.map(({ key, value }) =>
      barrier.openValue(barrier.openLocation(key), value),
    );
    expect(Buffer.concat(plain).toString()).toContain(VALUE);
    await expect(openWith([{ ...slot, token, pin: pinFromFile(wrongPinFile) }])).rejects.toThrow(
      'PIN',
    );
  },
);
