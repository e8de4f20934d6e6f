import {
  chmodSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import {
  hasKubernetes,
  type RealCluster,
  startRealCluster,
} from '../harness/kubernetes/real-cluster.ts';
import { samplesOf, stepsOf } from '../harness/manual/samples.ts';

const namespace = 'vault';
const vault = 'strongroom.vault.svc:8200';
const CA = '/var/lib/strongroom/tls/ca.pem';

describe.runIf(hasKubernetes)('a cluster in Kubernetes', () => {
  let cluster: RealCluster;
  /** All pods see it as /shared, like a disk in a network. */
  let shared: string;
  let rootToken = '';
  const strongroom = (script: string, pod = 'strongroom-0') =>
    cluster.exec(
      pod,
      'sh',
      '-euc',
      `export STRONGROOM_ADDR=${vault} STRONGROOM_CACERT=${CA} STRONGROOM_TOKEN=${rootToken}; ${script}`,
    );
  const rolledOut = (name: string, of = namespace) =>
    cluster.kubectl('rollout', 'status', name, '-n', of, '--timeout=300s');
  const chart = (verb: string, ...flags: readonly string[]) =>
    cluster.helm(verb, 'strongroom', 'deploy/kubernetes/chart', '-n', namespace, ...flags);

  beforeAll(async () => {
    cluster = await startRealCluster(namespace);
    shared = join(cluster.folder, 'shared');
    mkdirSync(shared);
    chmodSync(shared, 0o777);
    await cluster.kubectl('create', 'namespace', namespace);
  });
  afterAll(async () => {
    await cluster?.[Symbol.asyncDispose]();
  });

  it('starts with `helm install`, and initialises itself', async () => {
    const server = {
      seal: [{ name: 'dev', kind: 'dev', path: '/shared/dev.key' }],
      volumes: [{ name: 'shared', hostPath: { path: shared } }],
      volumeMounts: [{ name: 'shared', mountPath: '/shared' }],
    };
    await chart('install', `--set-json=server=${JSON.stringify(server)}`);
    await rolledOut('statefulset/strongroom');
    const out = '/var/lib/strongroom/init.json';
    await expect.poll(() => strongroom(`cat ${out}`).catch(String)).toContain('rootToken');
    rootToken = JSON.parse(await strongroom(`cat ${out}; rm ${out}`)).rootToken;
    expect(await strongroom('strongroom status')).toMatch(/sealed +false/);
  });

  it('loses no write while its nodes are updated, one after the other', async () => {
    const env = { STRONGROOM_ADDR: vault, STRONGROOM_CACERT: '/shared/ca.pem' };
    await strongroom(`cp ${CA} /shared/ca.pem`);
    await cluster.apply({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'writer', namespace },
      spec: {
        volumes: [{ name: 'shared', hostPath: { path: shared } }],
        containers: [
          {
            name: 'writer',
            image: 'strongroom:0.2.0',
            command: [
              'sh',
              '-c',
              'n=0; until [ -e /shared/end ]; do n=$((n+1)); strongroom kv put secret/log/$n n=$n && echo $n >> /shared/written; done; sleep 600',
            ],
            env: Object.entries({ ...env, STRONGROOM_TOKEN: rootToken }).map(([name, value]) => ({
              name,
              value,
            })),
            volumeMounts: [{ name: 'shared', mountPath: '/shared' }],
          },
        ],
      },
    });
    const written = () =>
      readdirSync(shared).includes('written')
        ? readFileSync(join(shared, 'written'), 'utf8').trim().split('\n')
        : [];
    await expect.poll(() => written().length).toBeGreaterThan(2);
    await chart('upgrade', '--reuse-values', '--set', 'server.annotations.release=next');
    await rolledOut('statefulset/strongroom');
    const before = written().length;
    await expect.poll(() => written().length).toBeGreaterThan(before);
    writeFileSync(join(shared, 'end'), '');
    const stored = new Set((await strongroom('strongroom kv list secret/log')).split(/\s+/));
    expect(written().filter((one) => !stored.has(one))).toEqual([]);
    await cluster.kubectl('delete', 'pod', 'writer', '-n', namespace, '--now');
  });

  it('readmits a node that has lost its volume', async () => {
    await strongroom('strongroom kv put secret/kept a=1');
    await cluster.kubectl('delete', 'pvc', 'data-strongroom-1', '-n', namespace, '--wait=false');
    await cluster.kubectl('delete', 'pod', 'strongroom-1', '-n', namespace);
    await expect
      .poll(() =>
        cluster
          .kubectl('wait', '--for=condition=Ready', 'pod/strongroom-1', '-n', namespace)
          .catch(String),
      )
      .toContain('condition met');
    const read = 'strongroom kv get -field=a secret/kept';
    expect((await strongroom(read, 'strongroom-1')).trim()).toBe('1');
    // It came back as itself, not as a fourth one.
    const members = await strongroom('strongroom operator members list --format json');
    expect(members.match(/"strongroom-\d"/g)?.sort()).toEqual(
      [0, 1, 2].map((at) => `"strongroom-${at}"`),
    );
  });

  it('delivers secrets and their changes to pods as the manual says', async () => {
    const [install = '', trust = '', annotated = '', synced = ''] = samplesOf(
      readFileSync('docs/kubernetes.md', 'utf8'),
    ).map(({ text }) =>
      text
        .replace('vault.example:8200', vault)
        .replace('https://cluster.example:6443', cluster.host),
    );
    await strongroom(`cp ${CA} /shared/ca.pem`);
    symlinkSync(resolve('deploy'), join(shared, 'deploy'));
    for (const { command } of stepsOf({ language: 'sh', text: install + trust }))
      if (/^(?:helm|kubectl) /.test(command)) await cluster.shell(command, shared);
      else await strongroom(`cd /shared; ${command}`);
    await strongroom('strongroom kv put secret/shop/db user=app password=first');
    await rolledOut('deployment/strongroom-injector', 'strongroom');
    await cluster.kubectl('create', 'namespace', 'shop');
    const metadata = { name: 'web', namespace: 'shop' };
    const labels = { app: 'web' };
    const { annotations } = parse(annotated).metadata;
    const secretKeyRef = { name: 'shop-db', key: 'DATABASE_URL' };
    const container = {
      name: 'web',
      image: 'debian',
      command: ['sleep', 'infinity'],
      securityContext: { runAsUser: 1000 },
      env: [{ name: 'DATABASE_URL', valueFrom: { secretKeyRef } }],
    };
    const spec = { serviceAccountName: 'web', containers: [container] };
    await cluster.apply({ apiVersion: 'v1', kind: 'ServiceAccount', metadata }, parse(synced));
    // Unlike a kubelet, the machines of this cluster don't wait for a missing Secret.
    await expect.poll(() => cluster.kubectl('get', 'secrets', '-n', 'shop')).toContain('shop-db');
    await cluster.apply(
      { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, annotations }, spec },
      {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata,
        spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
      },
    );
    const variables = async () => {
      const { items } = await cluster.get('pods', '-n', 'shop', '-l', 'app=web');
      const texts: string[] = [];
      for (const { metadata: pod } of items)
        texts.push(
          await cluster.exec(`shop/${pod.name}`, 'printenv', 'DATABASE_URL').catch(String),
        );
      return texts;
    };
    const file = () => cluster.exec('shop/web', 'cat', '/vault/secrets/db').catch(String);
    const arrives = async (password: string) => {
      const url = `postgres://app:${password}@db/shop`;
      await expect.poll(file).toBe(url);
      await expect.poll(variables).toContain(`${url}\n`);
    };
    await arrives('first');
    // The file changes in the running pod. The variable changes because the deployment is restarted.
    await strongroom('strongroom kv put secret/shop/db user=app password=second');
    await arrives('second');
  });
});
