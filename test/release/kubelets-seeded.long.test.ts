/**
 * What a GitOps controller and bad luck do to the chart: each round applies a few changes and faults without waiting for
 * their end. STRONGROOM_TEST_SEED draws other rounds.
 */
import { chmodSync, globSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { programVersion, SeededRandom } from '../../src/lib/index.ts';
import { unpackEarlierChart } from '../harness/kubernetes/helm.ts';
import { eventually, KubeletVault, WAIT } from '../harness/kubernetes/kubelet-vault.ts';
import type { Thing } from '../harness/kubernetes/places.ts';
import {
  hasKubelets,
  type RealCluster,
  startRealCluster,
} from '../harness/kubernetes/real-cluster.ts';
import { releaseFile } from '../harness/release.ts';

const ROUNDS = 5;
const KINDS = ['wrong value', 'update', 'scale', 'scale replicas', 'evict', 'lose volume'] as const;
/** The next step begins when the rollout is over, or after this time. */
const STEP_SECONDS_MAX = 20;

type Kind = (typeof KINDS)[number];
interface Wanted {
  readonly voters: number;
  readonly replicas: number;
  readonly update: number;
  readonly isWrong: boolean;
}
interface Step {
  readonly kind: Kind;
  readonly wanted: Wanted;
  readonly pod: string;
  readonly seconds: number;
}

const FIRST: Wanted = { voters: 3, replicas: 1, update: 0, isWrong: false };
const seed = Number(process.env['STRONGROOM_TEST_SEED'] ?? 11);

let cluster: RealCluster;
let vault: KubeletVault;
let chart: string;

function drawRounds(random: SeededRandom): readonly (readonly Step[])[] {
  const pick = <T>(items: readonly T[]) => items[random.below(items.length)] as T;
  let wanted = FIRST;
  return Array.from({ length: ROUNDS }, () => {
    wanted = { ...wanted, isWrong: false };
    const kinds = new Set<Kind>();
    // A majority's volumes survive, because a round loses at most one, and only of three voters or more.
    const possible = KINDS.filter((kind) => kind !== 'lose volume' || wanted.voters > 1);
    while (kinds.size < 3) kinds.add(pick(possible));
    const counts = (kinds.has('lose volume') ? [3, 5] : [1, 3, 5]).filter(
      (count) => count !== wanted.voters,
    );
    const lasting = Math.min(wanted.voters, 3);
    return [...kinds].map((kind) => {
      if (kind === 'wrong value') wanted = { ...wanted, isWrong: true };
      if (kind === 'update') wanted = { ...wanted, update: wanted.update + 1 };
      if (kind === 'scale') wanted = { ...wanted, voters: pick(counts) };
      if (kind === 'scale replicas') wanted = { ...wanted, replicas: 1 - wanted.replicas };
      const pod = `strongroom-${random.below(lasting)}`;
      return { kind, wanted, pod, seconds: 1 + random.below(STEP_SECONDS_MAX) };
    });
  });
}

function valuesOf({ voters, replicas, update, isWrong }: Wanted): Thing {
  const id = 1_000_640_000;
  return {
    server: {
      image: { tag: programVersion() },
      ha: { replicas: voters },
      readReplicas: replicas,
      annotations: { update: String(update) },
      config: { log: { level: isWrong ? 'loud' : 'info' } },
      seal: [{ name: 'dev', kind: 'dev', path: '/shared/dev.key' }],
      volumes: [{ name: 'shared', hostPath: { path: join(cluster.folder, 'shared') } }],
      volumeMounts: [{ name: 'shared', mountPath: '/shared' }],
      joinKeySecret: 'join',
      affinity: { podAntiAffinity: {} },
      resources: { requests: { cpu: '10m' } },
      auditStorage: { enabled: true },
      ingress: { enabled: true, hosts: [{ host: 'vault.example' }] },
      statefulSet: { securityContext: { pod: { runAsUser: id, runAsGroup: 0, fsGroup: id } } },
    },
  };
}

const apply = (wanted: Wanted) =>
  cluster.shell(
    `helm template strongroom '${chart}' --namespace vault --values - | kubectl apply -f -`,
    JSON.stringify(valuesOf(wanted)),
  );

async function take({ kind, wanted, pod, seconds }: Step): Promise<void> {
  if (kind === 'lose volume') await vault.loseVolumes(pod);
  else if (kind === 'evict') await evict(pod);
  else await apply(wanted);
  await cluster.shell(
    `kubectl rollout status statefulset/strongroom --timeout=${seconds}s || true`,
  );
}

/** Kubernetes may refuse. */
async function evict(pod: string): Promise<void> {
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: pod } };
  const script = `kubectl create --raw /api/v1/namespaces/vault/pods/${pod}/eviction -f - 2>&1 || true`;
  expect(await cluster.shell(script, JSON.stringify(eviction))).toMatch(
    /Success|disruption budget|not found/,
  );
}

async function rolledOut({ voters, replicas }: Wanted): Promise<void> {
  await cluster.shell(
    `kubectl rollout status statefulset/strongroom statefulset/strongroom-replica ${WAIT}`,
  );
  await vault.settled(voters, replicas);
}

async function takeRootToken(): Promise<void> {
  await eventually(() => vault.inPod('cat /var/lib/strongroom/init.json')).toContain('rootToken');
  vault.rootToken = JSON.parse(await vault.inPod('cat /var/lib/strongroom/init.json')).rootToken;
}

async function uninstall(): Promise<void> {
  await cluster.shell(`helm uninstall strongroom; kubectl wait --for=delete pod/strongroom-0 ${WAIT}
    kubectl delete pvc --all; rm shared/* volume-*/identity.json`);
}

