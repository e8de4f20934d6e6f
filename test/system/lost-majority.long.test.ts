import { describe, expect, test } from 'vitest';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { recover, writeOff } from '../harness/recover.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';

/**
 * Starts the node.
 * @returns its log since then.
 */
async function untilItEnds(cluster: TestCluster, id: number): Promise<string> {
  const node = cluster.node(id);
  const before = (await node.log()).length;
  await node.start().catch(() => undefined);
  await eventually(async () => !node.running, `node ${id} ends itself`);
  return (await node.log()).slice(before);
}

/** Writes a secret and makes sure that these nodes have it. Otherwise, any other majority may have it. */
async function keep(cluster: TestCluster, ...nodes: readonly number[]): Promise<void> {
  const { revision } = await (await cluster.client()).kv.put('kept', { a: 1 });
  for (const id of nodes) {
    const there = await cluster.client({ addresses: [cluster.node(id).ready.apiAddress] });
    await there.kv.get('kept', { consistency: { kind: 'at-least', revision } });
  }
}

describe('after the permanent loss of a majority', () => {
  test('one command on a remaining node lets the cluster continue, and the lost nodes cannot come back', async () => {
    await using cluster = await TestCluster.start({ voters: 3, hasQuickElections: true });
    const client = await cluster.client();
    await keep(cluster, 3);
    const whole = async () => (await recover(cluster, 3, '--yes')).text;
    await expect.poll(whole).toContain('members remove');
    await Promise.all([1, 2].map((node) => cluster.node(node).stop('SIGKILL')));

    const asked = await recover(cluster, 3);
    expect(asked.text).toContain('Nothing was changed');
    expect(await writeOff(cluster, 3)).toMatchObject({ voters: [3] });
    expect((await client.kv.get('kept')).data).toEqual({ a: 1 });
    await client.kv.put('after', { b: 2 });

    // Both return at once, and are a majority of the voters that they know.
    for (const log of await Promise.all([1, 2].map((node) => untilItEnds(cluster, node)))) {
      expect(log).toContain('cluster.removed');
    }
    await client.kv.put('after', { b: 3 });
    // The lost voters may have given the next id to another node.
    const added = await cluster.add({ kind: 'replica', region: 'west' });
    expect(added.ready.node).toBeGreaterThan(4);
  });
  test('a read replica becomes the only voter if all voters are gone, and the next replica a second one', async () => {
    await using cluster = await TestCluster.start({ voters: 1, replicas: ['west', 'west'] });
    const client = await cluster.client();
    await keep(cluster, 2, 3);
    await cluster.node(1).stop('SIGKILL');
    expect(await writeOff(cluster, 2)).toMatchObject({ voters: [2] });
    expect((await client.kv.get('kept')).data).toEqual({ a: 1 });
    await client.call('cluster.promote', { node: 3 });
    await client.kv.put('after', { b: 2 });
    const { members } = await client.call('cluster.status', {});
    expect(members.map(({ node, kind }) => ({ node, kind }))).toEqual([
      { node: 2, kind: 'voter' },
      { node: 3, kind: 'voter' },
    ]);
    // The promotion was requested, so nothing in the log may look like a failure.
    const log = await cluster.node(3).log();
    expect(log).toContain('its kind was changed');
    expect(log).not.toContain('stopped unexpectedly');
  });

  test.skipIf(!softHsmInstalled)(
    'a remaining node that is sealed for lack of a majority continues and unseals',
    async () => {
      using hsm = new SoftHsm();
      const { module, label, environment = {} } = await hsm.makeToken('strongroom');
      const slot = { name: 'hsm', kind: 'pkcs11' as const, module, token: label };
      const slots = [{ ...slot, pinFile: hsm.pinFile(), environment: { ...environment } }];
      await using cluster = await TestCluster.start({ voters: 3, slots, hasQuickElections: true });
      const client = await cluster.client();
      await keep(cluster, 3);
      await Promise.all([1, 2, 3].map((node) => cluster.node(node).stop('SIGKILL')));
      await cluster.node(3).start();
      await writeOff(cluster, 3);
      expect((await client.kv.get('kept')).data).toEqual({ a: 1 });

      // The lost nodes return, and only reach each other and the HSM.
      const shown = async () =>
        (await cluster.node(3).log()).split('Marked a node in the HSMs as permanently lost').length;
      await eventually(async () => (await shown()) === 3, 'the HSM knows of both');
      await cluster.node(3).stop();
      const ends = [1, 2].map((node) => untilItEnds(cluster, node));
      expect(await Promise.race(ends)).toContain('declared permanently lost');
      // The other node may not have a majority for a login. It stays sealed until it reaches the remaining ones.
      await cluster.node(3).start();
      for (const log of await Promise.all(ends)) expect(log).not.toContain('Unsealed');
    },
  );
});
