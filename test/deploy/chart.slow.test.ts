import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { freePorts } from '../../src/cli/local-cluster/index.ts';
import { connect } from '../../src/client/index.ts';
import { chartNamespace, renderedChart, valuesOf } from '../harness/kubernetes/chart.ts';
import type { Thing } from '../harness/kubernetes/places.ts';
import { KUBERNETES_PROGRAMS } from '../harness/kubernetes/real-cluster.ts';
import { requirement } from '../harness/requirements.ts';
import { Strongroom } from '../harness/strongroom-process.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const values = valuesOf('chart');
const chartWith = (server: Thing) =>
  renderedChart({ ...values, server: { ...values.server, ...server } }, 'chart');
const helm = `${KUBERNETES_PROGRAMS}/helm`;
const hasHelm = requirement('Helm', existsSync(helm), 'install micromamba');

it.runIf(hasHelm)('the charts are what Helm expects', () => {
  const charts = ['deploy/kubernetes/chart', 'deploy/kubernetes/secrets-chart'];
  const { status, stdout } = spawnSync(helm, ['lint', ...charts], { encoding: 'utf8' });
  expect({ status, stdout }).toMatchObject({ status: 0 });
});

it.runIf(hasHelm)('Helm renders the chart of a cluster as these tests do', () => {
  const server = {
    readReplicas: 1,
    joinKeySecret: 'own',
    extraLabels: { 'azure.workload.identity/use': 'true' },
    annotations: { team: 'bank' },
    affinity: { podAntiAffinity: {} },
    priorityClassName: 'high',
    metricsFrom: [],
    kmip: { ...values.server.kmip, enabled: true, alsoListen: [{ port: 5697, listener: 'next' }] },
  };
  const command = ['template', 'strongroom', 'deploy/kubernetes/chart', '-n', chartNamespace];
  const { stdout } = spawnSync(helm, [...command, `--set-json=server=${JSON.stringify(server)}`], {
    encoding: 'utf8',
  });
  const rendered = parseAllDocuments(stdout).map((one) => one.toJS() as Thing);
  const all = chartWith(server);
  expect(rendered).toHaveLength(all.length);
  expect(rendered).toEqual(expect.arrayContaining([...all]));
  for (const { spec } of rendered.filter(({ kind }) => kind === 'StatefulSet'))
    expect(spec.template).toMatchObject({
      metadata: {
        labels: { ...spec.selector.matchLabels, ...server.extraLabels },
        annotations: server.annotations,
      },
      spec: { affinity: server.affinity, priorityClassName: 'high' },
    });
});

it('a changed configuration replaces the pods, and more read replicas do not', () => {
  const podWith = (server: Thing) =>
    chartWith(server).find(({ kind }) => kind === 'StatefulSet')?.spec.template;
  const config = { ...values.server.config, log: { level: 'debug' } };
  expect(podWith({ config })).not.toEqual(podWith({}));
  expect(podWith({ readReplicas: 2 })).toEqual(podWith({}));
  const off = { includeConfigAnnotation: false };
  expect(podWith({ ...off, config })).toEqual(podWith(off));
});

it("a variable of the values replaces the chart's own, because Kubernetes rejects duplicates", () => {
  const all = chartWith({
    extraEnvironmentVars: { STRONGROOM_ADDR: 'vault.example:8200' },
    extraSecretEnvironmentVars: [
      { envName: 'STRONGROOM_CACERT', secretName: 'ca', secretKey: 'path' },
    ],
  });
  const [{ env }] =
    all.find(({ kind }) => kind === 'StatefulSet')?.spec.template.spec.containers ?? [];
  expect(env.map(({ name }: Thing) => name)).toEqual([
    'POD',
    'STRONGROOM_INSTANCE_ID',
    'STRONGROOM_ADDR',
    'STRONGROOM_CACERT',
  ]);
});

it.each([
  [{}, true],
  [{ automountToken: false }, false],
])("with the account settings %o, mounting the account's token is %s", (settings, isMounted) => {
  const all = chartWith({ serviceAccount: { annotations: {}, ...settings } });
  const pod = all.find(({ kind }) => kind === 'StatefulSet')?.spec.template.spec;
  expect(pod.automountServiceAccountToken).toBe(isMounted);
});

it('the KMIP port is closed unless it is enabled', () => {
  const withPort = (server: Thing) =>
    chartWith(server)
      .filter((one) => JSON.stringify(one).includes('kmip'))
      .map(({ kind }) => kind);
  expect(withPort({})).toEqual([]);
  expect(new Set(withPort({ kmip: { ...values.server.kmip, enabled: true } }))).toEqual(
    new Set(['ConfigMap', 'StatefulSet', 'Service', 'NetworkPolicy']),
  );
});

