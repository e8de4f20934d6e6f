import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { labelsIn, tokenFieldsOf } from '../harness/hsm-check.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';

test.skipIf(!softHsmInstalled)(
  'if keys are files on each machine, as with nShield, a rotation waits until every voter has the new one',
  async () => {
    using first = new SoftHsm();
    using second = new SoftHsm();
    const address = await first.makeToken('alpha');
    const { environment } = await second.makeToken('unused');
    const slot = { ...tokenFieldsOf(address, first.pinFile()), kind: 'pkcs11' as const };
    const copyKeys = () =>
      cpSync(join(first.directory, 'tokens'), join(second.directory, 'tokens'), {
        recursive: true,
      });
    await using cluster = await TestCluster.start({ voters: 3, slots: [slot] });
    const client = await cluster.client();
    const rotate = () => client.call('seal.rotateKek', { slot: 'hsm' }, { timeoutMs: 120_000 });
    const node = cluster.node(3);
    await node.stop();
    // A voter that is down does not prevent a rotation.
    await rotate();
    copyKeys();
    node.configure({ ...node.config, seal: { slots: [{ ...slot, environment }] } });
    await node.start();
    await eventually(async () => {
      const { nodes } = await client.call('seal.status', {});
      return nodes.filter(({ state }) => state === 'unsealed').length === 3;
    }, 'every node is unsealed');

    await expect(rotate()).rejects.toMatchObject({
      code: 'seal.key-not-shared',
      message: expect.stringContaining(node.name),
    });
    expect((await client.call('seal.status', {})).slots).toMatchObject([{ kekGeneration: 2 }]);
    copyKeys();
    await rotate();
    expect(await labelsIn(address, slot.pinFile)).toHaveLength(3);
  },
);
