import { execFile } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { expectChaos } from '../harness/installed-chaos.ts';
import { releaseFile } from '../harness/release.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

/** Installs a package with npm. @returns its `dist/`, and options for a node with an HSM that runs it. */
async function install(source: string, hsm: SoftHsm, ...flags: string[]) {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, 'package.json'), '{}');
  await promisify(execFile)('npm', ['install', '--no-audit', ...flags, source], { cwd });
  const dist = join(cwd, 'node_modules/strongroom/dist');
  const { module, label, environment } = await hsm.makeToken('vault');
  const slot = {
    name: 'hsm',
    kind: 'pkcs11',
    module,
    token: label,
    environment,
    pinFile: hsm.pinFile(),
  } as const;
  return { dist, options: { voters: 1, program: join(dist, 'cli/main.js'), slots: [slot] } };
}

async function expectServing(options: Parameters<typeof TestCluster.start>[0]) {
  await using cluster = await TestCluster.start(options);
  const { kv } = await cluster.client();
  await kv.put('db', { a: 1 });
  expect((await kv.get('db')).data).toEqual({ a: 1 });
  return await cluster.node(1).log();
}

test.runIf(softHsmInstalled)(
  'the npm package needs no install script, and a node says what it lacks',
  async () => {
    using hsm = new SoftHsm();
    const { dist, options } = await install(await releaseFile('npm'), hsm, '--ignore-scripts');
    expect(await expectServing(options)).not.toContain('LevelDB');
    await expectChaos([process.execPath, options.program]);

    const elsewhere = options.slots.map((slot) => ({ ...slot, module: '/opt/vendor/none.so' }));
    await expect(TestCluster.start({ ...options, slots: elsewhere })).rejects.toThrow(
      '/opt/vendor/none.so is missing',
    );
    rmSync(join(dist, 'native'), { recursive: true });
    await expect(TestCluster.start(options)).rejects.toThrow(
      'needs the PKCS#11 binding, but this build has none for linux-x64',
    );
    expect(await expectServing({ voters: 1, program: options.program })).toContain(
      "LevelDB lacks Strongroom's patch",
    );
  },
);

test.runIf(softHsmInstalled)(
  'the package from a git URL runs a node with an HSM, and a scenario',
  async () => {
    using hsm = new SoftHsm();
    const { options } = await install(`git+file://${resolve('.')}`, hsm);
    expect(await expectServing(options)).not.toContain('LevelDB');
    // This form compiles all its native code on the machine.
    await expectChaos([process.execPath, options.program], { path: process.env['PATH'] ?? '' });
  },
);
