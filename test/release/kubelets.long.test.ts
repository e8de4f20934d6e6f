import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { programVersion } from '../../src/lib/index.ts';
import {
  expectHealedWithoutRunner,
  expectHsmOutageSurvivesRestart,
  expectStandardDayPasses,
  expectStopAtLimit,
  type Installation,
} from '../harness/game-day.ts';
import { eventually, KubeletVault, WAIT } from '../harness/kubernetes/kubelet-vault.ts';
import type { Thing } from '../harness/kubernetes/places.ts';
import {
  hasKubelets,
  type RealCluster,
  startRealCluster,
} from '../harness/kubernetes/real-cluster.ts';
import { samplesOf, stepsOf } from '../harness/manual/samples.ts';
import { releaseFile } from '../harness/release.ts';

const IMAGE = `strongroom:${programVersion()}`;

let cluster: RealCluster;
let chart: string;
/** What `helm install` printed. */
let notes: string;
let vault: KubeletVault;

/** Runs a script on the operator's machine. */
const sh = (script: string, input?: string) => cluster.shell(script, input);
const inPod = (script: string) => vault.inPod(`cd /shared; ${script}`, 'strongroom-2');
const apply = (...items: readonly Thing[]) =>
  sh('kubectl apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
const upgrade = (flags: string) => sh(`helm upgrade strongroom '${chart}' --reuse-values ${flags}`);

/** The commands in the chart's notes that contain these words. */
const noted = (words: RegExp) =>
  notes
    .split('\n')
    .filter((line) => line.startsWith('  ') && words.test(line))
    .join('\n');

/** The operator has only the manual's Role, and their machine cannot resolve the names of pods. */
const installation: Installation = {
  sh: (script) =>
    sh(
      `export PATH=$PWD/bin:$PATH STRONGROOM_ADDR=localhost:8200 STRONGROOM_CACERT=ca.pem KUBECONFIG=$PWD/limited\n${script}`,
    ),
  leftovers: () =>
    sh(`kubectl get pods -o jsonpath='{.items[*].status.ephemeralContainerStatuses[*].state.running}'
      for node in $(grep -ls 'server.-c./etc/strongroo[m]' /proc/[0-9]*/cmdline | cut -d/ -f3); do
        nsenter --target $node --net --mount /usr/sbin/nft list tables || echo restarting
        ls /proc/$node/root/tmp/strongroom-chaos 2> /dev/null || true
      done`),
};

describe.runIf(hasKubelets())('the release on real kubelets', () => {
  let hasFailed = false;

  beforeAll(async () => {
    chart = await releaseFile('chart');
    cluster = await startRealCluster(await releaseFile('image'));
    vault = await KubeletVault.open(cluster);
  }, 1_800_000);
  afterAll(() => cluster?.[Symbol.asyncDispose]());
  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed, 'each step needs the ones before it');
    onTestFailed(async () => {
      hasFailed = true;
      await vault.printState();
    });
  });

  it('starts with `helm install`, and initialises itself with an HSM', async () => {
    const shared = join(cluster.folder, 'shared');
    mkdirSync(shared);
    chmodSync(shared, 0o777);
    writeFileSync(join(shared, 'softhsm.conf'), 'directories.tokendir = /shared\n', {
      mode: 0o644,
    });
    const volumes = [
      { name: 'shared', hostPath: { path: shared } },
      { name: 'pin', secret: { secretName: 'pin', defaultMode: 0o400 } },
    ];
    const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/${name}` }));
    const createToken = {
      name: 'token',
      image: IMAGE,
      command: 'softhsm2-util --init-token --free --label vault --pin 123456 --so-pin 654321'.split(
        ' ',
      ),
      env: [{ name: 'SOFTHSM2_CONF', value: '/shared/softhsm.conf' }],
      volumeMounts,
    };
    await sh(`kubectl create secret generic pin --from-literal=pin=123456
      kubectl wait --for=create serviceaccount/default ${WAIT}`);
    const spec = { restartPolicy: 'Never', volumes, containers: [createToken] };
    await apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'token' }, spec });
    await eventually(() => sh('kubectl get pod token')).toMatch(/ (?:Completed|Error) /);
    expect(await sh('kubectl logs token')).toContain('The token has been initialized');

    const module = '/usr/lib/softhsm/libsofthsm2.so';
    const server = {
      seal: [{ name: 'hsm', kind: 'pkcs11', module, token: 'vault', pinFile: '/pin/pin' }],
      resources: { requests: { cpu: '100m' } },
      extraEnvironmentVars: { SOFTHSM2_CONF: '/shared/softhsm.conf' },
      volumes,
      volumeMounts,
    };
    notes = await sh(`helm install strongroom '${chart}' --values -`, JSON.stringify({ server }));
    await sh(`kubectl rollout status statefulset/strongroom ${WAIT}`);
    vault.rootToken = JSON.parse(await sh(noted(/init\.json/))).rootToken;
    await vault.settled(3);
  });

  it('lets an operator log in as its notes say, through `kubectl port-forward`', async () => {
    const script = `
      strongroom() { '${process.execPath}' '${resolve('dist/cli/main.js')}' "$@"; }
      trap 'kill $!' EXIT
      ${noted(/ca\.pem|port-forward/).replace('8200 &', '8200 > /dev/null &')}
      curl --silent --retry 60 --retry-connrefused --retry-delay 1 --cacert ca.pem https://localhost:8200/v1/sys/seal-status
      ${noted(/strongroom login/)} -
      strongroom kv put secret/first a=1`;
    await sh(script, vault.rootToken);
    expect(await sh('kubectl exec strongroom-1 -- strongroom status')).toMatch(/sealed +false/);
  });

  it('finds in the dry run of a game day that Pod Security would refuse its containers', async () => {
    const manual = samplesOf(readFileSync('docs/guides/game-days/targets.md', 'utf8'));
    const rules = parse(manual.find(({ text }) => text.includes('apiGroups'))?.text ?? '');
    await apply({
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'Role',
      metadata: { name: 'chaos' },
      rules,
    });
    await sh(`kubectl create serviceaccount chaos
      kubectl create rolebinding chaos --role=chaos --serviceaccount=vault:chaos
      cp kubeconfig limited
      kubectl --kubeconfig=limited config set-credentials admin --token=$(kubectl create token chaos --duration=3h)`);
    const label = 'kubectl label namespace vault pod-security.kubernetes.io/enforce';
    await sh(`install -D '${await releaseFile('executable')}' bin/strongroom; ${label}=baseline
      while sleep 2; do kubectl port-forward strongroom-2 8200 || true; done > /dev/null 2>&1 &`);
    await eventually(() => installation.sh('strongroom chaos target strict.yaml')).toContain(
      'Wrote',
    );
    expect(
      await installation.sh(
        'strongroom chaos day --target strict.yaml --dry-run || echo status $?',
      ),
    ).toMatch(/violates PodSecurity.*status 3/s);
    await sh(`${label}-`);
  });

  it('passes the standard game day without hooks', () => expectStandardDayPasses(installation));

  it('keeps the HSM from a container that restarts during its outage', () =>
    expectHsmOutageSurvivesRestart(installation));

  it("is healthy again after a game day's runner was killed", () =>
    expectHealedWithoutRunner(installation));

  it('stops a game day whose clients suffer more than allowed', () =>
    expectStopAtLimit(installation));

  it("loses no write when the leader's pod is deleted", async () => {
    await vault.startWriter();
    await vault.expectMoreWrites();
    await eventually(async () => {
      const leader = (await vault.members()).find(({ role }) => role === 'leader');
      return await sh(`kubectl delete pod ${leader?.name}`);
    }).toContain('deleted');
    await vault.settled(3);
    await vault.expectMoreWrites();
  });

  it('readmits a pod that has lost its volume', async () => {
    // The first pod is the one that could found a second cluster.
    await vault.loseVolumes('strongroom-0');
    await vault.settled(3);
    await vault.expectMoreWrites();
  });

  it('loses no write in an upgrade, after which the certificates have the new hosts', async () => {
    // Five voters have to fit on three machines later.
    const term = { weight: 1, podAffinityTerm: { topologyKey: 'kubernetes.io/hostname' } };
    const affinity = {
      podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [term] },
    };
    const server = { affinity, service: { hosts: ['vault.example'] } };
    await upgrade(`--set-json 'server=${JSON.stringify(server)}'`);
    await sh(`kubectl rollout status statefulset/strongroom ${WAIT}`);
    await vault.settled(3);
    await vault.expectMoreWrites();
    await vault.stopWriter();
    const askEachPod = `
      for ip in $(kubectl get pods -l app=strongroom -o jsonpath='{.items[*].status.podIP}'); do
        curl -sS --cacert ca.pem --resolve vault.example:8200:$ip https://vault.example:8200/v1/sys/seal-status
      done`;
    await eventually(async () => (await sh(askEachPod)).match(/"sealed":false/g)).toHaveLength(3);
  });

  it('recovers from the loss of two volumes as the manual says', async () => {
    await inPod('strongroom operator snapshot save backup');
    await vault.loseVolumes('strongroom-0', 'strongroom-1');
    const readme = readFileSync('deploy/kubernetes/README.md', 'utf8');
    const [command] =
      /(?<=kubectl exec -it POD -- )strongroom operator recover[^`]+/.exec(readme) ?? [];
    // It changes nothing while the remaining node still counts on its leader.
    await eventually(() => inPod(`${command} --yes`)).toContain('The cluster continues');
    await vault.settled(3);
    await vault.expectNoLostWrite();
  });

  it('scales down and up, whether a member is removed by hand or by the leader', async () => {
    await upgrade('--set server.ha.replicas=5');
    await vault.settled(5);
    await inPod('strongroom operator members remove strongroom-4');
    const restarted =
      "kubectl get pod strongroom-4 -o jsonpath='{.status.containerStatuses[0].restartCount}'";
    // Twice, so the removal has outlasted a restart.
    await eventually(async () => Number(await sh(restarted))).toBeGreaterThan(1);
    await upgrade('--set server.ha.replicas=3');
    await vault.settled(3);
    await upgrade('--set server.ha.replicas=5');
    await vault.settled(5);
    await vault.expectNoLostWrite();
  });

  it("creates credentials for the cluster with its pods' own account", async () => {
    const manual = samplesOf(readFileSync('docs/guides/engines/kubernetes-accounts.md', 'utf8'));
    await apply(parse(manual.find(({ language }) => language === 'yaml')?.text ?? ''));
    await sh(`kubectl create namespace shop
      kubectl create clusterrolebinding accounts --clusterrole=strongroom-accounts --serviceaccount=vault:strongroom`);
    await inPod(`strongroom secrets enable kubernetes
      strongroom write kubernetes/roles/pods allowed_kubernetes_namespaces=shop \
        generated_role_rules='{"rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}]}'`);
    const token = await inPod(
      'strongroom write -field=service_account_token kubernetes/creds/pods kubernetes_namespace=shop',
    );
    await eventually(() => sh(`kubectl auth can-i list pods -n shop --token=${token}`)).toBe(
      'yes\n',
    );
    expect(await sh(`kubectl auth whoami --token=${token}`)).toContain(
      'system:serviceaccount:shop:',
    );
  });

  it("checks a login with the caller's own token, if its pods' account may not review tokens", async () => {
    const jwt = await sh(`kubectl create serviceaccount job -n shop > /dev/null
      kubectl create clusterrolebinding job --clusterrole=system:auth-delegator --serviceaccount=shop:job > /dev/null
      kubectl create token job -n shop`);
    await inPod(`strongroom auth enable -path=own kubernetes
      strongroom write auth/own/config kubernetes_host=https://kubernetes.default.svc
      strongroom write auth/own/role/job bound_service_account_names=job bound_service_account_namespaces=shop`);
    expect(await inPod(`strongroom write auth/own/login role=job jwt=${jwt}`)).toContain('token');
  });

  it('delivers secrets and their changes by injector and controller as the manual says', async () => {
    const samples = samplesOf(readFileSync('docs/guides/delivery/kubernetes-pods.md', 'utf8'));
    const sample = (words: string) => samples.find(({ text }) => text.includes(words))?.text ?? '';
    const text = (sample('helm install') + sample('auth enable'))
      .replace(/(?<=helm install \S+ )\S+/, `'${await releaseFile('secrets-chart')}'`)
      .replace(/(?<=image=)\S+/, IMAGE)
      .replace('vault.example:8200', 'strongroom.vault.svc:8200')
      .replace('cluster.example:6443', 'kubernetes.default.svc');
    await sh('cp ca.pem shared');
    for (const { command } of stepsOf({ language: 'sh', text }))
      await (/^(?:helm|kubectl) /.test(command)
        ? sh(`cd shared; umask 022; ${command}`)
        : inPod(command));
    await inPod('strongroom kv put secret/shop/db user=app password=first');

    const metadata = { name: 'web', namespace: 'shop' };
    const labels = { app: 'web' };
    const { annotations } = parse(sample('agent-inject-template')).metadata;
    const secretKeyRef = { name: 'shop-db', key: 'DATABASE_URL' };
    const container = {
      name: 'web',
      image: 'busybox:test',
      securityContext: { runAsUser: 1000 },
      env: [{ name: 'DATABASE_URL', valueFrom: { secretKeyRef } }],
    };
    const spec = {
      serviceAccountName: 'web',
      terminationGracePeriodSeconds: 1,
      containers: [container],
    };
    // Fails until the API server reaches the injector.
    await eventually(() =>
      apply(
        { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
        parse(sample('kind: SyncedSecret')),
        { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, annotations }, spec },
      ),
    ).toContain('pod/web');
    const template = { metadata: { labels }, spec };
    await apply({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { selector: { matchLabels: labels }, template },
    });
    const arrives = async (password: string) => {
      const url = `postgres://app:${password}@db/shop`;
      await eventually(() => sh('kubectl exec -n shop web -c web -- cat /vault/secrets/db')).toBe(
        url,
      );
      await eventually(() =>
        sh("kubectl exec -n shop deployment/web -- sh -c 'echo $DATABASE_URL'"),
      ).toBe(`${url}\n`);
    };
    await arrives('first');
    // A sync that replaces objects drops the injector's certificate.
    await sh(`kubectl patch mutatingwebhookconfiguration strongroom-injector --type=json \
      --patch '[{"op": "remove", "path": "/webhooks/0/clientConfig/caBundle"}]'`);
    const second = { ...metadata, name: 'second', annotations };
    await eventually(() =>
      apply({ apiVersion: 'v1', kind: 'Pod', metadata: second, spec }),
    ).toContain('created');
    // The file changes in the running pod. The variable changes because the deployment is restarted.
    await inPod('strongroom kv put secret/shop/db user=app password=second');
    await arrives('second');
    expect(await sh('kubectl get syncedsecret shop-db -n shop')).toContain('True');
  });
});
