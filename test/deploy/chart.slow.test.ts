import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { chartSchemaFiles } from '../../scripts/chart-schema.ts';
import { parseMembers } from '../../src/server/config/cluster-file.ts';
import { parseNodeConfig } from '../../src/server/config/index.ts';
import { startApiServer } from '../harness/kubernetes/api-server.ts';
import { ChartPods } from '../harness/kubernetes/chart-pods.ts';
import {
  CHART,
  hasHelm,
  helm,
  helmTemplate,
  helmTemplateAt,
  objectIn,
  unpackEarlierChart,
} from '../harness/kubernetes/helm.ts';
import type { Thing } from '../harness/kubernetes/places.ts';
import { clusterFileOfPage, samplesIn } from '../harness/production/manual.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const chartWith = (server: Thing) => helmTemplate({ server });
const podWith = (server: Thing) => objectIn(chartWith(server), 'StatefulSet').spec.template;
const notesWith = (values: Thing) =>
  helm(['install', 'strongroom', CHART, '--dry-run=client'], values).split('NOTES:')[1];
const kindsWith = (objects: readonly Thing[], words: RegExp) =>
  new Set(objects.filter((one) => words.test(JSON.stringify(one))).map(({ kind }) => kind));

function configIn(objects: readonly Thing[], pod = 'strongroom-0') {
  const { data } = objects.find(({ kind }) => kind === 'ConfigMap');
  return parseNodeConfig(data[`${pod}.yaml`], pod);
}

const hsm = (name: string) => ({
  name,
  kind: 'pkcs11',
  module: '/m.so',
  token: name,
  pinFile: 'pin',
});
const cluster = {
  regions: [
    { name: 'east', voters: [0, 1, 2].map((at) => `east-${at}.east.example`) },
    {
      name: 'west',
      voters: ['west-0.west.example'],
      replicas: ['west-replica-0.west.example'],
      slots: ['west'],
      backups: null,
      api: { tlsMin: '1.2' },
    },
    {
      name: 'north',
      replicas: ['2001:db8::1', { host: 'n.example', api: { listen: '0.0.0.0:443' } }],
    },
  ],
  join: { keyFile: 'join-key', hosts: ['localhost', 'west.vault.svc', 'east.vault.svc'] },
  api: { tls: { certificateFile: 'tls.crt', keyFile: 'tls.key' } },
  seal: { slots: [hsm('east'), hsm('west'), { name: 'shares', kind: 'shamir' }] },
  audit: { files: [{ name: 'main', path: '/var/lib/strongroom/own.log' }] },
  backups: { to: 's3://bucket/vault', everyMs: 86_400_000 },
};

it("the chart's schema follows from its values and the node's own", () => {
  for (const [file, text] of chartSchemaFiles())
    expect(JSON.parse(readFileSync(file, 'utf8'))).toEqual(JSON.parse(text));
});

