import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { StrongroomClient } from '../../src/client/index.ts';
import { type SignedHead, verifyAuditFiles } from '../../src/plugins/audit-sinks/index.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';

const data = new TextEncoder().encode('{"value":"there"}');

/** The committed heads of node 1, as `audit verify --node 1` uses them. */
async function committed(client: StrongroomClient, clusterId: string) {
  const answer = await client.call('audit.heads', { node: 1 });
  const heads = answer.heads.map(
    (head): SignedHead => ({ ...head, clusterId, hash: head.head }) as unknown as SignedHead,
  );
  return { heads, publicKey: answer.keys[0]?.publicKey as Uint8Array };
}

describe('the heads of an audit chain', () => {
  test('are committed when a node stops, and a chain that was cut cannot replace them', async () => {
    await using cluster = await TestCluster.start({ voters: 1 });
    const node = cluster.node(1);
    const { clusterId } = node.ready;
    const client = await cluster.client();
    for (let i = 0; i < 20; i++) {
      await client.call('kv.put', { mount: 'secret', path: `item/${i}`, data });
    }
    await node.stop();
    await node.start();
    const file = join(node.dataDir, 'audit.log');
    // A node without a leader only returns the heads that it knows, and can't commit one.
    const writes = () =>
      eventually(
        async () =>
          (await client.call('kv.put', { mount: 'secret', path: 'a', data })).revision > 0,
        'it takes writes',
      );
    await writes();
    const known = await committed(client, clusterId);
    const newest = Math.max(...known.heads.map((head) => head.sequence));
    expect(newest).toBeGreaterThan(40);
    expect(await verifyAuditFiles([file], known)).toMatchObject({
      isIntact: true,
      problemCount: 0,
    });

    await node.stop();
    const lines = (await readFile(file, 'utf8')).split('\n');
    await writeFile(file, `${lines.slice(0, 4).join('\n')}\n`);
    await node.start();
    await writes();
    const metrics = async () => (await fetch(`http://${node.ready.metricsAddress}/metrics`)).text();
    await expect
      .poll(metrics, { interval: 500, timeout: 60_000 })
      .toMatch(/^strongroom_audit_heads_refused_total\S* [1-9]/m);
    await node.stop();
    expect(await node.log()).toContain('audit.head-refused');
    await node.start();
    await writes();
    const after = await committed(client, clusterId);
    expect(Math.max(...after.heads.map((head) => head.sequence))).toBeGreaterThanOrEqual(newest);
    const verdict = await verifyAuditFiles([file], after);
    expect(verdict.problems).toContainEqual(expect.objectContaining({ kind: 'dropped' }));
  });
});
