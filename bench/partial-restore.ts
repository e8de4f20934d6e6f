// Measures the time and the peak memory of partial restores: of a small mount, and of one secret of a large mount.
//
//   npm run bench -- partial-restore                      100,000 secrets
//   npm run bench -- partial-restore --secrets 1000000
//   npm run bench -- partial-restore --large              also restores the large mount
//
// The node has a memory limit of 256 MiB, so that its caches do not hide what the restore needs.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { LocalCluster } from '../chaos/index.ts';
import { fillStopped } from './load/fill-stopped.ts';
import { fillIn } from './load/lease-records.ts';
import { PeakMemory } from './measure.ts';

const SMALL_MOUNT_SECRETS = 100;

const { values } = parseArgs({
  options: { secrets: { type: 'string', default: '100000' }, large: { type: 'boolean' } },
});
const secrets = Number(values.secrets);
if (!Number.isInteger(secrets) || secrets < 1)
  throw new Error('--secrets is a whole number from 1');

await using cluster = await LocalCluster.start({
  voters: 1,
  config: { memoryBytesMax: 256 * 1024 * 1024 },
});
await fill();
const client = await cluster.client();

const file = join(cluster.folder, 'bench.snapshot');
await measure('operator snapshot save', file);
process.stdout.write(
  `${secrets} secrets, a snapshot of ${((await stat(file)).size / 1e6).toFixed(0)} MB\n`,
);
await restore('mount small --as small-copy', 'small-copy', SMALL_MOUNT_SECRETS - 1);
await client.call('kv.deleteMetadata', { mount: 'secret', path: 'app/0' });
await restore('secret secret/app/0', 'secret', 0);
if (values.large) await restore('mount secret --as copy', 'copy', secrets - 1);

/** The large mount is written directly into the stopped node's store, because a million requests take too long. */
async function fill(): Promise<void> {
  await using writer = await cluster.client();
  const data = Buffer.from(JSON.stringify({ password: 'x'.repeat(32) }));
  await writer.call('kv.put', { mount: 'secret', path: 'first', data });
  await writer.call('namespace.mount', { path: 'small', type: 'kv' });
  for (let key = 0; key < SMALL_MOUNT_SECRETS; key++)
    await writer.call('kv.put', { mount: 'small', path: `app/${key}`, data });
  const { clusterId } = await writer.call('cluster.status', {});
  await cluster.node(1).stop();
  await fillStopped(cluster, clusterId, (node) => fillIn(node, 'secrets', secrets, () => 0));
  process.stderr.write(`Filled with ${secrets} secrets\n`);
  await cluster.node(1).start();
  await cluster.untilSettled();
}

/** Measures the restore of an item, and reads one of its secrets. */
async function restore(item: string, mount: string, key: number): Promise<void> {
  await measure(`restore ${item}`, '--from', file, '--yes');
  await client.call('kv.get', { mount, path: `app/${key}` });
}

async function measure(command: string, ...more: readonly string[]): Promise<void> {
  const env = {
    ...process.env,
    STRONGROOM_ADDR: cluster.addresses.join(','),
    STRONGROOM_CACERT: cluster.caFile,
    STRONGROOM_TOKEN: cluster.rootToken,
  };
  const startedAt = performance.now();
  const args = ['dist/cli/main.js', ...command.split(' '), ...more];
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'ignore', 'inherit'] });
  using memory = new PeakMemory([cluster.node(1).pid, child.pid ?? 0]);
  await once(child, 'exit');
  if (child.exitCode !== 0) throw new Error(`"${command}" has failed`);
  const [node, own] = memory.megabytes.map(Math.round);
  const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1);
  process.stdout.write(`${command}: ${seconds} s, node ${node} MB, command ${own} MB\n`);
}
