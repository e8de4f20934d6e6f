// Measures how the times of a dry run, a restore and carrying forward grow with the number of namespaces.
//
//   npm run bench -- restore-namespaces                        300 and 3,000 namespaces
//   npm run bench -- restore-namespaces --namespaces 30,300
//
// Each namespace has three mounts, ten secrets and five tokens. After the snapshot, every tenth gets a key and loses a role.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { LocalCluster } from '../chaos/index.ts';
import { cpuMicroseconds } from './measure.ts';

const FILLING = 16;
const KEY = { mount: 'transit', name: 'cards' };
const ROLE = { mount: 'approle', role: 'web' };

const { values } = parseArgs({ options: { namespaces: { type: 'string', default: '300,3000' } } });
const counts = values.namespaces.split(',').map(Number);
if (!counts.every((count) => Number.isInteger(count) && count > 0))
  throw new Error('--namespaces is a list of whole numbers from 1');
for (const count of counts) await measure(count);

async function measure(count: number): Promise<void> {
  await using cluster = await LocalCluster.start({ voters: 1 });
  const client = await cluster.client();
  const env = {
    ...process.env,
    STRONGROOM_ADDR: cluster.addresses.join(','),
    STRONGROOM_CACERT: cluster.caFile,
    STRONGROOM_TOKEN: cluster.rootToken,
  };
  const cpuMs = () => cpuMicroseconds(cluster.node(1).pid) / 1000;
  const timed = async (label: string, ...args: readonly string[]) => {
    const startedAt = performance.now();
    const before = cpuMs();
    const command = ['dist/cli/main.js', 'operator', 'snapshot', ...args, '--format', 'json'];
    const { stdout } = await promisify(execFile)(process.execPath, command, {
      env,
      maxBuffer: 2 ** 26,
    });
    const ms = performance.now() - startedAt;
    const used = cpuMs() - before;
    process.stdout.write(
      `${count} namespaces, ${label}: ${(ms / 1000).toFixed(1)} s; processor time of the node: ${(used / 1000).toFixed(1)} s, ${(used / count).toFixed(1)} ms each\n`,
    );
    return stdout;
  };
  const all = Array.from({ length: count }, (_, at) => ({ namespace: `team-${at}` }));
  for (const { namespace } of all) await client.call('namespace.create', { path: namespace });
  const queue = all.values();
  const fill = async () => {
    for (const within of queue) {
      for (const type of ['kv', 'transit'])
        await client.call('namespace.mount', { path: type, type }, within);
      await client.call('namespace.enableAuth', { path: 'approle', type: 'approle' }, within);
      await client.call('approle.putRole', ROLE, within);
      const data = Buffer.from('{"password":"example"}');
      for (let at = 0; at < 10; at++)
        await client.call('kv.put', { mount: 'kv', path: `app/${at}`, data }, within);
      for (let at = 0; at < 5; at++)
        await client.call('token.create', { policies: ['default'] }, within);
    }
  };
  await Promise.all(Array.from({ length: FILLING }, fill));
  const file = join(cluster.folder, 'bench.snapshot');
  await timed('save', 'save', file);
  const changed = all.filter((_, at) => at % 10 === 0);
  for (const within of changed) {
    await client.call('transit.createKey', KEY, within);
    await client.call('approle.deleteRole', ROLE, within);
  }
  await timed('dry run', 'restore', file, '--dry-run');
  await timed('restore', 'restore', file, '--yes');
  const { report } = JSON.parse(
    await timed('restore --no-carry-forward', 'restore', file, '--no-carry-forward', '--yes'),
  );
  await timed('replaced', 'replaced');
  await timed('carry-forward', 'carry-forward', report.replacedState);
  // This fails if a key was not carried.
  for (const within of changed) await client.call('transit.rotateKey', KEY, within);
}
