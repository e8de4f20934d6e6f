/** Builds the container image: the executable on a few of Debian's packages, without a compiler or a package manager. */
import { createHash } from 'node:crypto';
import {
  chmodSync,
  copyFileSync,
  cpSync,
  mkdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { sourceDateOf } from '../build-identity.mjs';
import type { Component } from '../licences.mjs';
import { tarOf } from './archive.ts';
import { unpackDebian } from './debian.ts';

const USER = 10_001;
const DATA = 'var/lib/strongroom';
const WHOLE = [
  'base-files',
  'busybox',
  'gcc-12-base',
  'libc6',
  'libgcc-s1',
  'libstdc++6',
  'libsmartcols1',
  'softhsm2',
  'softhsm2-common',
  'libsofthsm2',
  'libsqlite3-0',
  'libssl3',
  // The sandbox of plug-ins.
  ...'bubblewrap libcap2 libselinux1 libpcre2-8-0'.split(' '),
  // For game days: p11-kit links local nodes to SoftHSM, and `nft` cuts the links of a pod.
  ...'p11-kit p11-kit-modules libp11-kit0 libffi8 libtasn1-6'.split(' '),
  ...'nftables libnftables1 libnftnl11 libmnl0 libxtables12 libgmp10 libjansson4'.split(' '),
  ...'libedit2 libbsd0 libmd0 libtinfo6'.split(' '),
];
/** A node disables its core dumps with `prlimit`, and the command line looks up names with `getent`. */
const ONE_PROGRAM = { 'util-linux': 'usr/bin/prlimit', 'libc-bin': 'usr/bin/getent' };
/** Commands for the charts, and for debugging a pod. `busybox NAME` runs its other commands. */
const COMMANDS =
  'sh ash awk cat chmod chown cp cut date df du echo env false grep head hostname id install kill ln ls mkdir mv printf ps rm sed seq sleep stat tail tar tee test timeout touch tr true wc wget';

/**
 * Writes an archive that `docker load`, `podman load` and `ctr images import` read.
 *
 * @param work has `LICENSES.txt` of the executable.
 * @returns the Debian packages in the image.
 */
export function buildImage(
  executable: string,
  { version, arch, work, file }: Readonly<Record<'version' | 'arch' | 'work' | 'file', string>>,
): Component[] {
  const [base, program, data] = [join(work, 'base'), join(work, 'program'), join(work, 'data')];
  const packages = writeBase(base, arch, join(work, 'parts'));
  cpSync(join(work, 'LICENSES.txt'), join(program, 'usr/share/doc/strongroom/copyright'));
  cpSync('dist/sbom.cdx.json', join(program, 'usr/share/doc/strongroom/sbom.cdx.json'));
  cpSync(executable, join(program, 'usr/bin/strongroom'));
  mkdirSync(join(data, DATA), { recursive: true });
  const layers = [tarOf(base, ['.']), tarOf(program, ['usr']), tarOf(data, [DATA], USER)];
  const config = {
    created: sourceDateOf('.'),
    architecture: arch,
    os: 'linux',
    config: {
      User: String(USER),
      // The cache would be in the data volume, from which no code may come.
      Env: ['PATH=/usr/local/bin:/usr/bin:/bin', 'NODE_DISABLE_COMPILE_CACHE=1'],
      Healthcheck: {
        Test: ['CMD', 'wget', '-q', '-O', '/dev/null', 'http://127.0.0.1:8202/livez'],
        Interval: 10e9,
        Timeout: 3e9,
        StartPeriod: 20e9,
      },
      Entrypoint: ['strongroom'],
      Cmd: ['server', '-c', '/etc/strongroom/node.yaml'],
      ExposedPorts: { '8200/tcp': {}, '8201/tcp': {}, '8202/tcp': {} },
      Volumes: { [`/${DATA}`]: {} },
      Labels: { 'org.opencontainers.image.version': version },
    },
    rootfs: { type: 'layers', diff_ids: layers.map(digestOf) },
  };
  writeArchive(file, `strongroom:${version}`, config, layers, join(work, 'layout'));
  return packages;
}

function writeBase(root: string, arch: string, parts: string): Component[] {
  const controls = [
    ...unpackDebian(WHOLE, arch, root),
    ...unpackDebian(Object.keys(ONE_PROGRAM), arch, parts),
  ];
  for (const [name, program] of Object.entries(ONE_PROGRAM))
    for (const path of [program, `usr/share/doc/${name}/copyright`])
      cpSync(join(parts, path), join(root, path));
  for (const path of [
    'usr/share/man',
    `usr/lib/${arch === 'amd64' ? 'x86_64' : 'aarch64'}-linux-gnu/gconv`,
  ])
    rmSync(join(root, path), { recursive: true });
  for (const name of COMMANDS.split(' ')) symlinkSync('busybox', join(root, 'bin', name));
  for (const folder of ['tmp', 'var/tmp']) chmodSync(join(root, folder), 0o1777);
  // Scripts may call it by this path.
  mkdirSync(join(root, 'usr/local/bin'), { recursive: true });
  symlinkSync('/usr/bin/strongroom', join(root, 'usr/local/bin/strongroom'));
  copyFileSync(
    join(root, 'usr/share/softhsm/softhsm2.conf'),
    join(root, 'etc/softhsm/softhsm2.conf'),
  );
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  write(
    'etc/passwd',
    `root:x:0:0::/root:/bin/sh\nstrongroom:x:${USER}:${USER}::/${DATA}:/bin/false\n`,
  );
  write('etc/group', `root:x:0:\nstrongroom:x:${USER}:\n`);
  return controls.map((control) => {
    const [name = '', version = ''] = ['Package', 'Version'].map(
      (field) => new RegExp(`^${field}: (.*)`, 'm').exec(control)?.[1],
    );
    // Scanners look here in an image without dpkg.
    write(`var/lib/dpkg/status.d/${name}`, control);
    const purl = `pkg:deb/debian/${encodeURIComponent(name)}@${encodeURIComponent(version)}?arch=${arch}`;
    return { name, version, purl, texts: [] };
  });
}

/** Writes the format of `docker save`. In an OCI layout, containerd would not find the image by its short name. */
function writeArchive(
  file: string,
  name: string,
  config: object,
  layers: readonly Buffer[],
  folder: string,
): void {
  mkdirSync(folder);
  const stored = (bytes: Buffer, ending: string) => {
    const path = digestOf(bytes).replace('sha256:', '') + ending;
    writeFileSync(join(folder, path), bytes);
    return path;
  };
  const Config = stored(Buffer.from(JSON.stringify(config)), '.json');
  const Layers = layers.map((layer) => stored(gzipSync(layer), '.tar.gz'));
  writeFileSync(
    join(folder, 'manifest.json'),
    JSON.stringify([{ Config, RepoTags: [name], Layers }]),
  );
  writeFileSync(file, tarOf(folder, ['manifest.json', Config, ...Layers]));
}

function digestOf(bytes: Buffer): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}
