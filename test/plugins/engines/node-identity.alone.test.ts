import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Networks, type Payload, POD_ACCOUNT } from '../../../src/lib/index.ts';
import { isOwnCluster } from '../../../src/outbound/egress/index.ts';
import { kubernetes } from '../../../src/plugins/auth/index.ts';
import { knownRoot } from '../../../src/plugins/engines/aws/accounts.ts';
import { kinds as awsKinds } from '../../../src/plugins/engines/aws/records.ts';
import { kinds as azureKinds, knownAzure } from '../../../src/plugins/engines/azure/config.ts';
import { kinds as googleKinds, knownGoogle } from '../../../src/plugins/engines/google/config.ts';
import {
  awsEngine,
  azureEngine,
  googleEngine,
  serviceAccountEngine,
} from '../../../src/plugins/engines/index.ts';
import { closedEgress } from '../../../src/vault/egress/egress.ts';
import { defineOperation, MountRecords, revision } from '../../../src/vault/index.ts';
import { type ApiServer, startApiServer } from '../../harness/kubernetes/api-server.ts';
import { tenant, tenantOf } from '../../harness/tenant-of.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

// Kubernetes mounts the pod's token at a fixed path, where a test must not write.
vi.mock('../../../src/lib/program/pod-account.ts', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  POD_ACCOUNT: `${process.getBuiltinModule('node:os').tmpdir()}/pod-account-${process.pid}`,
}));

const REFUSAL = 'only the root namespace may use the identity of the node';

describe('in a pod', () => {
  const mount = 'kubernetes';
  const role = {
    mount,
    name: 'app',
    allowedKubernetesNamespaces: { items: ['shop'] },
    generatedRoleRules: '{"rules":[{"apiGroups":[""],"resources":["secrets"],"verbs":["get"]}]}',
  };
  let cluster: ApiServer;
  let v: VaultFixture;
  let asTenant: { readonly namespace: string; readonly token: string };
  const makeToken = (as: object) => v.call('serviceaccount.makeToken', { mount, name: 'app' }, as);

  beforeEach(async () => {
    if (!POD_ACCOUNT.includes('pod-account-')) throw new Error('The path was not replaced');
    cluster = await startApiServer();
    mkdirSync(POD_ACCOUNT);
    onTestFinished(() => rmSync(POD_ACCOUNT, { recursive: true }));
    writeFileSync(`${POD_ACCOUNT}/token`, cluster.token);
    writeFileSync(`${POD_ACCOUNT}/ca.crt`, cluster.ca);
    vi.stubEnv('KUBERNETES_SERVICE_HOST', new URL(cluster.host).hostname);
    vi.stubEnv('KUBERNETES_SERVICE_PORT', new URL(cluster.host).port);
    const allowed = new Networks(['127.0.0.1/32']);
    v = await startVault({
      allowAddresses: allowed,
      plugins: [serviceAccountEngine(), kubernetes()],
    });
    asTenant = { ...tenant, token: await tenantOf(v, [[mount, 'kubernetes']]) };
    await v.call('serviceaccount.putRole', role, asTenant);
  });
  afterEach(async () => {
    vi.unstubAllEnvs();
    await v[Symbol.asyncDispose]();
    await cluster[Symbol.asyncDispose]();
  });

  it("only mounts of the root namespace issue tokens with the pod's account", async () => {
    await expect(makeToken(asTenant)).rejects.toThrow(REFUSAL);
    await expect(v.call('serviceaccount.check', { mount }, asTenant)).rejects.toThrow(REFUSAL);
    for (const author of [asTenant, tenant]) {
      await v.call('serviceaccount.configure', { mount, kubernetesHost: cluster.host }, author);
      await expect(makeToken(asTenant)).rejects.toThrow(REFUSAL);
    }
    expect(cluster.requests).toEqual([]);
    await v.call('namespace.mount', { path: mount, type: 'kubernetes' });
    await v.call('serviceaccount.putRole', role);
    expect((await makeToken({})).serviceAccountToken).not.toBe('');
  });

  it("a profile grants the pod's account, and its leases are revoked after the grant has ended", async () => {
    const grant = (...items: readonly string[]) =>
      v.call('tenant.putProfile', { name: 'own', nodeIdentities: { items } });
    await grant('kubernetes');
    await v.call('tenant.putAssignment', { name: tenant.namespace, profile: 'own' });
    const { leaseId, serviceAccountName } = await makeToken(asTenant);
    await grant();
    await expect(makeToken(asTenant)).rejects.toThrow('node_identities');
    const account = `/api/v1/namespaces/shop/serviceaccounts/${serviceAccountName}`;
    expect(cluster.get(account)).toBeDefined();
    await v.call('lease.revoke', { leaseId }, asTenant);
    expect(cluster.get(account)).toBeUndefined();
  });

  it("a tenant's lease is revoked with the tenant's token, never with the pod's", async () => {
    const config = { mount, serviceAccountJwt: cluster.token };
    await v.call('serviceaccount.configure', config, asTenant);
    const { leaseId, serviceAccountName } = await makeToken(asTenant);
    const account = `/api/v1/namespaces/shop/serviceaccounts/${serviceAccountName}`;
    await v.call('serviceaccount.deleteConfig', { mount }, asTenant);
    await v.codeOf('lease.revoke', { leaseId }, asTenant);
    expect(cluster.get(account)).toBeDefined();
    await v.call('serviceaccount.configure', config, asTenant);
    await v.call('lease.revoke', { leaseId }, asTenant);
    expect(cluster.get(account)).toBeUndefined();
  });

  it("a deleted tenant's lease is not revoked with the pod's token", async () => {
    const config = { mount, serviceAccountJwt: cluster.token };
    await v.call('serviceaccount.configure', config, asTenant);
    const { serviceAccountName } = await makeToken(asTenant);
    await v.call('serviceaccount.deleteConfig', { mount }, asTenant);
    await v.call('namespace.delete', { path: tenant.namespace });
    v.vault.start();
    await expect
      .poll(async () => {
        v.clock.advance(1000);
        return (await v.call('lease.listStuck')).leases;
      })
      .toMatchObject([{ why: expect.stringContaining('Set service_account_jwt') }]);
    const leaseId = (await v.call('lease.listStuck')).leases[0]?.leaseId ?? '';
    expect(await v.codeOf('lease.revoke', { leaseId })).toBe('lease.not-ended');
    expect(
      cluster.get(`/api/v1/namespaces/shop/serviceaccounts/${serviceAccountName}`),
    ).toBeDefined();
  });

  it("the pod reviews a tenant's logins, but only at the API server's own port", async () => {
    const config = { kubernetesHost: cluster.host, kubernetesCaCert: cluster.ca };
    expect(await v.call('kubernetes.test', config, asTenant)).toMatchObject({ reviews: true });
    vi.stubEnv('KUBERNETES_SERVICE_PORT', '443');
    expect(await v.call('kubernetes.test', config, asTenant)).toMatchObject({ reviews: false });
  });

  it("the root namespace uses the pod's token at any port of the API server's host", async () => {
    vi.stubEnv('KUBERNETES_SERVICE_PORT', '443');
    const config = { kubernetesHost: cluster.host };
    expect(await v.call('kubernetes.test', config)).toMatchObject({ reviews: true });
    await v.call('namespace.mount', { path: mount, type: 'kubernetes' });
    await v.call('serviceaccount.configure', { mount, ...config });
    await v.call('serviceaccount.putRole', role);
    expect((await makeToken({})).serviceAccountToken).not.toBe('');
  });

  it("for a tenant, an address with another scheme, port, path or query is not the pod's cluster", () => {
    const name = 'https://kubernetes.default.svc';
    const own = [name, `${name}:443/`, `${name}.cluster.local`, `${cluster.host}/`];
    const others = [
      `${name}:444`,
      `${name}/api`,
      `${name}?`,
      `${name}#`,
      cluster.host.replace('https', 'http'),
    ];
    expect([...own, ...others].filter((one) => isOwnCluster(one, false))).toEqual(own);
    expect(others.filter((one) => isOwnCluster(one, true))).toEqual(others);
  });
});

