import { execFile, execFileSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { generateKey } from 'openpgp';
import { expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { debianRoot } from '../harness/debian-root.ts';
import { childrenOf } from '../harness/hsm-agents.ts';
import { expectChaos } from '../harness/installed-chaos.ts';
import { portsOf } from '../harness/listening-ports.ts';
import { releaseFile } from '../harness/release.ts';
import { hasBubblewrap, hasRoot } from '../harness/requirements.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';
import { Strongroom } from '../harness/strongroom-process.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const execute = promisify(execFile);

/** Starts a node from the executable. @returns it, and a function that runs a command of the executable there. */
async function nodeFrom(
  executable: string,
  config: object,
  more: Partial<Parameters<typeof TestCluster.start>[0]> = {},
  variables = {},
) {
  const program = join(temporaryFolder(), 'program.mjs');
  const path = JSON.stringify(executable);
  writeFileSync(
    program,
    `process.execve(${path}, [${path}, ...process.argv.slice(2)], { ...process.env, ...${JSON.stringify(variables)} })`,
  );
  const cluster = await TestCluster.start({ voters: 1, program, config, ...more });
  const env = {
    PATH: process.env['PATH'],
    HOME: temporaryFolder(),
    STRONGROOM_ADDR: cluster.addresses.join(),
    STRONGROOM_CACERT: cluster.caFile,
    STRONGROOM_TOKEN: cluster.rootToken,
    ...variables,
  };
  const cwd = temporaryFolder();
  const run = async (...args: string[]) => (await execute(executable, args, { env, cwd })).stdout;
  const curl = async (path: string, ...args: string[]) => {
    const url = `https://${cluster.addresses[0]}${path}`;
    return (await execute('curl', ['-sf', '--cacert', cluster.caFile, url, ...args])).stdout;
  };
  return { cluster, run, curl, cwd };
}

test('the executable has every part that the program loads later', async () => {
  const backups = temporaryFolder();
  const config = { processes: 2, backups: { to: backups, everyMs: 5_000 } };
  const { cluster, run, curl, cwd } = await nodeFrom(await releaseFile('executable'), config);
  await cluster.untilWorkersServe();
  await run('kv', 'put', 'secret/shop', 'token=sk-12345');
  await expect.poll(() => readdirSync(backups).join()).toContain('.proved');

  const script = /src="(.*?)"/.exec(await curl('/ui/'))?.[1] ?? '';
  expect(await curl(script, '--compressed')).toContain('import');
  await run('lambda-layer');
  expect(readFileSync(join(cwd, 'strongroom-lambda.zip')).includes('strongroom/main.js')).toBe(
    true,
  );
  expect(await run('ceremony', 'script', 'found-cluster')).toContain('steps:');

  const shares = { name: 'shares', kind: 'shamir', shares: 3, threshold: 2 };
  await (await cluster.client()).call('seal.addSlot', shares);
  const { publicKey } = await generateKey({ userIDs: { name: 'Ana' }, format: 'binary' });
  const body = JSON.stringify({ pgp_key: Buffer.from(publicKey).toString('base64') });
  const attempt = await curl(
    '/v1/sys/generate-root/attempt',
    '-XPUT',
    '-d',
    body,
    '-H',
    `X-Vault-Token: ${cluster.rootToken}`,
  );
  expect(JSON.parse(attempt).pgp_fingerprint).toMatch(/^[0-9a-f]{40}/);
});

test.runIf(softHsmInstalled)(
  "no process of a node loads code or opens a debugger through Node's variables",
  async () => {
    const folder = temporaryFolder();
    const traces = temporaryFolder();
    const script = join(folder, 'supports-color.js');
    writeFileSync(script, `require('fs').writeFileSync('${traces}/loaded', '')`);
    // Node does not start if it reads this file.
    writeFileSync(join(folder, 'openssl.cnf'), '[unfinished');
    const variables = {
      NODE_OPTIONS: `--require ${script} --import ${script} --inspect=127.0.0.1:0 --max-semi-space-size=64`,
      NODE_PATH: folder,
      OPENSSL_CONF: join(folder, 'openssl.cnf'),
      HOME: traces,
    };
    using hsm = new SoftHsm();
    const { module, label, environment = {} } = await hsm.makeToken('options');
    const slot = {
      name: 'hsm',
      kind: 'pkcs11',
      module,
      token: label,
      pinFile: hsm.pinFile(),
      environment,
    } as const;
    const { cluster, run } = await nodeFrom(
      await releaseFile('executable'),
      { processes: 2 },
      { slots: [slot] },
      variables,
    );
    await cluster.untilWorkersServe();
    const { pid } = cluster.node(1);
    for (const one of [pid, ...childrenOf(pid)]) process.kill(one, 'SIGUSR1');
    await (await cluster.client()).call('seal.rotateKek', { slot: 'hsm' });
    expect(childrenOf(pid).map(portsOf)).toEqual([[], []]);
    // The ports for clients, peers and metrics.
    expect(portsOf(pid)).toHaveLength(3);
    expect(readdirSync(traces)).toEqual([]);

    await run('kv', 'put', 'secret/shop', 'token=sk-12345');
    const passed = await run(
      'run',
      '--from',
      'secret/shop',
      '--',
      'printenv',
      ...Object.keys(variables),
    );
    expect(passed.trim().split('\n')).toEqual(Object.values(variables));
    // Commands keep their own cache.
    expect(readdirSync(traces)).toEqual(['.cache']);
  },
);

test.runIf(hasBubblewrap())(
  'the executable starts a program in the sandbox of the broker',
  async () => {
    const { run } = await nodeFrom(await releaseFile('executable'), {});
    await run('kv', 'put', 'secret/shop', 'token=sk-12345');
    await run('broker', 'add', 'shop', 'secret/shop#token', '--host', 'api.shop.example');
    expect(await run('run', '--broker', '--', 'sh', '-c', 'echo "$HTTPS_PROXY"')).toContain(
      '127.0.0.1',
    );
  },
);

test('the executable loads no package from the disk, passes all arguments on, and can be called "vault"', async () => {
  const folder = temporaryFolder();
  const executable = join(folder, 'strongroom');
  copyFileSync(await releaseFile('executable'), executable);
  // The library for LDAP and others try to load this optional package.
  mkdirSync(join(folder, 'node_modules'));
  writeFileSync(join(folder, 'node_modules/supports-color.js'), 'process.exit(9)');
  const { run } = await nodeFrom(executable, {});
  await run('kv', 'put', 'secret/shop', 'token=sk-12345');
  const flags = ['--version', '--env-file=none', '--node-options=--x', '--inspect'];
  expect(await run('run', '--from', 'secret/shop', '--', 'echo', 'x', ...flags)).toBe(
    `x ${flags.join(' ')}\n`,
  );
  symlinkSync(executable, join(folder, 'vault'));
  expect(execFileSync(join(folder, 'vault'), ['version'], { encoding: 'utf8' })).toMatch(
    /^Vault v/,
  );
});

test.runIf(hasRoot())(
  'a node runs on a bare, read-only system, as a user without a name or a home',
  async () => {
    const [root, data] = [await debianRoot(), temporaryFolder()];
    chmodSync(data, 0o777);
    const inside = async (script: string) => {
      const prepare = `ip link set lo up; mount --bind -o ro "$0" "$0"; mount -t proc proc "$0/proc"; mount --bind /dev "$0/dev"
      mount --bind "$1" "$0/mnt"; mount --bind -o ro "$2" "$0/usr/bin/yes"
      exec chroot --userspec=4711:4711 "$0" env -i PATH=/usr/bin sh -ec "$3"`;
      const alone = ['--mount', '--net', '--pid', '--fork', '--kill-child', 'sh', '-ec', prepare];
      const running = execute('unshare', [
        ...alone,
        root,
        data,
        await releaseFile('executable'),
        `strongroom() { /usr/bin/yes "$@"; }; ${script}`,
      ]);
      onTestFinished(() => void running.child.kill('SIGKILL'));
      return (await running).stdout;
    };
    const version = await inside('TMPDIR=/mnt strongroom version');
    expect(version).toMatch(/^Commit: [0-9a-f]{40}/m);
    expect(version).toMatch(/Built in: console, patched LevelDB, PKCS#11\n$/);
    expect(await inside('strongroom version')).toMatch(
      /Missing: PKCS#11, because .*read-only file system.*set TMPDIR/,
    );

    const node = {
      name: 'one',
      dataDir: '/mnt/data',
      bootstrap: true,
      api: { listen: '127.0.0.1:8200' },
      peer: { listen: '127.0.0.1:8201' },
      seal: { slots: [{ name: 'dev', kind: 'dev' }] },
    };
    writeFileSync(join(data, 'node.json'), JSON.stringify(node));
    const read = await inside(`strongroom server -c /mnt/node.json >&2 &
    until [ -e /mnt/data/ready.json ]; do kill -0 $!; sleep 0.1; done
    export STRONGROOM_CACERT=/mnt/data/tls/ca.pem
    export STRONGROOM_TOKEN=$(strongroom operator init --format json | sed -n 's/.*"rootToken": "\\(.*\\)".*/\\1/p')
    strongroom kv put secret/db password=s3cret >&2
    strongroom kv get --field password secret/db`);
    expect(read).toMatch(/^s3cret/);
  },
);

test('the executable disturbs disks and rehearses an upgrade without a clone or a compiler', async () => {
  const upgrade = {
    at: '4s',
    after: 'healed',
    for: '2s',
    fault: 'rolling-upgrade',
    on: 'follower',
  };
  await expectChaos([await releaseFile('executable')], { steps: [upgrade] });
});

test.runIf(hasRoot())(
  'the image holds the whole standard day with nothing but its own files',
  async () => {
    const image = temporaryFolder();
    const root = temporaryFolder();
    await execute('tar', ['-xf', await releaseFile('image'), '-C', image]);
    const [{ Layers }] = JSON.parse(readFileSync(join(image, 'manifest.json'), 'utf8'));
    for (const layer of Layers) await execute('tar', ['-xf', join(image, layer), '-C', root]);
    const prepare = `ip link set lo up; mount -t proc proc "$0/proc"; mount --bind /dev "$0/dev"
    exec chroot --userspec=10001:10001 "$0" /bin/env -i PATH=/usr/bin:/bin strongroom chaos day "$@"`;
    const alone = [
      '--mount',
      '--net',
      '--pid',
      '--fork',
      '--kill-child',
      'sh',
      '-ec',
      prepare,
      root,
    ];
    const day = (...flags: string[]) => Strongroom.startBy('unshare', [...alone, ...flags]).ended();

    expect((await day()).err).toContain('name another folder with --out');
    const { out, err } = await day('--out', '/tmp/day');
    expect(out, `${err}`).toContain('Verdict: PASSED, 5 of 5 exercises played');
    expect(readFileSync(join(root, 'tmp/day/report.html'), 'utf8')).toContain('Nothing was lost');
  },
);
