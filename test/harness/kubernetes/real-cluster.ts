import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { requirement } from '../requirements.ts';
import type { Thing } from './places.ts';

/** Where set-up installs Kubernetes. */
export const KUBERNETES_PROGRAMS = resolve('node_modules/.kubernetes/bin');
const run = promisify(execFile);

export const hasKubernetes = requirement(
  "Kubernetes' control plane",
  existsSync(join(KUBERNETES_PROGRAMS, 'kube-apiserver')) &&
    process.getuid?.() === 0 &&
    spawnSync('unshare', ['--net', 'true']).status === 0,
  'install micromamba, and run the tests as root',
);

export interface RealCluster extends AsyncDisposable {
  /** Deleted at the end. */
  readonly folder: string;
  /** The URL of the API server, for pods. */
  readonly host: string;
  kubectl(...args: readonly string[]): Promise<string>;
  helm(...args: readonly string[]): Promise<string>;
  /** Runs commands that use `kubectl` and `helm`, in the given folder. */
  shell(script: string, cwd: string): Promise<string>;
  /** An object as the API server has it. */
  get(...args: readonly string[]): Promise<Thing>;
  /** Creates objects, or changes them. */
  apply(...objects: readonly Thing[]): Promise<void>;
  /** Runs a program in the main container of a pod, such as `web-1` or `shop/web-1`. @throws Error with its output if it fails. */
  exec(pod: string, ...command: readonly string[]): Promise<string>;
}

/**
 * Starts the cluster of `machines/main.ts`.
 * @param usual the namespace of pods that `exec` names without one.
 */
export async function startRealCluster(usual: string): Promise<RealCluster> {
  const folder = mkdtempSync(join(tmpdir(), 'strongroom-kubernetes-'));
  const main = resolve('test/harness/kubernetes/machines/main.ts');
  // All its processes end with the first one.
  const apart = ['--net', '--pid', '--mount-proc', '--fork', '--kill-child'];
  const cluster = spawn(
    'unshare',
    [...apart, process.execPath, main, KUBERNETES_PROGRAMS, folder],
    { stdio: ['pipe', 'pipe', 'inherit'] },
  );
  const lines = createInterface({ input: cluster.stdout })[Symbol.asyncIterator]();
  const next = async () => {
    const { value } = await lines.next();
    if (value === undefined) throw new Error('The cluster has ended');
    return JSON.parse(value) as Thing;
  };
  const { kubeconfig, host } = await next();
  const inside = async (program: string, args: readonly string[], cwd?: string) => {
    const enter = [`--net=/proc/${cluster.pid}/ns/net`, program];
    const PATH = `${KUBERNETES_PROGRAMS}:${process.env['PATH']}`;
    const options = {
      cwd,
      env: { ...process.env, PATH, KUBECONFIG: kubeconfig },
      maxBuffer: 64 * 1024 * 1024,
    };
    return (await run('nsenter', [...enter, ...args], options)).stdout;
  };
  let last = Promise.resolve<unknown>(undefined);
  return {
    folder,
    host,
    kubectl: (...args) => inside('kubectl', args),
    helm: (...args) => inside('helm', args),
    shell: (script, cwd) => inside('bash', ['-eo', 'pipefail', '-c', script], cwd),
    get: async (...args) => JSON.parse(await inside('kubectl', ['get', '-o', 'json', ...args])),
    async apply(...items) {
      const file = join(folder, 'apply.json');
      writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
      await inside('kubectl', ['apply', '-f', file]);
    },
    async exec(of, ...command) {
      const [pod, namespace = usual] = of.split('/').reverse();
      const turn = last.then(async () => {
        cluster.stdin.write(`${JSON.stringify({ namespace, pod, command })}\n`);
        return await next();
      });
      last = turn.catch(() => undefined);
      const { status, output } = await turn;
      if (status !== 0)
        throw new Error(`${command.join(' ')} in ${pod} ended with ${status}: ${output}`);
      return output;
    },
    async [Symbol.asyncDispose]() {
      cluster.stdin.end();
      await once(cluster, 'exit');
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
