import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';

test.runIf(softHsmInstalled)(
  "a follower's machine and its HSM lift a seal whose token is lost",
  async () => {
    using hsm = new SoftHsm();
    const { module, label, environment } = await hsm.makeToken('strongroom');
    const slot = { name: 'hsm', kind: 'pkcs11' as const, module, token: label };
    const slots = [{ ...slot, pinFile: hsm.pinFile(), environment: { ...environment } }];
    await using cluster = await TestCluster.start({ voters: 3, slots });
    await using client = await cluster.client();
    await client.kv.put('db', { a: 1 });
    const { members } = await client.call('cluster.status', {});
    const follower = cluster.node(Number(members.find(({ role }) => role === 'follower')?.node));
    await client.call('seal.seal', {});

    const unseal = (...flags: readonly string[]) =>
      strongroom(cluster, ['operator', 'unseal', '--auto', ...flags], { STRONGROOM_TOKEN: 'new' });
    expect(await unseal()).toMatchObject({ status: 2, err: expect.stringContaining('-c CONFIG') });
    expect(await unseal('-c', follower.configFile)).toMatchObject({ status: 0 });
    for (const { ready } of cluster.nodes)
      await expect
        .poll(() => client.kv.get('db', { address: ready.apiAddress }))
        .toMatchObject({ data: { a: 1 } });
  },
);