describe.runIf(hasHelm)('the chart of a cluster', () => {
  it('is what Helm expects, like the other chart', () => {
    expect(helm(['lint', CHART, 'deploy/kubernetes/secrets-chart'])).toContain('0 chart(s) failed');
  });

  it('labels and places its pods as the values say', () => {
    const server = {
      extraLabels: { 'azure.workload.identity/use': 'true' },
      annotations: { team: 'bank' },
      affinity: { podAntiAffinity: {} },
      priorityClassName: 'high',
    };
    for (const { spec } of chartWith(server).filter(({ kind }) => kind === 'StatefulSet'))
      expect(spec.template).toMatchObject({
        metadata: {
          labels: { ...spec.selector.matchLabels, ...server.extraLabels },
          annotations: server.annotations,
        },
        spec: { affinity: server.affinity, priorityClassName: 'high' },
      });
  });

  it('replaces the pods for a changed configuration, but not for other numbers of pods', () => {
    const config = { log: { level: 'debug' } };
    const usual = podWith({});
    expect(podWith({ config })).not.toEqual(usual);
    expect(podWith({ readReplicas: 2, ha: { replicas: 5 } })).toEqual(usual);
    const off = { includeConfigAnnotation: false };
    expect(podWith({ ...off, config })).toEqual(podWith(off));
  });

  it("lets a variable of the values replace the chart's own, because Kubernetes rejects duplicates", () => {
    const [{ env }] = podWith({
      extraEnvironmentVars: { STRONGROOM_ADDR: 'vault.example:8200' },
      extraSecretEnvironmentVars: [
        { envName: 'STRONGROOM_CACERT', secretName: 'ca', secretKey: 'path' },
      ],
    }).spec.containers;
    const names = env.map(({ name }: Thing) => name);
    expect(names).toEqual([...new Set(names)]);
    expect(env).toContainEqual({ name: 'STRONGROOM_ADDR', value: 'vault.example:8200' });
  });

  it("mounts the account's token unless that is switched off", () => {
    expect(podWith({}).spec.automountServiceAccountToken).toBe(true);
    const serviceAccount = { automountToken: false };
    expect(podWith({ serviceAccount }).spec.automountServiceAccountToken).toBe(false);
  });

  it('opens KMIP ports only if they are enabled', () => {
    expect(kindsWith(chartWith({}), /kmip/)).toEqual(new Set());
    const all = chartWith({
      kmip: { enabled: true, mount: 'keys', alsoListen: [{ port: 5697, listener: 'next' }] },
    });
    for (const port of [/kmip/, /:5697\b/])
      expect(kindsWith(all, port)).toEqual(
        new Set(['ConfigMap', 'StatefulSet', 'Service', 'NetworkPolicy']),
      );
    expect(configIn(all).kmip?.alsoListen).toMatchObject([
      { listen: '0.0.0.0:5697', mount: 'keys', namespace: '', listener: 'next' },
    ]);
  });

  it('lets nobody reach the metrics if no namespace is named for them, and other regions reach its nodes', () => {
    const peersFrom = [{ ipBlock: { cidr: '10.1.0.0/16' } }];
    const policy = objectIn(chartWith({ metricsFrom: [], peersFrom }), 'NetworkPolicy');
    expect(JSON.stringify(policy)).not.toContain('metrics');
    expect(policy.spec.ingress.at(-1)).toMatchObject({
      from: [{ podSelector: {} }, ...peersFrom],
      ports: [{ port: 'peer' }],
    });
  });

  it('refers only to its own objects', () => {
    const all = helmTemplate({
      server: { auditStorage: { enabled: true }, ingress: { enabled: true } },
      serverTelemetry: { serviceMonitor: { enabled: true } },
    });
    const sets = all.filter(({ kind }) => kind === 'StatefulSet');
    expect(sets.map(({ metadata }) => metadata.name)).toEqual(['strongroom', 'strongroom-replica']);
    for (const { spec } of sets) {
      const pod = spec.template.spec;
      expect(objectIn(all, 'Service', spec.serviceName).metadata.labels).toEqual(
        objectIn(all, 'ServiceMonitor').spec.selector.matchLabels,
      );
      expect(objectIn(all, 'ServiceAccount', pod.serviceAccountName)).toBeDefined();
      const volumes: Thing[] = [...pod.volumes, ...spec.volumeClaimTemplates];
      const known = volumes.map(({ name, metadata }) => name ?? metadata.name);
      for (const container of [...pod.initContainers, ...pod.containers])
        for (const { name } of container.volumeMounts) expect(known).toContain(name);
      const sources = volumes.flatMap(({ secret, configMap }) => [
        ...(secret ? [objectIn(all, 'Secret', secret.secretName)] : []),
        ...(configMap ? [objectIn(all, 'ConfigMap', configMap.name)] : []),
      ]);
      expect(sources).not.toContain(undefined);
    }
    const [{ backend }] = objectIn(all, 'Ingress').spec.rules[0].http.paths;
    expect(objectIn(all, 'Service', backend.service.name).spec.ports).toMatchObject([
      backend.service.port,
    ]);
    expect(configIn(all).audit.files).toMatchObject([{ path: '/var/log/strongroom/audit.log' }]);
    for (const { metadata } of all) expect(metadata.namespace).toBe('vault');
  });

  it('runs further containers, under other user ids or those of OpenShift', () => {
    const client = { name: 'hsm', image: 'hsm' };
    const { spec } = podWith({
      extraContainers: [client],
      extraInitContainers: [{ ...client, name: 'first' }],
      statefulSet: {
        securityContext: { pod: { runAsUser: 1_000_640_000 }, container: 'runAsGroup: 7' },
      },
    });
    expect(spec).toMatchObject({
      securityContext: { runAsUser: 1_000_640_000, runAsNonRoot: true },
      initContainers: [{ name: 'configure' }, { name: 'first' }],
      containers: [{ securityContext: { runAsGroup: 7, readOnlyRootFilesystem: true } }, client],
    });
    expect(JSON.stringify(helmTemplate({ global: { openshift: true } }))).not.toContain('10001');
  });

  it('merges settings into its own, and refuses those that would break the pods', () => {
    const api = { tlsMin: '1.2', tls: { certificateFile: 'a', keyFile: 'b' } };
    expect(configIn(chartWith({ config: { api } })).api).toMatchObject({
      ...api,
      listen: '0.0.0.0:8200',
    });
    for (const config of [{ dataDir: '/tmp' }, { name: 'a' }, { peer: { listen: '0.0.0.0:1' } }])
      expect(() => chartWith({ config })).toThrow('leave them out');
  });

  it('asks read replicas and other releases before it founds a cluster', () => {
    const join = { addresses: ['west.example:8200'] };
    const server = { ha: { replicas: 1 }, readReplicas: 1, config: { join, bootstrap: true } };
    expect(configIn(chartWith(server))).toMatchObject({
      bootstrap: true,
      join: {
        addresses: [
          'strongroom-0.strongroom-internal.vault.svc:8200',
          'west.example:8200',
          'strongroom-replica-0.strongroom-internal.vault.svc:8200',
        ],
      },
    });
    expect(configIn(chartWith({ readReplicas: 40 })).join?.addresses).toHaveLength(32);
  });

  it('founds no cluster in a release that joins another one', () => {
    const config = { join: { addresses: ['east.example:8200'] } };
    expect(() => chartWith({ config })).toThrow('the same join key');
    const all = chartWith({ config, joinKeySecret: 'shared', domain: 'west.example' });
    expect(configIn(all)).toMatchObject({
      bootstrap: false,
      peer: { advertise: 'strongroom-0.west.example:8201' },
    });
    expect(JSON.stringify(all)).not.toContain('operator init');
  });

  it('gives each pod the configuration that the cluster file gives that member', () => {
    const members = parseMembers(JSON.stringify(cluster), 'test');
    for (const region of ['east', 'west']) {
      const server = { region, joinKeySecret: 'shared' };
      const all = helmTemplate({ cluster, server }, { release: region });
      const own = members.filter(({ config }) => config.region === region);
      const sets = all.filter(({ kind }) => kind === 'StatefulSet');
      expect(sets[0].spec.replicas + sets[1].spec.replicas).toBe(own.length);
      for (const { config } of own) {
        const { join: found, ...others } = configIn(all, config.name);
        const { join: wanted, ...rest } = config;
        expect(others).toEqual(rest);
        expect(new Set(found?.addresses)).toEqual(new Set(wanted?.addresses));
        expect(found?.hosts).toEqual(wanted?.hosts);
      }
    }
  });

  it('renders the production cluster, but not without the volumes for its audit log and backups', () => {
    const page = 'operations/production-kubernetes.md';
    const [pods, values] = samplesIn(page, 'yaml').map(({ text }) => parse(text));
    const render = (changes: Thing) =>
      helmTemplate(
        {
          cluster: { ...parse(clusterFileOfPage()), ...pods },
          server: { ...values.server, region: 'west', ...changes },
        },
        { release: 'west' },
      );
    const { slots } = configIn(render({}), 'west-replica-0').seal;
    expect(slots.map(({ name }) => name)).toEqual(['hsm-west', 'shares']);
    expect(() => render({ auditStorage: { enabled: false } })).toThrow(
      'write to /var/log/strongroom/audit.log',
    );
    expect(() => render({ volumeMounts: [] })).toThrow('write to /mnt/backups/strongroom');
  });

  it.each([
    [{ cluster: { ...cluster, log: { levle: 'debug' } } }, 'levle'],
    [{ cluster: { ...cluster, log: { level: 'loud' } } }, 'must be one of'],
    [{ cluster: { seal: cluster.seal } }, 'regions'],
    [
      { cluster: { ...cluster, join: {} } },
      'keyFile: join-key, hosts: [east.vault.svc, localhost]',
    ],
    [{ cluster, server: { seals: [] } }, 'does not know these values: server.seals'],
    [{ cluster, server: { region: 'south' } }, 'no such region'],
    [{ cluster, server: { region: 'west' } }, 'write east-replica-0.west.example instead'],
  ])('refuses the mistake %# beside a cluster file', (values, words) => {
    expect(() => helmTemplate(values, { release: 'east' })).toThrow(words);
  });

  it('refuses unknown values, and so does the other chart', () => {
    const values = {
      ui: { enabled: true },
      server: {
        backups: { to: '/backups' },
        config: { log: { levle: 'debug' } },
        seal: [{ ...hsm('a'), pin: 'x' }],
        annotations: { any: 'name' },
        resources: { limits: { cpu: 1 } },
      },
    };
    const unknown = 'server.backups, server.config.log.levle, server.seal.pin, ui';
    expect(() => helmTemplate(values)).toThrow(`does not know these values: ${unknown}\n`);
    const chart = 'deploy/kubernetes/secrets-chart';
    expect(() => helmTemplate({ vault: { adress: 'a:8200' } }, { chart })).toThrow('adress');
  });

  it.each([
    ['its defaults', {}],
    [
      'the defaults of 0.4.0',
      { valuesVersion: 1, server: { protectMajority: { waitSeconds: 604_800 } } },
    ],
  ])('protects the majority for ten minutes with %s', (_, values) => {
    const pods = helmTemplate(values)
      .filter(({ kind }) => kind === 'StatefulSet')
      .map(({ spec }) => spec.template.spec);
    expect(pods.map((pod) => pod.terminationGracePeriodSeconds)).toEqual([600, 30]);
    expect(JSON.stringify(pods[0])).toContain('STRONGROOM_MEMBERS_FILE');
  });

  it('refuses an audit volume that Kubernetes would not add to installed pods', async () => {
    await using server = await startApiServer();
    const installed = objectIn(chartWith({}), 'StatefulSet');
    server.put('/apis/apps/v1/namespaces/strongroom/statefulsets/strongroom', {
      spec: installed.spec,
    });
    const upgrade = helmTemplateAt(server, CHART, 'server.auditStorage.enabled=true');
    await expect(upgrade).rejects.toThrow('--cascade=orphan');
  });

  it('refuses fewer voters while the installed pods would stop at once', () => {
    const chart = temporaryFolder();
    cpSync(CHART, chart, { recursive: true });
    // Without a cluster, `lookup` finds nothing, so this copy looks into the values.
    const file = join(chart, 'templates', 'nodes.yaml');
    const lookups = /lookup "\S+" ("\w+") \$\.Release\.Namespace \$\w+/g;
    writeFileSync(
      file,
      readFileSync(file, 'utf8').replace(lookups, 'get $$.Values.server.nodeSelector $1'),
    );
    const unprotected = { protectMajority: { enabled: false } };
    const [earlier, current] = [unprotected, {}].map((server) =>
      objectIn(chartWith(server), 'StatefulSet'),
    );
    const upgrade = (set: Thing, pods: Thing, replicas: number, server = {}) => {
      const nodeSelector = { StatefulSet: set, Pod: pods.spec.template };
      return helmTemplate({ server: { ...server, ha: { replicas }, nodeSelector } }, { chart });
    };
    for (const set of [earlier, current])
      expect(() => upgrade(set, earlier, 1)).toThrow('Upgrade with 3 voters first');
    expect(() => upgrade(earlier, earlier, 3)).not.toThrow();
    expect(() => upgrade(earlier, earlier, 1, unprotected)).not.toThrow();
    expect(() => upgrade(current, current, 1)).not.toThrow();
  });

  it('lets the first pod wait for pods of which only the volume is left', async () => {
    await using server = await startApiServer();
    const claim = (pod: string, spec: Thing) =>
      server.put(`/api/v1/namespaces/strongroom/persistentvolumeclaims/data-${pod}`, { spec });
    for (const pod of ['strongroom-0', 'strongroom-2', 'strongroom-replica-0', 'strongroom-b-1'])
      claim(pod, { volumeName: pod });
    // This pod was never scheduled.
    claim('strongroom-1', {});
    const text = await helmTemplateAt(server, CHART, 'server.ha.replicas=1');
    const listed = /addresses\.json: .*/.exec(text)?.[0].match(/strongroom[\w-]*-\d/g);
    expect(listed).toEqual(['strongroom-0', 'strongroom-2', 'strongroom-replica-0']);
  });

  it('renders without any pod', () => {
    const all = chartWith({ ha: { replicas: 0 } });
    expect(objectIn(all, 'ConfigMap').data['addresses.json']).toBe('[]');
  });

  it('keeps `bootstrap: false` beside a cluster file', () => {
    const server = { config: { bootstrap: false }, joinKeySecret: 'shared' };
    const all = helmTemplate({ cluster, server }, { release: 'east' });
    expect(configIn(all, 'east-0').bootstrap).toBe(false);
  });

  it('moves the audit file only in pods with its volume', async () => {
    const pods = await ChartPods.open();
    const own = () => readFileSync(join(pods.folder, 'strongroom-1', 'etc', 'node.yaml'), 'utf8');
    const mountPath = temporaryFolder();
    const server = { auditStorage: { enabled: true, mountPath } };
    await pods.apply({ server });
    expect(objectIn(chartWith(server), 'ConfigMap').data['node.yaml']).not.toContain(mountPath);
    await pods.create('strongroom-1');
    const config = parseNodeConfig(own(), 'test');
    expect(config.join?.addresses).toHaveLength(3);
    expect(config.audit.files).toMatchObject([{ path: `${mountPath}/audit.log` }]);
  });

  it('advises a ceremony if there are both an HSM and shares', () => {
    expect(notesWith({ server: { seal: cluster.seal.slots } })).toContain('with a ceremony');
  });

  it('upgrades an installation of 0.3.0, also with only the values of that release', () => {
    const earlier = unpackEarlierChart(temporaryFolder());
    const reused = temporaryFolder();
    // This is what `helm upgrade --reuse-values` renders.
    cpSync(CHART, reused, { recursive: true });
    cpSync(join(earlier, 'values.yaml'), join(reused, 'values.yaml'));
    const values = {
      server: { readReplicas: 1, kmip: { enabled: true }, service: { hosts: ['a.example'] } },
    };
    const [before, after] = [earlier, reused].map((chart) => helmTemplate(values, { chart }));
    for (const { kind, metadata, spec } of before ?? []) {
      const now = objectIn(after ?? [], kind, metadata.name);
      expect({ ...now.spec, template: {} }).toEqual({ ...spec, template: {} });
    }
    // A pod of the earlier revision fills in this file.
    const [old, fresh] = [before, after].map((objects) => {
      const text: string = objectIn(objects ?? [], 'ConfigMap').data['node.yaml'];
      const filled = parse(
        text.replaceAll('@POD@', 'a').replace('@KIND@', 'voter').replace('@FIRST@', 'true'),
      );
      filled.join.addresses.length = 3;
      return parseNodeConfig(JSON.stringify(filled), 'test');
    });
    expect(fresh).toEqual(old);
  });

  it("starts a cluster that initialises itself, with the pods' own commands", async () => {
    const pods = await ChartPods.open();
    await pods.apply({ server: { ha: { replicas: 1 }, readReplicas: 1, seal: [pods.slot] } });
    const names = ['strongroom-0', 'strongroom-replica-0'];
    await pods.create(...names);
    await pods.initialised();
    await pods.expectMembers(...names);
  });
});
