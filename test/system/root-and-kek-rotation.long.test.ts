import { expect, test } from 'vitest';
import type { StrongroomClient } from '../../src/client/index.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { PIN, SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';
import { Throttle } from '../harness/throttle.ts';

const bytes = (value: unknown) => new TextEncoder().encode(JSON.stringify({ value }));
const valueOf = (answer: { readonly data?: unknown }) =>
  (JSON.parse(new TextDecoder().decode(answer.data as Uint8Array)) as { value: unknown }).value;
async function* streamOf(saved: Uint8Array): AsyncGenerator<Uint8Array> {
  yield await Promise.resolve(saved);
}

async function saved(client: StrongroomClient): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of client.saveSnapshot()) chunks.push(chunk);
  return Buffer.concat(chunks);
}

/** Clients that write repeatedly until they are stopped. They remember acknowledged writes. */
function writers(client: StrongroomClient, count: number) {
  const written = new Map<string, number>();
  const throttle = new Throttle();
  const running = { yes: true };
  const all = Array.from({ length: count }, async (_, id) => {
    for (let value = 0; running.yes; value++) {
      const path = `load/${id}/${value % 5}`;
      await client.call('kv.put', { mount: 'secret', path, data: bytes(value) });
      written.set(path, value);
      await throttle.pass();
    }
  });
  const total = () => [...written.values()].reduce((sum, value) => sum + value, 0);
  return {
    written,
    throttle,
    async goOn(): Promise<void> {
      const before = total();
      await eventually(() => Promise.resolve(total() > before), 'writes go on');
    },
    async stop(): Promise<void> {
      running.yes = false;
      await Promise.all(all);
    },
  };
}

/** Resolves when every node has proved that it could unseal with this root after a restart. */
async function untilRestartReady(client: StrongroomClient, rootId: string, nodes: number) {
  await eventually(async () => {
    const status = await client.call('seal.status', {});
    const ready = status.nodes.filter(
      ({ restartReady, slots }) => restartReady && slots.every(({ health }) => health === 'ok'),
    );
    return status.rootId === rootId && ready.length === nodes;
  }, 'every node is ready for a restart');
}

test.skipIf(!softHsmInstalled)(
  'root and KEK are rotated three times each under load, with restarts between, and nothing is lost',
  async () => {
    using hsm = new SoftHsm();
    const { module, label, environment = {} } = await hsm.makeToken('vault');
    const pinFile = hsm.pinFile(PIN);
    const slot = {
      name: 'hsm',
      kind: 'pkcs11' as const,
      module,
      token: label,
      pinFile,
      environment,
    };
    await using cluster = await TestCluster.start({ voters: 3, replicas: ['west'], slots: [slot] });
    const client = await cluster.client();
    const old = { mount: 'secret', path: 'before' };
    await client.call('kv.put', { ...old, data: bytes('the first root') });
    const first = await saved(client);
    const load = writers(client, 3);

    const roots = new Set([(await client.call('seal.status', {})).rootId]);
    const keks = new Set<string>();
    for (let round = 0; round < 3; round++) {
      const { rootId } = await client.call('seal.rotateRoot', {});
      roots.add(rootId);
      await load.goOn();
      keks.add((await client.call('seal.rotateKek', { slot: 'hsm' })).kekFingerprint);
      await load.goOn();
      // Restarts one node after the other, including the leader. Each uses the key that was just created.
      const node = cluster.node(round + 1);
      await node.stop();
      await load.throttle.during(() => node.start());
      await load.goOn();
    }
    expect([roots.size, keks.size]).toEqual([4, 3]);
    await load.stop();

    const rootId = [...roots].at(-1) ?? '';
    await untilRestartReady(client, rootId, cluster.nodes.length);
    await Promise.all(cluster.nodes.map((node) => node.stop()));
    await Promise.all(cluster.nodes.map((node) => node.start()));
    await untilRestartReady(client, rootId, cluster.nodes.length);
    expect(load.written.size).toBe(15);
    for (const node of cluster.nodes) {
      const address = node.ready.apiAddress;
      for (const [path, value] of load.written) {
        const got = await client.call('kv.get', { mount: 'secret', path }, { address });
        expect(valueOf(got)).toBe(value);
      }
    }

    // The token still has the previous keys, because they open older snapshots, such as this one from three roots ago.
    await client.call('kv.put', { ...old, data: bytes('overwritten') });
    const { leader } = await client.call('cluster.status', {});
    expect(leader).toBeGreaterThan(0);
    await client.restoreSnapshot(streamOf(first));
    expect(valueOf(await client.call('kv.get', old))).toBe('the first root');
    await untilRestartReady(client, rootId, cluster.nodes.length);
  },
);
