import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it, onTestFailed, vi } from 'vitest';
import { TestCluster } from '../../harness/cluster.ts';
import { KUBERNETES_PROGRAMS } from '../../harness/kubernetes/real-cluster.ts';
import { hasLoopbackNetwork, LoopbackNetwork } from '../../harness/loopback-network.ts';
import { requirement } from '../../harness/requirements.ts';
import { testIdentity } from '../../harness/tls.ts';
import { KMS_GUIDE, prepareKms, startKmsProvider } from './kms-setup.ts';

const hasKubernetes =
  requirement(
    'Kubernetes',
    existsSync(`${KUBERNETES_PROGRAMS}/kube-apiserver`),
    'install micromamba',
  ) && hasLoopbackNetwork();
const SLOWLY = { interval: 3_000, timeout: 240_000 };

it.runIf(hasKubernetes)(
  'kube-apiserver stores only ciphertext, and reads it after a rotation, a restart and the loss of a version',
  async () => {
    await using vault = await TestCluster.start({ voters: 1 });
    const kms = await prepareKms(vault);
    let provider = await startKmsProvider(kms.args);
    await using network = await LoopbackNetwork.start();
    const { shell, restart } = await startControlPlane(network, kms.sample('encryption.yaml'));
    const create = (name: string) =>
      shell(`kubectl create secret generic ${name} --from-literal=password=plaintext-${name}`);
    const stored = (name: string) => shell(`etcdctl get /registry/secrets/default/${name}`);
    const passwords = async () =>
      (await shell("kubectl get secrets first second -o 'jsonpath={..password}'"))
        .split(' ')
        .map(atob);
    let probes = 0;
    const untilWritesUse = (version: number) =>
      vi.waitFor(async () => {
        await shell('kubectl get --raw /healthz/kms-providers');
        await create(`probe-${++probes}`);
        expect(await stored(`probe-${probes}`)).toContain(`strongroom:v${version}:`);
      }, SLOWLY);

    const pod = resolve('deploy/kubernetes/kms/pod.yaml');
    await shell('kubectl create serviceaccount default -n kube-system');
    expect(await shell(`kubectl create --validate=strict -f "${pod}"`)).toContain('created');
    await create('first');
    expect(await stored('first')).toContain('k8s:enc:kms:v2:strongroom:');

    await kms.shell(
      'strongroom operator snapshot save v1.snapshot; strongroom transit rotate kubernetes',
    );
    await untilWritesUse(2);
    await create('second');
    expect(await stored('first')).toContain('strongroom:v1:');
    expect(await stored('second')).toContain('strongroom:v2:');

    // The API server still has its connection.
    provider.interrupt();
    expect((await provider.ended()).status).toBe(0);
    await vault.node(1).stop('SIGKILL');
    provider = await startKmsProvider(kms.args);
    await vault.node(1).start();
    await restart();
    expect(await passwords()).toEqual(['plaintext-first', 'plaintext-second']);

    // The guide's rescue, after a restore has removed version 2.
    await kms.shell('strongroom operator snapshot restore v1.snapshot --no-carry-forward --yes');
    await vi.waitFor(
      () =>
        expect(shell('kubectl get --raw /healthz/kms-providers')).rejects.toThrow(
          'has lost the key',
        ),
      SLOWLY,
    );
    await kms.shell('strongroom transit rotate kubernetes; strongroom transit rotate kubernetes');
    await untilWritesUse(3);
    await shell(KMS_GUIDE.find(({ text }) => text.startsWith('kubectl'))?.text ?? '');
    await restart();
    expect(await passwords()).toEqual(['plaintext-first', 'plaintext-second']);

    const database = readFileSync(join(network.home, 'default.etcd/member/snap/db'));
    expect(database.includes('/registry/secrets/default/first')).toBe(true);
    expect(database.includes('plaintext-')).toBe(false);
    expect(database.includes(btoa('plaintext'))).toBe(false);
  },
);

/** Starts etcd and kube-apiserver on their usual ports, which are free in this network. */
async function startControlPlane(network: LoopbackNetwork, encryption: string) {
  const files = {
    ...(await testIdentity()),
    encryption,
    tokens: 'test,admin,admin,system:masters',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(network.home, name), text);
  const env = { PATH: `${KUBERNETES_PROGRAMS}:${process.env['PATH']}` };
  const shell = async (script: string) => {
    const kubectl =
      'command kubectl -s https://127.0.0.1:6443 --certificate-authority ca --token test';
    const args = ['-eo', 'pipefail', '-c', `kubectl() { ${kubectl} "$@"; }\n${script}`];
    const { status, stdout, stderr } = await network.run('bash', args, { env });
    if (status !== 0) throw new Error(`${script}: ${stderr}`);
    return stdout;
  };
  let log = '';
  onTestFailed(() => void process.stderr.write(log.slice(-3_000)));
  const start = async () => {
    const flags = `--etcd-servers=http://127.0.0.1:2379 --bind-address=127.0.0.1 --advertise-address=127.0.0.1
      --endpoint-reconciler-type=none --service-cluster-ip-range=10.96.0.0/24 --watch-cache=false
      --tls-cert-file=certificate --tls-private-key-file=privateKey --token-auth-file=tokens
      --service-account-key-file=certificate --service-account-signing-key-file=privateKey
      --service-account-issuer=test --encryption-provider-config=encryption`;
    const child = network.spawn('kube-apiserver', flags.split(/\s+/), { env });
    child.stderr?.on('data', (text: Buffer) => {
      log += text.toString();
    });
    await vi.waitFor(
      async () => child.exitCode ?? (await shell('kubectl get --raw /readyz')),
      SLOWLY,
    );
    expect(child.exitCode).toBeNull();
    return child;
  };
  network.spawn('etcd', [], { env, stdio: 'ignore' });
  let server = await start();
  const restart = async () => {
    server.kill('SIGKILL');
    await once(server, 'exit');
    server = await start();
  };
  return { shell, restart };
}
