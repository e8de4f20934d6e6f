import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { runController, runInjector } from '../../../src/delivery/kubernetes/index.ts';
import { chartNamespace as namespace, renderedChart } from '../../harness/kubernetes/chart.ts';
import { hasKubectl, kubectlOf } from '../../harness/kubernetes/kubectl.ts';
import { startVaultInCluster } from './vault-in-cluster.ts';

const synced = `
apiVersion: secrets.strongroom/v1
kind: SyncedSecret
metadata: { name: db, namespace: shop }
spec: { role: shop, serviceAccountName: web, path: secret/shop/db }
`;
const pod = (annotation: string) => `
apiVersion: v1
kind: Pod
metadata:
  name: web
  namespace: shop
  annotations:
    vault.hashicorp.com/agent-inject: 'true'
    vault.hashicorp.com/${annotation}
spec: { serviceAccountName: web, containers: [{ name: app, image: app }] }
`;

it.skipIf(!hasKubectl)(
  'requests made with kubectl are carried out, and their results are shown there',
  async () => {
    const end = new AbortController();
    await using all = await startVaultInCluster('strongroom-controller', async (cluster) => {
      const chart = renderedChart().map((one) => stringify(one));
      const { status, err } = await kubectlOf(cluster)('apply -f -', chart.join('---\n'));
      expect({ status, err }).toEqual({ status: 0, err: '' });
    });
    const kubectl = kubectlOf(all.cluster);
    const done = runController({ ...all.ports, audience: '' }, end.signal);
    await all.put('shop/db', { user: 'shop' });

    expect((await kubectl('apply -f -', synced)).out).toMatch('db created');
    await expect
      .poll(async () => (await kubectl('get syncedsecrets -n shop')).out, { interval: 200 })
      .toMatch(/^db +True +The Secret is in sync with the vault$/m);
    const { out } = await kubectl('get secret db -n shop -o jsonpath={.data.user}');
    expect(Buffer.from(out, 'base64').toString()).toBe('shop');
    const wrong = await kubectl('apply -f -', synced.replace('role: shop', 'role: []'));
    expect(wrong.err).toMatch('spec.role');
    await kubectl('delete syncedsecret db -n shop');
    expect((await kubectl('get secret db -n shop')).err).toMatch('NotFound');
    end.abort();
    await done;
  },
);

it.skipIf(!hasKubectl)('kubectl shows what is wrong with the annotations of a pod', async () => {
  const name = 'strongroom-injector';
  const end = new AbortController();
  await using all = await startVaultInCluster(name);
  const kubectl = kubectlOf(all.cluster);
  let done: Promise<void> | undefined;
  const port = await new Promise<number>((resolve, reject) => {
    const options = {
      ...all.ports,
      settings: { image: 'strongroom:1', addresses: ['https://vault:8200'], ca: undefined },
      service: { namespace, name },
      listen: { host: '127.0.0.1', port: 0 },
      onListening: resolve,
    };
    done = runInjector(options, end.signal);
    done.catch(reject);
  });
  all.cluster.services.set(`${namespace}/${name}`, port);
  const refused = await kubectl('apply -f -', pod('agent-inject-secret-db: secret/shop/db'));
  expect(refused.err).toMatch('vault.hashicorp.com/role: it is required');
  const made = await kubectl(
    'apply -f -',
    pod('role: shop').replace('role:', 'imagine: x\n    vault.hashicorp.com/role:'),
  );
  expect(made.err).toMatch('imagine has no effect');
  expect(made.out).toMatch('pod/web created');
  end.abort();
  await done;
});
