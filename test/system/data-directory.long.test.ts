import { execFile } from 'node:child_process';
import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { describe, expect, test } from 'vitest';
import { DiskSpace, missingForFullDisk, type NodeProcess } from '../../chaos/index.ts';
import { hasCode } from '../../src/lib/index.ts';
import { DATA_FORMAT } from '../../src/vault/index.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { requirement } from '../harness/requirements.ts';

const cli = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
const MIB = 1024 * 1024;
const missing = missingForFullDisk();
const canFillDisk = requirement('full disks', missing === undefined, 'run the tests as root');

const bytes = (value: unknown) => new TextEncoder().encode(JSON.stringify({ value }));
const valueOf = (answer: { readonly data?: unknown }) =>
  (JSON.parse(new TextDecoder().decode(answer.data as Uint8Array)) as { value: unknown }).value;

/**
 * Starts another node with the same configuration.
 * @returns the message of its refusal.
 */
async function refusalOf({ configFile }: NodeProcess): Promise<string> {
  // A node that is not refused would run forever.
  const run = promisify(execFile)(process.execPath, [cli, 'server', '-c', configFile], {
    timeout: 60_000,
  });
  const failure = await run.then(
    () => undefined,
    (error: unknown) => error as { readonly code: number; readonly stderr: string },
  );
  expect(failure?.code).toBe(2);
  return failure?.stderr ?? '';
}

/** Every file with its size and modification time. */
async function filesIn(folder: string): Promise<readonly string[]> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
  return Promise.all(
    files.sort().map(async (file) => {
      const { size, mtimeMs } = await stat(file);
      return `${file} ${size} ${mtimeMs}`;
    }),
  );
}

describe('a data directory', () => {
  test('belongs to one process at a time, whatever a dead one left, and to no release that is too old', async () => {
    await using cluster = await TestCluster.start({ voters: 1 });
    const client = await cluster.client();
    const node = cluster.node(1);
    await client.call('kv.put', { mount: 'secret', path: 'item', data: bytes('kept') });
    const state = join(node.dataDir, 'state');
    const files = (await readdir(state, { recursive: true })).sort();

    expect(await refusalOf(node)).toContain(`process ${node.pid} on host`);
    expect((await readdir(state, { recursive: true })).sort()).toEqual(files);
    const got = await client.call('kv.get', { mount: 'secret', path: 'item' });
    expect(valueOf(got)).toBe('kept');

    // Simulates that the killed process's id now belongs to another process: this one.
    await node.stop('SIGKILL');
    await writeFile(
      join(node.dataDir, 'lock', 'holder.json'),
      JSON.stringify({ pid: process.pid }),
    );
    await node.start();
    // The integrity of the state is unknown until the node has read all of it. That must not cause an alert.
    const metrics = await (await fetch(`http://${node.ready.metricsAddress}/metrics`)).text();
    expect(metrics).toMatch(/^strongroom_integrity_verify_ok (?:nan|1)$/im);
    await node.stop();

    const format = join(node.dataDir, 'format.json');
    const note = JSON.parse(await readFile(format, 'utf8')) as { readonly version: number };
    expect(note.version).toBe(DATA_FORMAT);
    await writeFile(format, JSON.stringify({ version: DATA_FORMAT + 1, program: '9.1.0' }));
    const before = await filesIn(node.dataDir);
    expect(await refusalOf(node)).toMatch(
      new RegExp(`Strongroom 9\\.1\\.0 .* format ${DATA_FORMAT + 1}.* up to ${DATA_FORMAT}`, 's'),
    );
    expect(await filesIn(node.dataDir)).toEqual(before);
  });

  test.runIf(canFillDisk)(
    'on a full disk is opened and cleaned up: three voters restarted with 2 MB free lose none of 10 secrets',
    async () => {
      const space = new DiskSpace();
      await using cluster = await TestCluster.start({
        voters: 3,
        config: { raft: { logKeepBytes: 256 * 1024 } },
        async equip({ name, dataDir }) {
          await space.mount(name, dataDir);
          return {};
        },
        async ended() {
          space.unmountAll();
        },
      });
      const client = await cluster.client();
      for (let i = 0; i < 10; i++)
        await client.call('kv.put', {
          mount: 'secret',
          path: `item/${i}`,
          data: bytes(`kept ${i}`),
        });
      // Data that LevelDB has not sorted into tables yet needs space when it is opened again.
      const load = Array.from({ length: 300 }, (_, i) => ({ mount: 'secret', path: `load/${i}` }));
      const data = bytes('x'.repeat(20_000));
      await Promise.all(load.map((place) => client.call('kv.put', { ...place, data })));
      for (const node of cluster.nodes) await untilLogWasCut(node);
      for (const node of cluster.nodes) await untilReserved(node);
      await Promise.all(cluster.nodes.map((node) => node.stop()));

      const names = cluster.nodes.map(({ name }) => name);
      await space.limit('full', names, 2 * MIB);
      await Promise.all(cluster.nodes.map((node) => node.start()));
      const item = (i: number) => ({ mount: 'secret', path: `item/${i}` });
      for (let i = 0; i < 10; i++)
        expect(valueOf(await client.call('kv.get', item(i)))).toBe(`kept ${i}`);

      const add = () => client.call('kv.put', { ...item(10), data: bytes('new') });
      const refusedAt = (full: readonly string[]) => async () => {
        // Each attempt sets the limit, because a node may have deleted old files since the last one.
        await space.limit('full', full, 4 * MIB);
        return await add().then(
          () => false,
          (error) => hasCode(error, 'store.disk-full') || Promise.reject(error),
        );
      };
      await eventually(refusedAt(names), 'what adds data is refused');
      await client.call('kv.deleteMetadata', item(9));
      expect(valueOf(await client.call('kv.get', item(8)))).toBe('kept 8');
      await space.unlimit('full');
      await eventually(async () => (await add()) !== undefined, 'there is room again');

      // Every voter stores new data, so the leader's own space isn't enough.
      const { members } = await client.call('cluster.status', {});
      const leader = members.find(({ role }) => role === 'leader')?.name;
      const others = names.filter((name) => name !== leader);
      await eventually(refusedAt(others), 'what a majority has no room for is refused');
      await client.call('kv.deleteMetadata', item(8));
      await space.unlimit('full');
      await eventually(async () => (await add()) !== undefined, 'a majority has room again');
    },
  );
});

async function untilReserved(node: NodeProcess): Promise<void> {
  const reserve = join(node.dataDir, 'reserve');
  await eventually(
    async () => (await stat(reserve)).size >= 16 * MIB,
    `${node.name} has a reserve`,
  );
}

async function untilLogWasCut(node: NodeProcess): Promise<void> {
  await eventually(async () => {
    const names = await readdir(join(node.dataDir, 'log'));
    return !names.includes('segment-0000000001.log');
  }, `the log of ${node.name} was cut`);
}