/** Lost volumes stay on this machine, so this finds every cluster that any pod has ever founded. */
function clusterIds(): ReadonlySet<string> {
  const files = globSync(join(cluster.folder, 'volume-*', 'identity.json'));
  return new Set(files.map((file) => JSON.parse(readFileSync(file, 'utf8')).clusterId));
}

describe.runIf(hasKubelets())(`the chart on real kubelets, with the seed ${seed}`, () => {
  let hasFailed = false;

  beforeAll(async () => {
    chart = await releaseFile('chart');
    cluster = await startRealCluster(await releaseFile('image'));
    vault = await KubeletVault.open(cluster);
    mkdirSync(join(cluster.folder, 'shared'));
    chmodSync(join(cluster.folder, 'shared'), 0o777);
    await cluster.shell(
      'openssl rand -hex 32 | kubectl create secret generic join --from-file=join-key=/dev/stdin',
    );
  }, 1_800_000);
  afterAll(() => cluster?.[Symbol.asyncDispose]());
  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed, 'each step needs the ones before it');
    onTestFailed(async () => {
      hasFailed = true;
      await vault.printState();
    });
  });

  it('upgrades an installation of the earlier chart, but not its volumes, and uninstalls it', async () => {
    const earlier = join(cluster.folder, 'earlier');
    mkdirSync(earlier);
    const { statefulSet: _, ...server } = valuesOf({ ...FIRST, voters: 1, replicas: 0 }).server;
    const values = { server };
    await cluster.shell(
      `helm install strongroom '${unpackEarlierChart(earlier)}' --values -`,
      JSON.stringify(values),
    );
    await takeRootToken();
    const upgrade = `helm upgrade strongroom '${chart}' --reuse-values`;
    expect(await cluster.shell(`${upgrade} 2>&1 || true`)).toContain('--cascade=orphan');
    await cluster.shell(`${upgrade} --set server.auditStorage.enabled=false`);
    await rolledOut({ ...FIRST, voters: 1, replicas: 0 });
    await uninstall();
  });

  it('founds a cluster from its file, with its own certificate and without a root token', async () => {
    await cluster.shell(`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=vault -keyout own.key -out own.crt
      kubectl create secret tls own --cert own.crt --key own.key
      openssl rand -hex 16 | kubectl create secret generic ana --from-file=ana.password=/dev/stdin`);
    const { server } = valuesOf(FIRST);
    const policy =
      'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';
    const values = {
      cluster: {
        regions: [{ name: 'east', voters: ['strongroom-0.strongroom-internal.vault.svc'] }],
        api: { tls: { certificateFile: 'tls.crt', keyFile: 'tls.key' } },
        join: { keyFile: 'join-key', hosts: ['strongroom.vault.svc', 'localhost'] },
        seal: { slots: server.seal },
        settings: {
          'sys/policies/acl/administrator': { policy },
          'sys/auth/userpass': { type: 'userpass' },
          'auth/userpass/users/ana': {
            password: '@ana.password',
            token_policies: ['administrator'],
          },
        },
      },
      server: { ...server, filesFrom: ['own', 'ana'].map((name) => ({ secret: { name } })) },
    };
    await cluster.shell(`helm install strongroom '${chart}' --values -`, JSON.stringify(values));
    await eventually(() => cluster.shell('kubectl logs strongroom-0 -c strongroom')).toContain(
      'the root token is revoked',
    );
    expect(
      await cluster.shell('kubectl exec strongroom-0 -c strongroom -- strongroom status'),
    ).toMatch(/sealed +false/);
    await uninstall();
  });

  it('heals a first installation with a wrong value when that is corrected', async () => {
    await apply({ ...FIRST, isWrong: true });
    await eventually(() => cluster.shell('kubectl logs strongroom-0 -c strongroom')).toContain(
      'log.level',
    );
    await apply(FIRST);
    await takeRootToken();
    await rolledOut(FIRST);
    await cluster.shell(
      'kubectl exec strongroom-0 -c strongroom -- cat /var/lib/strongroom/tls/ca.pem > ca.pem',
    );
    await vault.startWriter();
    await vault.expectMoreWrites();
  });

  it('holds an update back while a voter is missing', async () => {
    const machines = '--selector kubernetes.io/hostname';
    await cluster.shell(`kubectl cordon ${machines}; kubectl delete pod strongroom-0
      kubectl rollout restart statefulset/strongroom`);
    await eventually(() => cluster.shell('kubectl logs strongroom-2 -c strongroom')).toContain(
      'no majority; strongroom-0 is unreachable',
    );
    await vault.expectMoreWrites('strongroom-1');
    await cluster.shell(`kubectl uncordon ${machines}`);
    await rolledOut(FIRST);
  });

  for (const steps of drawRounds(new SeededRandom(seed))) {
    const { wanted } = steps.at(-1) ?? { wanted: FIRST };
    const story = steps.map(({ kind, pod }) => (/evict|lose/.test(kind) ? `${kind} ${pod}` : kind));
    it(`stays one cluster with every write, and reaches ${wanted.voters} voters: ${story.join(', ')}`, async () => {
      for (const step of steps) await take(step);
      await apply({ ...wanted, isWrong: false });
      await rolledOut(wanted);
      expect(clusterIds().size).toBe(1);
      await vault.expectMoreWrites();
    });
  }

  it('lets its voters stop without waiting for each other once their names are deleted', async () => {
    await cluster.shell('kubectl delete service/strongroom-internal statefulset/strongroom');
    await cluster.shell('kubectl wait --for=delete pod --selector kind=voter --timeout=120s');
    expect(await cluster.shell('kubectl get pods --selector kind=voter --output name')).toBe('');
  });
});
