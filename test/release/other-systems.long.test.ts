import { execFile, execFileSync } from 'node:child_process';
import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { unpackDebian } from '../../scripts/release/debian.ts';
import { debianRoot } from '../harness/debian-root.ts';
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
    // The Wine of Debian 12 lacks a call with which Node 24 reserves memory.
    const [root, folder] = [await debianRoot(['wine64'], 'trixie'), temporaryFolder()];
    copyFileSync(fileFor('windows-x64.exe'), join(folder, 'strongroom.exe'));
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
      `mount -t proc proc $2/proc; mount --rbind /dev $2/dev; mount --bind $1 $2/tmp; root=$2; cd $1
      export WINEPREFIX=/tmp/prefix WINEDEBUG=-all WINEDLLOVERRIDES=mscoree,mshtml=
      export STRONGROOM_TOKEN=dev STRONGROOM_INSECURE_PLAINTEXT=1
      $3 server --dev --dev-root-token-id dev --dev-no-store-token > /dev/null &
      windows() { chroot $root env -u TMPDIR -u XDG_RUNTIME_DIR -C /tmp /usr/lib/wine/wine64 strongroom.exe "$@" < token > out 2>&1; cat out; }
      until $3 status > /dev/null; do kill -0 $!; done
      printf dev > token
      windows version
      windows kv put secret/db password=s3cret
      windows kv get secret/db
      windows agent --config agent.hcl; cat rendered`,
      [folder, root, executable],
    );
    expect(out).toContain('Missing: patched LevelDB, because this build has none for win32-x64');
    expect(out).toMatch(/^password +s3cret/m);
    expect(out).toMatch(/password=s3cret$/);
  },
);
