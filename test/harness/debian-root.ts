import { execFile } from 'node:child_process';
import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { aptSource } from '../../chaos/index.ts';
import { unpackDebian } from '../../scripts/release/debian.ts';
import { toolsFolder } from '../../scripts/release/tools.ts';
import { exclusively } from './exclusively.ts';

/** Neither Node nor a compiler is among them. */
const PACKAGES = [
  'dbus',
  'systemd',
  'systemd-container',
  'softhsm2',
  'rpm',
  'groff-base',
  'ssh',
  'sudo',
  'nftables',
];

/** Returns a minimal Debian from `debootstrap`, which is built once. It needs root. */
export function debianRoot(packages = PACKAGES, suite = aptSource()?.suite ?? ''): Promise<string> {
  return exclusively('debian-root', () => bootstrap(packages, suite));
}

async function bootstrap(packages: readonly string[], suite: string): Promise<string> {
  const root = join(toolsFolder, [suite, ...packages].join('-'));
  if (existsSync(root)) return root;
  const [partial, tools] = [`${root}.partial`, join(toolsFolder, 'debootstrap')];
  rmSync(partial, { recursive: true, force: true });
  unpackDebian(['debootstrap'], 'amd64', tools);
  const mirror = aptSource()?.mirror ?? '';
  const args = ['--variant=minbase', `--include=${packages.join(',')}`, suite, partial, mirror];
  const env = { ...process.env, DEBOOTSTRAP_DIR: join(tools, 'usr/share/debootstrap') };
  // Its mounts end with it, even if it is killed.
  await promisify(execFile)('unshare', ['--mount', join(tools, 'usr/sbin/debootstrap'), ...args], {
    env,
  });
  renameSync(partial, root);
  return root;
}
