import { renameSync } from 'node:fs';
import { expect, test } from 'vitest';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';

test.skipIf(!softHsmInstalled)(
  'shares unseal a node while its HSM is down, and the root key is rotated when that is back',
  async () => {
    using hsm = new SoftHsm();
    const { module, label, environment = {} } = await hsm.makeToken('strongroom');
    const slot = { name: 'hsm', kind: 'pkcs11' as const, module, token: label };
    const slots = [{ ...slot, pinFile: hsm.pinFile(), environment: { ...environment } }];
    await using cluster = await TestCluster.start({ voters: 1, slots });
    const client = await cluster.client();
    const { shares } = await client.call('seal.addSlot', {
      name: 'glass',
      kind: 'shamir',
      shares: 3,
      threshold: 2,
    });
    await client.kv.put('kept', { a: 1 });
    const before = await client.call('seal.status', {});

    await cluster.node(1).stop();
    const tokens = `${hsm.directory}/tokens`;
    renameSync(tokens, `${tokens}.away`);
    await cluster.node(1).start();
    for (const share of shares.slice(0, 2)) await client.call('seal.unseal', { share });
    expect((await client.kv.get('kept')).data).toEqual({ a: 1 });
    expect((await client.call('seal.status', {})).rootId).toBe(before.rootId);
    await expect.poll(() => cluster.node(1).log()).toContain('BREAK-GLASS');

    renameSync(`${tokens}.away`, tokens);
    await eventually(async () => {
      const { rootId } = await client.call('seal.status', {});
      return rootId !== before.rootId;
    }, 'the root key was rotated');
    expect((await client.kv.get('kept')).data).toEqual({ a: 1 });
  },
);
