import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import type { StrongroomClient } from '../../src/client/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { buildFirstRelease, hasFirstRelease } from './first-release.ts';

const present = resolve('dist/cli/main.js');
const isThere = hasFirstRelease();

/** Writes one secret after another and reads each, until it is stopped. Rejects with the first request that fails. */
function traffic(client: StrongroomClient, folder: string) {
  const stop = new AbortController();
  const run = async () => {
    let count = 0;
    while (!stop.signal.aborted) {
      const path = `${folder}/${count}`;
      await client.kv.put(path, { count });
      expect((await client.kv.get(path)).data).toEqual({ count });
      count += 1;
    }
    return count;
  };
  const running = run();
  return {
    async end(): Promise<number> {
      stop.abort();
      return running;
    },
  };
}

test.skipIf(!isThere)(
  'a cluster of the first release is updated node by node, without a failed request or a lost write',
  async () => {
    const program = buildFirstRelease();
    await using cluster = await TestCluster.start({ voters: 3, replicas: ['west'], program });
    const client = await cluster.client();
    const busy = traffic(client, 'busy');
    const versions = new Set<string>();
    for (const node of [...cluster.nodes].reverse()) {
      await node.stop();
      node.useProgram(present);
      await node.start();
      await cluster.untilSettled();
      const { members } = await client.call('cluster.status', {});
      for (const { version } of members) versions.add(version);
    }
    await client.call('seal.rotateKeyring', {});
    const written = await busy.end();
    expect(versions.size).toBe(2);
    expect(written).toBeGreaterThan(0);
    for (const { ready } of cluster.nodes) {
      for (let count = 0; count < written; count++) {
        const read = await client.kv.get(`busy/${count}`, { address: ready.apiAddress });
        expect(read.data).toEqual({ count });
      }
    }
  },
);

test.skipIf(!isThere)(
  'the first release does not start on the data of a cluster with seal-wrapped mounts, which is unharmed',
  async () => {
    const program = buildFirstRelease();
    await using cluster = await TestCluster.start({ voters: 1 });
    const client = await cluster.client();
    await client.call('namespace.mount', { path: 'bank', type: 'kv', sealWrap: true });
    await client.kv.put('db', { a: 1 }, { mount: 'bank' });
    const [node] = cluster.nodes;
    await node?.stop();
    node?.useProgram(program);
    await expect(node?.start()).rejects.toThrow('dataFormat');
    node?.useProgram(present);
    await node?.start();
    await expect
      .poll(() => client.kv.get('db', { mount: 'bank' }).catch(() => undefined))
      .toMatchObject({ data: { a: 1 } });
  },
);
