import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { buildPlugin, ChaosPlugins, PLUGIN_FILE, pluginsOfNodes } from '../../../chaos/index.ts';
import { freePorts, launchBy } from '../../../src/cli/local-cluster/index.ts';
import { insist, TestCluster } from '../../harness/cluster.ts';
import { strongroom } from '../../harness/command.ts';
import { processesIn } from '../../harness/processes-in.ts';
import { hasBubblewrap } from '../../harness/requirements.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { BUILD_MS, hasGo } from './plugin-node.ts';

let buildFolder: string;

/** A cluster with the same plug-in at the mounts "a" and "b". */
async function start(voters: number, settings: object = {}) {
  const plugins = { ...pluginsOfNodes, ...settings };
  const cluster = await TestCluster.start({ voters, config: { plugins } });
  // Go doesn't link a program again that is up to date.
  copyFileSync(join(buildFolder, PLUGIN_FILE), join(cluster.folder, PLUGIN_FILE));
  const files = await ChaosPlugins.start(cluster);
  onTestFinished(() => files[Symbol.asyncDispose]());
  const client = await cluster.client();
  const write = (mount: string, path: string, data: object) =>
    client.call('plugin.write', { mount, path, data: JSON.stringify(data) });
  const read = async (mount: string, path: string) =>
    JSON.parse((await client.call('plugin.read', { mount, path })).data) as Record<string, unknown>;
  await client.call('catalog.register', {
    kind: 'secret',
    name: files.command,
    sha256: files.sha256,
  });
  for (const path of ['a', 'b']) {
    await client.call('namespace.mount', { path, type: files.command });
    await write(path, 'config', files.settings);
  }
  return {
    cluster,
    files,
    client,
    write,
    read,
    /** Names the process of a mount; undefined while there is none. */
    started: (mount: string) =>
      read(mount, 'self').then(
        ({ started }) => started,
        () => undefined,
      ),
    /** The processes of plug-ins, with their watchdogs and sandboxes. */
    processes: () =>
      processesIn(cluster.folder).filter(({ command }) =>
        command.includes(`/plugins/${files.command}`),
      ),
    findings: async () => {
      const { out } = await strongroom(cluster, ['doctor', '--format', 'json']);
      const { checks } = JSON.parse(out) as {
        checks: { id: string; troubles: { found: string }[] }[];
      };
      return checks.find(({ id }) => id === 'plugins')?.troubles.map(({ found }) => found);
    },
  };
}

it.runIf(hasBubblewrap())(
  'a node without a sandbox refuses a plug-in, and says what to do',
  async () => {
    const folder = temporaryFolder();
    const program = '#!/bin/sh\n';
    writeFileSync(join(folder, 'own'), program, { mode: 0o700 });
    // The node gets a mount namespace of its own, in which bubblewrap fails.
    const script = 'mount --bind /bin/false "$(command -v bwrap)" && exec "$@"';
    const [api = 0, peer = 0, metrics = 0] = await freePorts(3);
    const listen = (port: number) => ({ listen: `127.0.0.1:${port}` });
    await using cluster = await TestCluster.start({
      voters: 1,
      config: { plugins: { folder } },
      site: {
        prepare: () => Promise.resolve(),
        addressesOf: () => ({ api: listen(api), peer: listen(peer), metrics: listen(metrics) }),
        launch: () => (node) => launchBy(['unshare', '-rm', 'sh', '-c', script, 'sh'], node),
      },
    });
    const client = await cluster.client();
    const sha256 = createHash('sha256').update(program).digest('hex');
    const registering = client.call('catalog.register', { kind: 'secret', name: 'own', sha256 });
    await expect(registering).rejects.toThrow('Install bubblewrap');
  },
);

