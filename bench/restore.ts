// Measures how long it takes to restore a whole snapshot, and a single secret from it, while the cluster is in use.
//
//   npm run bench -- restore                       a million secrets
//   npm run bench -- restore --secrets 100000
//   npm run bench -- restore --memory 256          it fails if the node ever uses more megabytes than this limit
//
// There is only one voter, so that this machine's disk is written once. The snapshot is saved and restored
// with the command line, as operators do it.
import { execFile } from 'node:child_process';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { LocalCluster } from '../chaos/index.ts';
import { PeakMemory } from './measure.ts';

const FILLING = 512;

const { values } = parseArgs({
  options: { secrets: { type: 'string', default: '1000000' }, memory: { type: 'string' } },
});
const secrets = Number(values.secrets);
if (!Number.isInteger(secrets) || secrets < 1)
  throw new Error('--secrets is a whole number from 1');

const say = (text: string) => process.stderr.write(`${text}\n`);
const run = promisify(execFile);

const limitMb = Number(values.memory ?? Number.POSITIVE_INFINITY);
const config = values.memory === undefined ? {} : { memoryBytesMax: limitMb * 1024 * 1024 };

await using cluster = await LocalCluster.start({ voters: 1, config });
using memory = new PeakMemory([cluster.node(1).pid]);
const client = await cluster.client();
const data = (key: number) =>
  new TextEncoder().encode(JSON.stringify({ password: `${key}`.padEnd(32, 'x') }));
const put = (key: number) =>
  client.call('kv.put', { mount: 'secret', path: `team-${key % 1_000}/${key}`, data: data(key) });

say(`Puts ${secrets} secrets`);
let next = 0;
const writer = async () => {
  for (let key = next++; key < secrets; key = next++) {
    await put(key);
    if (key % 100_000 === 0) say(`${key} of ${secrets}`);
  }
};
await Promise.all(Array.from({ length: FILLING }, writer));

const file = join(cluster.folder, 'bench.snapshot');
const env = {
  ...process.env,
  STRONGROOM_ADDR: cluster.addresses.join(','),
  STRONGROOM_CACERT: cluster.caFile,
  STRONGROOM_TOKEN: cluster.rootToken,
};
const saved = await timed('operator', 'snapshot', 'save', file);
const key = Math.floor(secrets / 2);
await put(key);
await client.call('kv.put', {
  mount: 'secret',
  path: `team-${key % 1_000}/${key}`,
  data: data(-1),
});
const one = await timed(
  'kv',
  'restore',
  `secret/team-${key % 1_000}/${key}`,
  '--from',
  file,
  '--yes',
);
const whole = await timed('operator', 'snapshot', 'restore', file, '--yes');
const megabytes = ((await stat(file)).size / 1_000_000).toFixed(0);
const [peakMb = 0] = memory.megabytes;
if (peakMb > limitMb) process.exitCode = 1;
process.stdout.write(
  [
    `${secrets} secrets, a snapshot of ${megabytes} MB, saved in ${saved.toFixed(1)} s`,
    `One secret back: ${one.toFixed(1)} s`,
    `All of them back: ${whole.toFixed(1)} s`,
    `Private memory of the node: at most ${peakMb.toFixed(0)} MB`,
    '',
  ].join('\n'),
);

/** @returns seconds. */
async function timed(...args: readonly string[]): Promise<number> {
  say(`At most ${memory.megabytes[0]?.toFixed(0)} MB so far. strongroom ${args.join(' ')}`);
  const startedAt = performance.now();
  await run(process.execPath, ['dist/cli/main.js', ...args], { env });
  return (performance.now() - startedAt) / 1_000;
}
