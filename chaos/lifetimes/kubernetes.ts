import { execFile } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '../../src/cli/local-cluster/index.ts';
import { KubernetesApi } from '../../src/delivery/kubernetes/index.ts';
import { POD_ACCOUNT } from '../../src/lib/index.ts';
import { makeOwnedFolder } from '../seeded/owned-folder.ts';
import { type Consumer, type ConsumerSetting, LOGINS, templatesOf } from './consumers.ts';
import { KUBERNETES_PROGRAMS, Program, writeFiles } from './program.ts';

/** The usual ports are free, because the search has a network of its own. */
const HOST = 'https://127.0.0.1:6443';
const CA_FILE = 'apiserver.crt';
const SERVER_FLAGS = `--etcd-servers=http://127.0.0.1:2379 --bind-address=127.0.0.1 --advertise-address=127.0.0.1
  --cert-dir=. --token-auth-file=tokens --authorization-mode=RBAC --endpoint-reconciler-type=none
  --service-account-key-file=key --service-account-signing-key-file=key --service-account-issuer=search
  --service-cluster-ip-range=10.96.0.0/24 --watch-cache=false --enable-priority-and-fairness=false`;
/** Shows the working folder where a pod has its service account, in a private mount namespace. */
const AS_POD = `mount -t tmpfs pod /var/run; mkdir -p ${dirname(POD_ACCOUNT)}; ln -s "$PWD" ${POD_ACCOUNT}; exec "$@"`;

/** A real kube-apiserver with our chart and no kubelets. All seeds share it, because it starts slowly. */
export class Kubernetes implements AsyncDisposable {
  readonly #folder = makeOwnedFolder('kubernetes');
  readonly #stack = new AsyncDisposableStack();

  async start(): Promise<void> {
    const folder = this.#folder;
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const key = privateKey.export({ type: 'sec1', format: 'pem' }).toString();
    writeFiles(folder, { key, tokens: 'admin,admin,admin,system:masters' });
    const start = (name: string, flags: string) =>
      new Program([join(KUBERNETES_PROGRAMS, name), ...flags.split(/\s+/)], {
        folder,
        logFile: join(folder, `${name}.log`),
      });
    this.#stack.use(start('etcd', '--unsafe-no-fsync'));
    this.#stack.use(start('kube-apiserver', SERVER_FLAGS));
    const isReady = 'test -e apiserver.key && kubectl get --raw /readyz || { sleep 2; false; }';
    await eventually(async () => (await this.#shell(isReady)) === 'ok', 'kube-apiserver is ready');
    await this.#shell(`
      helm template "${resolve('deploy/kubernetes/secrets-chart')}" -s templates/common.yaml -s templates/controller.yaml > chart.yaml
      kubectl create --validate=false -f chart.yaml
      kubectl create serviceaccount default`);
  }

  /** Starts the controller, with one SyncedSecret that restarts a Deployment. */
  async startSync(setting: ConsumerSetting): Promise<Consumer> {
    const { plan, operator, folder, program, stack } = setting;
    const ca = readFileSync(join(this.#folder, CA_FILE), 'utf8');
    const bound = {
      bound_service_account_names: 'default',
      bound_service_account_namespaces: 'default',
    };
    await operator.createLogin(plan, 'kubernetes', bound);
    await operator.write('auth/kubernetes/config', {
      kubernetes_host: HOST,
      kubernetes_ca_cert: ca,
      token_reviewer_jwt: await this.#shell('kubectl create token strongroom-reviewer'),
    });
    const synced = {
      apiVersion: 'secrets.strongroom/v1',
      kind: 'SyncedSecret',
      metadata: { name: 'app' },
      spec: {
        role: 'app',
        data: templatesOf(plan),
        restart: [{ kind: 'Deployment', name: 'app' }],
      },
    };
    writeFiles(this.#folder, { 'synced.json': JSON.stringify(synced) });
    await this.#shell(`
      kubectl delete --ignore-not-found syncedsecret/app secret/app deployment/app lease/strongroom-controller
      kubectl create deployment app --image=app
      kubectl create --validate=false -f synced.json`);
    const token = await this.#shell('kubectl create token strongroom-controller');
    writeFiles(folder, { 'ca.crt': ca, namespace: 'default', token });
    const api = stack.use(new KubernetesApi({ host: HOST, ca, token: () => 'admin' }));
    const get = (path: string): Promise<unknown> =>
      api.request(`Cannot read ${path}`, { method: 'GET', path });
    const env = {
      ...setting.env,
      KUBERNETES_SERVICE_HOST: '127.0.0.1',
      KUBERNETES_SERVICE_PORT: new URL(HOST).port,
    };
    const controller = [
      process.execPath,
      program,
      'kubernetes',
      'controller',
      '--metrics=127.0.0.1:0',
    ];
    return {
      process: new Program(['unshare', '--mount', 'sh', '-ec', AS_POD, 'sh', ...controller], {
        ...setting,
        env,
      }),
      credentials: [...LOGINS, 'certificate'],
      async held(credential) {
        const list = await get(
          '/api/v1/namespaces/default/secrets?fieldSelector=metadata.name=app',
        );
        const { items } = list as { items: { data?: Record<string, string> }[] };
        return atob(items[0]?.data?.[credential] ?? '');
      },
      async starts() {
        const deployment = await get('/apis/apps/v1/namespaces/default/deployments/app');
        return (deployment as { metadata: { generation: number } }).metadata.generation;
      },
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stack.disposeAsync();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #shell(script: string): Promise<string> {
    const kubectl = `kubectl() { command kubectl -s ${HOST} --certificate-authority ${CA_FILE} --token admin "$@"; }`;
    const { stdout } = await promisify(execFile)('sh', ['-ec', `${kubectl}\n${script}`], {
      cwd: this.#folder,
      env: { PATH: `${KUBERNETES_PROGRAMS}:${process.env['PATH']}`, HOME: this.#folder },
      timeout: 120_000,
    });
    return stdout.trim();
  }
}
