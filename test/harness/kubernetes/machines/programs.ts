import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { unpackDebian } from '../../../../scripts/release/debian.ts';

const FOLDER = resolve(import.meta.dirname, '../../../../node_modules/.kubelets');
/** Kubernetes 1.34 is the last release that runs with Debian 12's containerd and with cgroup v1 by default. */
const FROM_CONDA = ['kubernetes-server=1.34', 'kubernetes-helm', 'etcd', 'coredns'];
const FROM_DEBIAN = ['containerd', 'runc', 'containernetworking-plugins', 'busybox-static'];

export const CNI_PLUGINS = join(FOLDER, 'debian/usr/lib/cni');
/** An archive of the image `busybox:test`, which sleeps unless it gets a command. */
export const BUSYBOX_IMAGE = join(FOLDER, 'busybox.tar');
export const PATH = [
  ...['conda/bin', 'debian/usr/bin', 'debian/usr/sbin'].map((folder) => join(FOLDER, folder)),
  process.env['PATH'],
  '/usr/sbin',
].join(':');

/** Unpacks the programs of a cluster into the checkout, unless they are there. Nothing is installed on the machine. */
export function unpackPrograms(): void {
  const note = join(FOLDER, `with-${[...FROM_CONDA, ...FROM_DEBIAN].join('-')}`);
  if (existsSync(note)) return;
  rmSync(FOLDER, { recursive: true, force: true });
  const work = join(FOLDER, 'work');
  mkdirSync(work, { recursive: true });
  const run = (program: string, ...args: readonly string[]) =>
    execFileSync(program, args, { cwd: work, stdio: 'pipe' });

  const prefixes = [`--root-prefix=${work}/mamba`, `--prefix=${FOLDER}/conda`];
  run('micromamba', 'create', '--yes', '--channel=conda-forge', ...prefixes, ...FROM_CONDA);
  unpackDebian(FROM_DEBIAN, 'amd64', join(FOLDER, 'debian'));

  run('sh', '-euc', BUILD_BUSYBOX, 'sh', BUSYBOX_IMAGE);
  rmSync(work, { recursive: true });
  writeFileSync(note, '');
}

/** Writes the format of `docker save`. */
const BUILD_BUSYBOX = `
  mkdir -p root/bin
  cp $(find ../debian -type f -path '*/bin/busybox') root/bin
  for name in sh sleep cat; do ln -s busybox root/bin/$name; done
  tar -C root --mode=755 -cf layer.tar bin
  cat > config.json <<END
  { "os": "linux", "architecture": "amd64", "config": { "Cmd": ["/bin/sleep", "1d"] },
    "rootfs": { "type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -c-64)"] } }
END
  echo '[{ "Config": "config.json", "RepoTags": ["busybox:test"], "Layers": ["layer.tar"] }]' > manifest.json
  tar -cf "$1" manifest.json config.json layer.tar`;
