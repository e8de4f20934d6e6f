import { execFile, execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { unpackPackages } from '../../scripts/debian-packages.mjs';
import { unpackDebian } from '../../scripts/release/debian.ts';
import { toolsFolder } from '../../scripts/release/tools.ts';
import { releaseFile } from '../harness/release.ts';
import { hasRoot, requirement } from '../harness/requirements.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const named = process.env['STRONGROOM_TEST_RELEASE'];
const executable = named === undefined ? '' : await releaseFile('executable');
const fileFor = (platform: string) => executable.replace(/linux-x64$/, platform);
/** Building for all systems takes too long for every run of CI. */
const hasAll = requirement(
  'a release for all systems',
  existsSync(fileFor('windows-x64.exe')),
  'name the folder of "npm run release" in STRONGROOM_TEST_RELEASE',
);

/** Runs a script with a loopback of its own. Its processes end with it. */
async function alone(script: string, args: readonly string[], flags: readonly string[] = []) {
  const namespaces = [...flags, '--mount', '--net', '--pid', '--fork', '--kill-child'];
  const command = ['sh', '-ec', `ip link set lo up\n${script}`, 'sh', ...args];
  return (await promisify(execFile)('unshare', [...namespaces, ...command])).stdout;
}

/** The header of programs for arm64, and the bits of it that count. */
const ARM64 = String.raw`\x7fELF\x02\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\xb7\x00:\xff\xff\xff\xff\xff\xff\xff\x00\xff\xff\xff\xff\xff\xff\xff\xff\xfe\xff\xff\xff`;

test.runIf(hasAll && hasRoot())(
  'the image for arm64 runs a node with SoftHSM, under QEMU',
  async () => {
    const [image, root, qemu] = [temporaryFolder(), temporaryFolder(), temporaryFolder()];
    execFileSync('tar', ['-xf', fileFor('linux-arm64-image.tar'), '-C', image]);
    const [{ Layers }] = JSON.parse(readFileSync(join(image, 'manifest.json'), 'utf8'));
    for (const layer of Layers)
      execFileSync('tar', ['--no-same-owner', '-xf', join(image, layer), '-C', root]);
    unpackDebian(['qemu-user-static'], 'amd64', qemu);
    const inside = `strongroom version
    strongroom up --detach --voters 1 --no-replicas --data /tmp/up >&2
    export STRONGROOM_CACERT=/tmp/up/voter-1/data/tls/ca.pem STRONGROOM_TOKEN=$(cat /tmp/up/root-token)
    strongroom kv put secret/db password=s3cret >&2
    strongroom status
    strongroom kv get --field password secret/db`;
    // A user namespace has its own table of interpreters from Linux 6.7 on, so the machine's is not changed.
    const out = await alone(
      `mount -t proc proc $1/proc; mount --rbind /dev $1/dev; mount -t binfmt_misc none $1/sys
    printf %s "$3" > $1/sys/register
    chroot $1 /bin/env -i PATH=/usr/bin:/bin /bin/sh -ec "$2"`,
      [root, inside, `:arm64:M::${ARM64}:${qemu}/usr/bin/qemu-aarch64-static:F`],
      ['--user', '--map-root-user'],
    );
    expect(out).toContain('Built in: console, patched LevelDB, PKCS#11\n');
    expect(out).toContain('pkcs11');
    expect(out).toMatch(/s3cret\n?$/);
  },
);

test.runIf(hasAll && hasRoot())(
  'the command line and the agent for Windows work under Wine',
  async () => {
    const [wine, folder] = [join(toolsFolder, 'wine'), temporaryFolder()];
    unpackPackages(['wine64'], wine);
    // The script of Debian's package would do this.
    copyFileSync(
      join(wine, 'usr/x86_64-w64-mingw32/lib/zlib1.dll'),
      join(wine, 'usr/lib/x86_64-linux-gnu/wine/x86_64-windows/zlib1.dll'),
    );
    mkdirSync(join(folder, 'prefix'));
    writeFileSync(
      join(folder, 'agent.hcl'),
      `exit_after_auth = true
    vault { address = "http://127.0.0.1:8200" }
    auto_auth { method "token_file" { config = { token_file_path = "token" } } }
    template {
      contents = "{{ with secret \\"secret/db\\" }}password={{ .Data.data.password }}{{ end }}"
      destination = "rendered"
    }`,
    );
    const out = await alone(
      `cd $1; mount -t proc proc /proc; mount -t overlay -o lowerdir=$2/usr:/usr none /usr
    export WINEPREFIX=$1/prefix WINEDEBUG=-all WINEDLLOVERRIDES=mscoree,mshtml=
    export STRONGROOM_TOKEN=dev STRONGROOM_INSECURE_PLAINTEXT=1
    $3 server --dev --dev-root-token-id dev --dev-no-store-token >&2 &
    wine() { true | /usr/lib/wine/wine64 "$@" 2>&1 | cat; }
    wine winecfg -v win10
    until $3 status >&2; do kill -0 $!; done
    wine $4 version
    wine $4 kv put secret/db password=s3cret
    wine $4 kv get secret/db
    printf dev > token; wine $4 agent --config agent.hcl; cat rendered`,
      [folder, wine, executable, fileFor('windows-x64.exe')],
    );
    expect(out).toContain('Missing: patched LevelDB, because this build has none for win32-x64');
    expect(out).toMatch(/^password +s3cret/m);
    expect(out).toMatch(/password=s3cret$/);
  },
);
