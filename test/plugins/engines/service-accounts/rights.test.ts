import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { KubernetesApi } from '../../../../src/delivery/kubernetes/index.ts';
import { serviceAccountEngine } from '../../../../src/plugins/engines/index.ts';
import { startApiServer } from '../../../harness/kubernetes/api-server.ts';
import { startVault } from '../../../harness/vault.ts';

const page = readFileSync('docs/guides/engines/kubernetes-accounts.md', 'utf8');
const clusterRole = parse(/```yaml\n(.*?)```/s.exec(page)?.[1] ?? '');
const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const mount = 'kubernetes';

it('the engine needs only the rights that the manual lists, and grants what the role says', async () => {
  await using cluster = await startApiServer();
  const { host, ca } = cluster;
  const allow = (rules: object) =>
    cluster.put(`${RBAC}/clusterroles/accounts`, { ...clusterRole, rules });
  const subject = { kind: 'ServiceAccount', namespace: 'vault', name: 'vault' };
  cluster.put('/api/v1/namespaces/vault/serviceaccounts/vault', {});
  cluster.put(`${RBAC}/clusterrolebindings/accounts`, {
    roleRef: { kind: 'ClusterRole', name: 'accounts' },
    subjects: [subject],
  });
  await using v = await startVault({ plugins: [serviceAccountEngine()] });
  await v.call('namespace.mount', { path: mount, type: 'kubernetes' });
  await v.call('serviceaccount.configure', {
    mount,
    kubernetesHost: host,
    kubernetesCaCert: ca,
    serviceAccountJwt: cluster.tokenOf('vault', 'vault'),
  });
  await v.call('serviceaccount.putRole', {
    mount,
    name: 'app',
    allowedKubernetesNamespaces: { items: ['shop'] },
    generatedRoleRules: '{"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["list"]}]}',
    kubernetesRoleType: 'Role',
  });
  const make = () =>
    v.call('serviceaccount.makeToken', { mount, name: 'app', kubernetesNamespace: 'shop' });

  allow(clusterRole.rules.slice(0, -1));
  await expect(make()).rejects.toThrow('permissions that it does not have');
  allow(clusterRole.rules);
  const { serviceAccountToken, leaseId } = await make();
  using api = new KubernetesApi({ host, ca, token: () => String(serviceAccountToken) });
  const list = (namespace: string, plural: string) =>
    api.request('Cannot list', {
      method: 'GET',
      path: `/api/v1/namespaces/${namespace}/${plural}`,
    });
  expect(await list('shop', 'pods')).toMatchObject({ items: [] });
  await expect(list('shop', 'secrets')).rejects.toThrow('403');
  await expect(list('other', 'pods')).rejects.toThrow('403');
  await v.call('lease.revoke', { leaseId });
  await expect(list('shop', 'pods')).rejects.toThrow('401');
});
