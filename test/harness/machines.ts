import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, globSync, mkdirSync, readFileSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { debianRoot } from './debian-root.ts';

/** The hierarchies in which systemd tracks its services: two with cgroups v1, and one with v2. */
const HIERARCHIES = existsSync('/sys/fs/cgroup/cgroup.procs')
  ? ['/sys/fs/cgroup']
  : ['/sys/fs/cgroup/systemd', '/sys/fs/cgroup/unified'].filter(existsSync);

export interface Machine {
  readonly host: string;
  /** Runs a script as root in `/root`. @returns its output. Rejects with its error output. */
  readonly sh: (script: string) => Promise<string>;
}

/**
 * Boots a minimal Debian with systemd for each host, in a network without a route out. Their files are gone when the
 * test ends. Their temporary folders are mounted with `noexec`, as in hardened systems. It needs root.
 *
 * @param shared folders of this machine, by their paths in all of those.
 */
export async function bootMachines(
  hosts: readonly string[],
  shared: Readonly<Record<string, string>>,
): Promise<Machine[]> {
  const root = await debianRoot();
  const id = `strongroom-${randomUUID().slice(0, 8)}`;
  const ip = (words: string) => execFileSync('ip', words.split(' '));
  const addNetwork = (name: string) => {
    ip(`netns add ${name}`);
    onTestFinished(() => void ip(`netns delete ${name}`));
  };
  addNetwork(id);
  ip(`-n ${id} link add switch up type bridge`);
  const names = hosts.map((host, at) => `10.77.0.${at + 1} ${host}`).join('\n');
  return Promise.all(
    hosts.map(async (host, at) => {
      const name = `${id}-${at}`;
      addNetwork(name);
      ip(`-n ${id} link add port${at} up master switch type veth peer name eth0 netns ${name}`);
      ip(`-n ${name} address add 10.77.0.${at + 1}/24 dev eth0`);
      for (const device of ['lo', 'eth0']) ip(`-n ${name} link set ${device} up`);
      const machine = { host, sh: await boot(root, name, shared) };
      await machine.sh(`echo "127.0.0.1 localhost $(hostname)\n${names}" > /etc/hosts
        mount --bind /var/tmp /var/tmp
        for folder in /tmp /var/tmp /dev/shm; do mount -o remount,bind,noexec $folder; done`);
      return machine;
    }),
  );
}

async function boot(
  root: string,
  name: string,
  shared: Readonly<Record<string, string>>,
): Promise<Machine['sh']> {
  const cgroups = HIERARCHIES.map((hierarchy) => join(hierarchy, name));
  for (const cgroup of cgroups) mkdirSync(cgroup);
  const enter = cgroups.map((cgroup) => `echo $$ > ${cgroup}/cgroup.procs`).join('; ');
  const libraries = `${root}/usr/lib/x86_64-linux-gnu`;
  const nspawn = [
    `${root}/usr/bin/systemd-nspawn`,
    '--boot',
    `--directory=${root}`,
    '--volatile=overlay',
    `--machine=${name}`,
    // For the firewall of the machine's own network.
    '--capability=CAP_NET_ADMIN',
    '--register=no',
    '--keep-unit',
    '--console=passive',
    '--link-journal=no',
    '--resolv-conf=off',
    '--timezone=off',
    `--network-namespace-path=/run/netns/${name}`,
    ...Object.entries(shared).map(([inside, outside]) => `--bind=${outside}:${inside}`),
  ];
  const env = { LD_LIBRARY_PATH: `${libraries}/systemd:${libraries}`, SYSTEMD_NSPAWN_LOCK: '0' };
  // The unit's CPUWeight has no effect here, and on a busy machine the nodes would hold one election after another.
  const child = spawn('/bin/sh', ['-c', `${enter}; exec nice -n -7 "$@"`, 'sh', ...nspawn], {
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let errors = '';
  child.stderr.on('data', (chunk) => {
    errors += chunk;
  });
  onTestFinished(() => powerOff(child, cgroups));

  const sh = (script: string) =>
    new Promise<string>((resolve, reject) => {
      const args = [
        '--target',
        String(initOf(child)),
        '--all',
        '--wdns=/root',
        'sh',
        '-ec',
        script,
      ];
      const env = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' };
      execFile('nsenter', args, { env }, (error, out, err) =>
        error === null ? resolve(out) : reject(new Error(`${script}\n${out}${err}`)),
      );
    });
  const state = () =>
    child.exitCode === null ? sh('systemctl is-system-running || true') : errors;
  await expect.poll(state, { interval: 250 }).toMatch(/^(?:running|degraded)/);
  return sh;
}

/** Returns the machine's first process. No script may run before it exists, because it would run on this machine. */
function initOf({ pid }: ChildProcess): number {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ');
  const init = children.find((one) => readFileSync(`/proc/${one}/comm`, 'utf8') === 'systemd\n');
  if (init === undefined) throw new Error('The machine does not run');
  return Number(init);
}

async function powerOff(child: ChildProcess, cgroups: readonly string[]): Promise<void> {
  if (child.exitCode === null) {
    const ended = once(child, 'exit');
    try {
      process.kill(initOf(child), 'SIGKILL');
    } catch {
      child.kill();
    }
    await ended;
  }
  const remove = () => {
    const folders = globSync(cgroups.map((cgroup) => `${cgroup}/**/cgroup.procs`)).map((file) =>
      join(file, '..'),
    );
    for (const folder of folders.sort().reverse()) rmdirSync(folder);
    return true;
  };
  await expect.poll(remove).toBe(true);
}
