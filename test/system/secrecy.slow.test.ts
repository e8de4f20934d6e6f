import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { Loopback } from '../../chaos/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { bytesHold, filesThatHold } from '../harness/search-files.ts';

const exec = promisify(execFile);
const CAPTURE_BYTES_MAX = 64 * 1024 * 1024;

const marks = {
  folder: 'marked-folder-Zq7vKx',
  name: 'marked-name-Wm3pTd',
  value: 'marked-value-Hn8sLb',
  metadata: 'marked-metadata-Rc5yGf',
  policy: 'marked-policy-Jt2wQe',
};

test('marked names and values are nowhere on disk, in logs, metrics, snapshots, process lists or on the wire', async () => {
  await using site = new Loopback(1);
  await using cluster = await TestCluster.start({ voters: 3, replicas: ['west'], site });
  const captured: Buffer[] = [];
  let capturedBytes = 0;
  for (const [from, to] of [
    ['n1', 'n2'],
    ['n1', 'n3'],
    ['n2', 'n1'],
    ['n3', 'n1'],
    ['n4', 'n1'],
  ] as const) {
    site.proxy(from, to).onBytes = (chunk) => {
      if (capturedBytes > CAPTURE_BYTES_MAX) return;
      capturedBytes += chunk.length;
      captured.push(Buffer.from(chunk));
    };
  }
  const client = await cluster.client();
  const place = { mount: 'secret', path: `${marks.folder}/${marks.name}` };
  const data = new TextEncoder().encode(JSON.stringify({ [marks.name]: marks.value }));
  // Includes followers, so that forwarded requests are visible on the network.
  for (const node of cluster.nodes) {
    const through = await cluster.client({ addresses: [node.ready.apiAddress] });
    await through.call('kv.put', { ...place, data });
  }
  await client.call('kv.putMetadata', {
    ...place,
    customMetadata: { entries: { owner: marks.metadata }, remove: [] },
  });
  await client.call('policy.put', {
    name: 'reader',
    policy: `path "secret/data/${marks.policy}" { capabilities = ["read"] }`,
  });
  // The error of a refused request must not contain the secret either.
  await expect(client.call('kv.put', { ...place, data, cas: 77 })).rejects.toMatchObject({
    code: 'kv.check-and-set-mismatch',
  });

  const snapshot: Uint8Array[] = [];
  for await (const chunk of client.saveSnapshot()) snapshot.push(chunk);
  await writeFile(join(cluster.folder, 'saved.snapshot'), Buffer.concat(snapshot));
  for (const node of cluster.nodes) {
    const metrics = await fetch(`http://${node.ready.metricsAddress}/metrics`);
    await writeFile(join(cluster.folder, `${node.name}.metrics`), await metrics.text());
    const commandLine = await readFile(`/proc/${node.pid}/cmdline`);
    await writeFile(join(cluster.folder, `${node.name}.cmdline`), commandLine);
    const { stdout } = await exec('cat', [`/proc/${node.pid}/limits`]);
    expect(stdout).toMatch(/Max core file size\s+1\s/);
  }
  // The LevelDB log isn't synced, but this search also reads the page cache. So it finds everything that a thief would.
  const everything = [...Object.values(marks), cluster.rootToken];
  expect(Buffer.concat(snapshot).length).toBeGreaterThan(1000);
  expect(capturedBytes).toBeGreaterThan(1000);
  expect(await filesThatHold(cluster.folder, everything)).toEqual([]);
  expect(bytesHold(Buffer.concat(captured), everything)).toEqual([]);
  // Checks that the search finds a text that is present.
  await writeFile(join(cluster.folder, 'planted'), Buffer.from(marks.value).toString('base64'));
  expect(await filesThatHold(cluster.folder, everything)).toHaveLength(1);
});