it('a second KMIP port serves the same mount with another listener', () => {
  const all = chartWith({
    kmip: { enabled: true, mount: 'keys', alsoListen: [{ port: 5697, listener: 'next' }] },
  });
  const withPort = all.filter((one) => /:5697\b/.test(JSON.stringify(one)));
  expect(new Set(withPort.map(({ kind }) => kind))).toEqual(
    new Set(['ConfigMap', 'StatefulSet', 'Service', 'NetworkPolicy']),
  );
  const configs = Object.values<string>(withPort.find(({ kind }) => kind === 'ConfigMap')?.data);
  expect(configs.join()).toMatch(/5697'\s+mount: "keys"\s+namespace: ""\s+listener: "next"/);
});

it('nobody reaches the metrics if no namespace is named for them', () => {
  const policy = chartWith({ metricsFrom: [] }).find(({ kind }) => kind === 'NetworkPolicy');
  expect(JSON.stringify(policy)).not.toContain('metrics');
});

it('the chart of a cluster refers only to its own objects', () => {
  const all = chartWith({ readReplicas: 2 });
  const names = (kind: string) =>
    all.filter((one) => one.kind === kind).map(({ metadata }) => metadata.name);
  expect(names('StatefulSet')).toEqual(['strongroom', 'strongroom-replica']);
  for (const { spec } of all.filter(({ kind }) => kind === 'StatefulSet')) {
    const pod = spec.template.spec;
    expect(names('Service')).toContain(spec.serviceName);
    expect(names('ServiceAccount')).toContain(pod.serviceAccountName);
    const volumes: Thing[] = [...pod.volumes, ...spec.volumeClaimTemplates];
    const known = volumes.map(({ name, metadata }) => name ?? metadata.name);
    for (const container of [...pod.initContainers, ...pod.containers])
      for (const { name } of container.volumeMounts) expect(known).toContain(name);
    const given = volumes.flatMap(({ secret, configMap }) => [secret?.secretName, configMap?.name]);
    const there = [...names('Secret'), ...names('ConfigMap')];
    expect(given.filter((name) => name !== undefined && !there.includes(name))).toEqual([]);
  }
  for (const { metadata } of all) expect(metadata.namespace).toBe(chartNamespace);
});

it("the pods' own commands start a cluster that initialises itself", async () => {
  const folder = temporaryFolder();
  const pods = ['strongroom-0', 'strongroom-1', 'strongroom-2', 'strongroom-replica-0'];
  const ports = await freePorts(3 * pods.length);
  const addressOf = new Map(
    pods.flatMap((pod, at) =>
      [8200, 8201, 8202].map((port, kind) => [
        `${pod}.strongroom-internal.${chartNamespace}.svc:${port}`,
        `127.0.0.1:${ports[3 * at + kind]}`,
      ]),
    ),
  );
  // Stands for the image's command.
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  writeFileSync(
    join(bin, 'strongroom'),
    `#!/bin/sh\nexec node '${resolve('dist/cli/main.js')}' "$@"\n`,
  );
  chmodSync(join(bin, 'strongroom'), 0o755);

  const all = chartWith({
    readReplicas: 1,
    seal: [{ name: 'dev', kind: 'dev', path: join(folder, 'dev.key') }],
  });
  const find = (kind: string, name: string) =>
    all.find((one) => one.kind === kind && one.metadata.name === name);
  const config: string = find('ConfigMap', 'strongroom')?.data['node.yaml'];
  const key = Buffer.from(find('Secret', 'strongroom-join')?.data['join-key'], 'base64');
  for (const pod of pods) {
    const own = join(folder, pod);
    for (const path of ['template', 'etc', 'data', 'join'])
      mkdirSync(join(own, path), { recursive: true });
    writeFileSync(join(own, 'join', 'join-key'), key);
    const here = (text: string) => {
      const moved = text
        .replaceAll('/template/', `${own}/template/`)
        .replaceAll('/etc/strongroom', `${own}/etc`)
        .replaceAll('/var/lib/strongroom', `${own}/data`)
        .replaceAll('/join/', `${own}/join/`);
      return [...addressOf].reduce((all, [name, address]) => all.replaceAll(name, address), moved);
    };
    const set = find('StatefulSet', pod.replace(/-\d+$/, ''))?.spec.template.spec;
    const run = async ([program, ...args]: readonly string[]) => {
      const path = `${bin}:${process.env['PATH']}`;
      const child = spawn(program ?? '', args.map(here), {
        env: { ...process.env, PATH: path, POD: pod },
        stdio: 'ignore',
      });
      expect(await once(child, 'exit')).toEqual([0, null]);
    };
    writeFileSync(join(own, 'template', 'node.yaml'), config);
    await run(set.initContainers[0].command);
    const file = join(own, 'etc', 'node.yaml');
    const filled = here(readFileSync(file, 'utf8')).replaceAll(
      /listen: '0\.0\.0\.0:\d+', advertise: '([^']+)'/g,
      "listen: '$1'",
    );
    writeFileSync(file, filled);
    const [container] = set.containers;
    Strongroom.start(...(container.args as string[]).map(here));
    const hook = container.lifecycle?.postStart.exec.command as readonly string[] | undefined;
    if (hook !== undefined)
      await run(hook.map((text) => text.replace('"$POD.strongroom', `"${pod}.strongroom`)));
  }

  const [first = ''] = pods;
  const out = join(folder, first, 'data', 'init.json');
  await expect.poll(() => existsSync(out) && readFileSync(out, 'utf8')).toContain('rootToken');
  const { rootToken } = JSON.parse(readFileSync(out, 'utf8')) as { readonly rootToken: string };
  const ca = readFileSync(join(folder, first, 'data', 'tls', 'ca.pem'), 'utf8');
  const addresses = [...addressOf].flatMap(([name, at]) => (name.endsWith(':8200') ? [at] : []));
  await using client = await connect({ addresses, ca, token: rootToken });
  await expect
    .poll(async () => {
      const { members } = await client.call('cluster.status', {});
      return members
        .map(({ name, role, healthy }) => `${name} ${healthy ? role : 'unhealthy'}`)
        .sort((a, b) => a.localeCompare(b));
    })
    .toEqual([
      expect.stringMatching(/^strongroom-0 (?:follower|leader)$/),
      expect.stringMatching(/^strongroom-1 (?:follower|leader)$/),
      expect.stringMatching(/^strongroom-2 (?:follower|leader)$/),
      'strongroom-replica-0 replica',
    ]);
  rmSync(out);
});
