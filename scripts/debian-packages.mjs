// Debian packages that are unpacked into a folder. Nothing is installed and none of their scripts run, so this needs
// no root and starts no service.
import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Where set-up unpacks the programs that tests start. */
export const UNPACKED = fileURLToPath(new URL('../node_modules/.debian', import.meta.url));

export const MULTIARCH = `${process.arch === 'arm64' ? 'aarch64' : 'x86_64'}-linux-gnu`;

/** The C library must match the system's loader, and nothing here runs systemd. */
const LEFT_OUT = /^(?:libc6|libc-bin|systemd.*|libpam-systemd|libsystemd-shared)$/;

/** The folders whose package lists this process has updated. */
const updated = new Set();

/**
 * Unpacks packages from the system's apt sources, with the dependencies that the system lacks.
 * @throws Error with apt's message.
 */
export function unpackPackages(packages, folder = UNPACKED) {
  const state = resolve(folder, '.apt');
  for (const name of ['lists/partial', 'unpacked'])
    mkdirSync(join(state, name), { recursive: true });
  // As on the system, these folders are part of `usr/`.
  for (const name of ['bin', 'sbin', 'lib']) {
    mkdirSync(join(folder, 'usr', name), { recursive: true });
    if (!existsSync(join(folder, name))) symlinkSync(`usr/${name}`, join(folder, name));
  }
  const downloads = mkdtempSync(join(state, 'downloads-'));
  const run = (command, ...args) =>
    execFileSync(command, args, { cwd: downloads, encoding: 'utf8', stdio: 'pipe' });
  const options = ['-qq', '-c', join(state, 'apt.conf')];
  const apt = (...args) => run('apt-get', ...options, ...args);
  writeFileSync(
    join(state, 'apt.conf'),
    // The system's hooks would change the system's caches.
    `Dir::State::Lists "${state}/lists"; Dir::Cache "${state}"; Debug::NoLocking "true"; Acquire::Retries "3";
    #clear APT::Update::Pre-Invoke; #clear APT::Update::Post-Invoke; #clear APT::Update::Post-Invoke-Success;\n`,
  );
  try {
    // It fails if any source is unreachable, but the others may have the packages.
    if (!updated.has(state)) spawnSync('apt-get', [...options, 'update'], { stdio: 'ignore' });
    updated.add(state);
    const plan = apt('install', '--simulate', '--no-install-recommends', ...packages);
    const needed = [...plan.matchAll(/^Inst (\S+)/gm)].map(([, name]) => name);
    const stampOf = (name) => join(state, 'unpacked', name);
    const names = [...new Set([...packages, ...needed])].filter(
      (name) => !LEFT_OUT.test(name) && !existsSync(stampOf(name)),
    );
    if (names.length > 0) apt('download', ...names);
    const extract = 'dpkg-deb --fsys-tarfile "$0" | tar -x --keep-directory-symlink -C "$1"';
    for (const file of readdirSync(downloads))
      run('bash', '-o', 'pipefail', '-c', extract, file, resolve(folder));
    redirectLinks(resolve(folder), run);
    for (const name of names) writeFileSync(stampOf(name), '');
  } finally {
    rmSync(downloads, { recursive: true });
  }
}

/** The variables with which programs in `folder` find their libraries. */
export function libraryPaths(folder) {
  const libraries = [`usr/lib/${MULTIARCH}`, 'usr/lib'];
  // Programs name these folders by their absolute paths.
  const owned = ['samba', 'swtpm', 'pulseaudio'].map((name) => `usr/lib/${MULTIARCH}/${name}`);
  return {
    LD_LIBRARY_PATH: [...libraries, ...owned].map((path) => `${folder}/${path}`).join(':'),
    PYTHONPATH: `${folder}/usr/lib/python3/dist-packages`,
  };
}

/** Absolute links would lead to the system, which lacks their targets. */
function redirectLinks(folder, run) {
  for (const link of run('find', `${folder}/`, '-lname', '/*').split('\n').filter(Boolean)) {
    const target = join(folder, readlinkSync(link));
    if (!existsSync(target)) continue;
    rmSync(link);
    symlinkSync(relative(dirname(link), target), link);
  }
}