describe.runIf(hasGo && process.platform === 'linux')('a plug-in', { timeout: BUILD_MS }, () => {
  beforeAll(async () => {
    buildFolder = mkdtempSync(join(tmpdir(), 'strongroom-test-'));
    await buildPlugin(buildFolder);
    return () => rmSync(buildFolder, { recursive: true });
  }, BUILD_MS);

  it('that crashes, hangs or floods stops only its mount, is restarted, and shows in doctor', async () => {
    const { client, read, write, started, findings } = await start(1);
    await write('a', 'notes/kept', { text: 'kept' });
    const neighbour = await started('b');
    const expectRestart = async (fault: () => Promise<unknown>) => {
      const before = await started('a');
      await fault();
      await expect.poll(async () => (await started('a')) ?? before).not.toBe(before);
      expect(await read('a', 'notes/kept')).toEqual({ text: 'kept' });
    };
    await expectRestart(() => expect(read('a', 'fault/crash')).rejects.toThrow('may have done'));
    expect(await findings()).toContain('accounts failed for a/ on node n1: it ended with status 7');
    await expectRestart(() => Promise.allSettled([1, 2, 3].map(() => read('a', 'fault/hang'))));
    expect(await findings()).toContain('accounts failed for a/ on node n1: it did not respond');
    await expectRestart(async () => {
      await read('a', 'fault/flood');
      for (let count = 0; count < 50; count++) await write('b', 'notes/count', { count });
      await client.call('namespace.reloadPlugins', { mounts: ['a/'] });
    });
    expect(await started('b')).toBe(neighbour);
  });

  it.each(['auto', 'off'])(
    'with the sandbox %s ends with its mount, and with a node that is killed',
    async (sandbox) => {
      const { cluster, client, processes, started } = await start(1, { sandbox });
      const both = processes().length;
      const sockets = processes().flatMap(({ command }) => /\S*sr-plugin-\w+/.exec(command) ?? []);
      expect(sockets.filter((folder) => existsSync(folder))).not.toEqual([]);
      await client.call('namespace.unmount', { path: 'b' });
      await expect.poll(() => processes().length).toBe(both / 2);
      // A process that is stopped answers no health check, so it is replaced without any request.
      const stopped = processes().map(({ pid }) => pid);
      for (const pid of stopped) process.kill(pid, 'SIGSTOP');
      await expect.poll(() => processes().filter(({ pid }) => stopped.includes(pid))).toEqual([]);
      await expect.poll(() => started('a')).toBeDefined();
      process.kill(cluster.node(1).pid, 'SIGKILL');
      await expect.poll(processes).toEqual([]);
      expect(sockets.filter((folder) => existsSync(folder))).toEqual([]);
    },
  );

  it.runIf(hasBubblewrap())('gets its variables only inside the sandbox', async () => {
    const { client, files, read, processes } = await start(1, { allowEnv: ['PATH'] });
    // If this applied outside the sandbox, it would decide which program runs as bubblewrap.
    const env = ['PATH=/canary'];
    const { command: name, sha256 } = files;
    await client.call('catalog.register', { kind: 'secret', name, sha256, env });
    expect((await read('a', 'self'))['env']).toEqual(expect.arrayContaining(env));
    expect(JSON.stringify(processes())).not.toContain('canary');
  });

  it('does not run for a namespace on a node without plugins.inNamespaces', async () => {
    const { cluster, client, files, read } = await start(1, { inNamespaces: true });
    const { command, sha256, settings } = files;
    const inTenant = { namespace: 'tenant' };
    await client.call('catalog.register', {
      kind: 'database',
      name: command,
      sha256,
      args: ['database'],
    });
    await client.call('namespace.create', { path: 'tenant' });
    await client.call('namespace.mount', { path: 'own', type: command }, inTenant);
    await client.call('namespace.mount', { path: 'db', type: 'database' }, inTenant);
    const policy = 'path "*" { capabilities = ["create", "read", "update"] }';
    await client.call('policy.put', { name: 'all', policy }, inTenant);
    const { token } = await client.call('token.create', { policies: ['all'] }, inTenant);
    const tenant = await cluster.client({ token });
    const [at, allowedRoles] = [{ mount: 'db', name: 'x' }, { items: ['x'] }];
    const { url, ...login } = settings;
    const connection = {
      pluginName: command,
      pluginSettings: JSON.stringify({ url }),
      allowedRoles,
    };
    await tenant.call('database.putConnection', { ...at, ...connection, ...login }, inTenant);
    await tenant.call(
      'database.putRole',
      { ...at, dbName: 'x', creationStatements: { items: ['x'] } },
      inTenant,
    );
    const uses = [
      () => tenant.call('plugin.read', { mount: 'own', path: 'self' }, inTenant),
      () => tenant.call('database.login', at, inTenant),
    ];
    for (const use of uses) await use();
    const node = cluster.node(1);
    await node.stop();
    node.configure({ ...node.config, plugins: pluginsOfNodes });
    await node.start();
    await insist(() => read('a', 'self'), 'a read');
    for (const use of uses) await expect(use()).rejects.toThrow('plugins.inNamespaces is not set');
  });

  it('sees the data of a restored snapshot, and not its cache', async () => {
    const { cluster, read, write } = await start(1);
    const file = join(cluster.folder, 'snapshot');
    await write('a', 'notes/n', { is: 'old' });
    expect((await strongroom(cluster, ['operator', 'snapshot', 'save', file])).status).toBe(0);
    await write('a', 'notes/n', { is: 'new' });
    expect(await read('a', 'notes/n')).toEqual({ is: 'new' });
    const restore = await strongroom(cluster, [
      'operator',
      'snapshot',
      'restore',
      file,
      '--yes',
      '--no-carry-forward',
    ]);
    expect(restore).toMatchObject({ status: 0 });
    expect(await insist(() => read('a', 'notes/n'), 'a read')).toEqual({ is: 'old' });
  });

  it('that is missing on the next leader has its leases revoked once it is there', async () => {
    const { cluster, files, client, read, findings } = await start(3);
    const { members } = await client.call('cluster.status', {});
    const leader = cluster.nodes.find(({ name }) =>
      members.some((one) => one.name === name && one.role === 'leader'),
    );
    const others = cluster.nodes.filter((node) => node !== leader).map(({ name }) => name);
    const { leaseId, data } = await client.call('plugin.read', { mount: 'a', path: 'creds/1h' });
    const { username } = JSON.parse(data) as { username: string };
    for (const name of others) await files.remove(name);
    expect(await findings()).toEqual(
      expect.arrayContaining(
        others.map(
          (name) => `Node ${name} cannot run accounts: "accounts" is missing in plugins.folder`,
        ),
      ),
    );
    await leader?.stop('SIGKILL');
    await expect
      .poll(() => read('a', 'self').catch(String))
      .toContain('is missing in plugins.folder');
    await client.call('kv.put', { mount: 'secret', path: 'other', data: Buffer.from('{"a":"b"}') });
    await client.call('lease.revoke', { leaseId }).catch(() => {});
    expect(files.accounts()).toContain(username);
    for (const name of others) await files.install(name);
    await expect.poll(files.accounts).not.toContain(username);
  });
});
