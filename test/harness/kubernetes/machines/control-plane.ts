import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { HOST, jsonFile, SERVICES, shell, startDaemon, until } from './daemon.ts';

const STORE = 'http://127.0.0.1:2379';

/** Starts everything of Kubernetes but the kubelets, and writes `kubeconfig`, with all rights, to the working folder. */
export async function startControlPlane(): Promise<void> {
  await shell(`
    openssl genrsa -out accounts.key 2048
    openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=kubernetes -keyout server.key -out server.crt \
      -addext subjectAltName=IP:${HOST},IP:10.96.0.1,DNS:kubernetes.default.svc`);
  const token = randomUUID();
  writeFileSync('tokens.csv', `${token},admin,admin,"system:masters"\n`);
  const cluster = {
    server: `https://${HOST}:6443`,
    'certificate-authority': resolve('server.crt'),
  };
  const kubeconfig = jsonFile('kubeconfig', {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name: 'test', cluster }],
    users: [{ name: 'admin', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
    'current-context': 'test',
  });

  startDaemon('etcd', {
    'data-dir': 'etcd',
    'listen-client-urls': STORE,
    'advertise-client-urls': STORE,
    'unsafe-no-fsync': 'true',
  });
  startDaemon('kube-apiserver', {
    'etcd-servers': STORE,
    'bind-address': HOST,
    'advertise-address': HOST,
    'tls-cert-file': 'server.crt',
    'tls-private-key-file': 'server.key',
    'token-auth-file': 'tokens.csv',
    'authorization-mode': 'RBAC',
    'service-account-key-file': 'accounts.key',
    'service-account-signing-key-file': 'accounts.key',
    'service-account-issuer': 'https://kubernetes.default.svc',
    'service-cluster-ip-range': SERVICES,
    // The cache only costs time in a cluster this small.
    'watch-cache': 'false',
    'kubelet-preferred-address-types': 'InternalIP',
  });
  await until('kubectl get --raw /readyz');
  startDaemon('kube-controller-manager', {
    kubeconfig,
    'leader-elect': 'false',
    'service-account-private-key-file': 'accounts.key',
    'root-ca-file': 'server.crt',
    // On a busy machine, a late kubelet must not count as lost.
    'node-monitor-grace-period': '1h',
  });
  startDaemon('kube-scheduler', { kubeconfig, 'leader-elect': 'false' });
  // The size of the connection table is a setting of the whole machine, and 0 leaves it alone.
  startDaemon('kube-proxy', { kubeconfig, 'conntrack-max-per-core': '0', 'oom-score-adj': '0' });
  writeFileSync(
    'Corefile',
    `. {\n bind ${HOST}\n kubernetes cluster.local {\n kubeconfig ${kubeconfig} test\n }\n template ANY ANY svc {\n rcode NXDOMAIN\n }\n}\n`,
  );
  startDaemon('coredns', { conf: 'Corefile' });
}
