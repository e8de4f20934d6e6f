// Measures the time and the peak memory of partial restores: of one secret, and of the mount that has all secrets.
//
//   npm run bench -- partial-restore                      100,000 secrets
//   npm run bench -- partial-restore --secrets 1000000
//
// The node has a memory limit of 256 MiB, so that its caches do not hide what the restore needs.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { LocalCluster } from '../chaos/index.ts';
import { PeakMemory } from './measure.ts';

const WRITES_IN_FLIGHT = 512;

const { values } = parseArgs({ options: { secrets: { type: 'string', default: '100000' } } });
const secrets = Number(values.secrets);
if (!Number.isInteger(secrets) || secrets < 1)
  throw new Error('--secrets is a whole number from 1');

await using cluster = await LocalCluster.start({
  voters: 1,
  config: { memoryBytesMax: 256 * 1024 * 1024 },
});
const client = await cluster.client();
const data = Buffer.from(JSON.stringify({ password: 'x'.repeat(32) }));
let next = 0;
const writer = async () => {
  for (let key = next++; key < secrets; key = next++)
    await client.call(
      'kv.put',
      { mount: 'secret', path: `team-${key % 1_000}/${key}`, data },
      { timeoutMs: 120_000 },
    );
};
await Promise.all(Array.from({ length: WRITES_IN_FLIGHT }, writer));

const file = join(cluster.folder, 'bench.snapshot');
await measure('operator snapshot save', file);
process.stdout.write(
  `${secrets} secrets, a snapshot of ${((await stat(file)).size / 1e6).toFixed(0)} MB\n`,
);
await client.call('kv.deleteMetadata', { mount: 'secret', path: 'team-0/0' });
for (const item of ['secret secret/team-0/0', 'mount secret --as copy'])
  await measure(`restore ${item}`, '--from', file, '--yes');
await client.call('kv.get', {
  mount: 'copy',
  path: `team-${(secrets - 1) % 1_000}/${secrets - 1}`,
});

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
