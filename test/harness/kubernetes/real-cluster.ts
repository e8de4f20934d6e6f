import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { hasRoot, requirement } from '../requirements.ts';
import { PATH, unpackPrograms } from './machines/programs.ts';

/** Where set-up installs Helm for tests without a cluster. */
export const KUBERNETES_PROGRAMS = resolve('node_modules/.kubernetes/bin');

const succeeds = (script: string) =>
  spawnSync('sh', ['-ec', script], { env: { PATH } }).status === 0;

export const hasKubelets = () =>
  hasRoot() &&
  requirement(
    'a kernel for kubelets',
    succeeds(`
      test -w /sys/fs/cgroup/memory/cgroup.procs
      grep -q overlay /proc/filesystems
      unshare --net --cgroup --mount --pid --fork test -e /proc/sys/net/bridge`),
    'use a machine with cgroup v1, namespaces, and the modules overlay and br_netfilter',
  ) &&
  requirement(
    'the tools that set up kubelets',
    succeeds('for name in micromamba apt-get ip iptables openssl curl; do command -v $name; done'),
    'install micromamba, iproute2, iptables, openssl and curl on Debian',
  );

export interface RealCluster extends AsyncDisposable {
  /** Pods can mount what is below it with `hostPath`. Deleted at the end. */
  readonly folder: string;
  /**
   * Runs a script in `folder` and in the cluster's network, with `kubectl` and `helm`.
   * @returns its standard output.
   * @throws Error with its error output if a command fails.
   */
  shell(script: string, input?: string): Promise<string>;
}

/**
 * Starts the cluster of `machines/main.ts`.
 * @param archive an image that every machine imports, besides `busybox:test`.
 */
export async function startRealCluster(archive: string): Promise<RealCluster> {
  unpackPrograms();
  const folder = mkdtempSync(join(tmpdir(), 'kubelets-'));
  // No other variables, because one might name a proxy or another cluster.
  const env = { PATH, HOME: folder, TMPDIR: folder, KUBECONFIG: join(folder, 'kubeconfig') };
  const machines = join(import.meta.dirname, 'machines');
  const enclosure = [basename(folder), '--net --ipc --pid --fork --mount-proc --kill-child'];
  const main = [process.execPath, join(machines, 'main.ts'), archive];
  const cluster = spawn(join(machines, 'enclose.sh'), [...enclosure, ...main], {
    cwd: folder,
    env,
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const exited = once(cluster, 'exit');
  await Promise.race([once(cluster.stdout, 'data'), exited]);
  if (cluster.exitCode !== null) throw new Error('Cannot start Kubernetes: see the errors above');
  const first = childOf(childOf(cluster.pid));
  return {
    folder,
    async shell(script, input = '') {
      // In the cluster's PID namespace, so that whatever a script leaves running ends with the cluster.
      const enter = [`--target=${first}`, '--net', '--pid', '--mount', '--wd'];
      const bash = ['bash', '-eo', 'pipefail', '-c', script];
      const running = promisify(execFile)('nsenter', [...enter, ...bash], { env });
      // A script may exit before it has read its input.
      running.child.stdin?.on('error', () => undefined).end(input);
      return (await running).stdout;
    },
    async [Symbol.asyncDispose]() {
      cluster.stdin.end();
      await exited;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

const childOf = (pid: number | undefined) =>
  Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));