describe.each([
  {
    engine: awsEngine({ environment: {} }),
    put: 'putRoot',
    config: {},
    kind: awsKinds.root,
    known: knownRoot,
  },
  {
    engine: googleEngine(),
    put: 'configure',
    config: { useInstanceIdentity: true },
    kind: googleKinds.config,
    known: knownGoogle,
  },
  {
    engine: azureEngine(),
    put: 'configure',
    config: { useManagedIdentity: true },
    kind: azureKinds.config,
    known: knownAzure,
  },
])("a tenant's mount of $engine.type", ({ engine, put, config, kind, known }) => {
  it("gets the node's identity from nobody", async () => {
    const v = await startVault({ plugins: [engine] });
    onTestFinished(async () => await v[Symbol.asyncDispose]());
    const request: Payload = { mount: 'cloud', ...config };
    for (const token of [await tenantOf(v, [['cloud', engine.type]]), v.rootToken])
      await expect(v.call(`${engine.type}.${put}`, request, { ...tenant, token })).rejects.toThrow(
        REFUSAL,
      );
  });

  it('can only revoke with it if an earlier release has stored that setting', async () => {
    const useStored = defineOperation({
      name: `${engine.type}.useStored`,
      summary: 'Stores the setting unchecked, and reads it as requests do',
      pathTemplate: '{mount}/use-stored',
      capability: 'update',
      engine: engine.type,
      request: { mount: { type: 'string', max: 64, about: 'The mount' } },
      response: { revision },
      run: {
        kind: 'write',
        handle(c) {
          new MountRecords(kind).write(c, ['config'], { ...config, isOutsideOnly: false });
          expect(() => known(c)).toThrow(REFUSAL);
          const egress = closedEgress.of(c.namespace.uuid).toRevoke({});
          const mount = { ...c.mount, egress };
          expect(known({ storage: c.storage, mount })).toBeDefined();
          return {};
        },
      },
    });
    const v = await startVault({ plugins: [{ ...engine, operations: [useStored] }] });
    onTestFinished(async () => await v[Symbol.asyncDispose]());
    const token = await tenantOf(v, [['cloud', engine.type]]);
    expect(await v.codeOf(useStored.name, { mount: 'cloud' }, { ...tenant, token })).toBe('ok');
  });
});
