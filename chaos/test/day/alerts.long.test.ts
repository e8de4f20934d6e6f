import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { hasMonitoring, startMonitoring } from '../../../test/harness/servers/monitoring.ts';
import { Strongroom } from '../../../test/harness/strongroom-process.ts';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { liveFacts } from '../../day/cluster-facts.ts';
import type { DayRecord } from '../../day/day-record.ts';
import { judgeDay } from '../../day/judge-day.ts';
import { planDay } from '../../day/plan-day.ts';
import { Prometheus } from '../../day/prometheus.ts';
import { LocalCluster } from '../../environments/processes/local-cluster.ts';
import { Loopback } from '../../environments/processes/loopback.ts';
import { ProxiedHsm } from '../../environments/processes/proxied-hsm.ts';
import { ProxiedNetwork } from '../../environments/processes/proxied-network.ts';
import { ClusterToken } from '../../environments/processes/seal-slots.ts';
import { readRecord } from '../../runner/read-record.ts';
import { canRun } from '../can-run.ts';
import { newFolder, targetOf } from '../target-files.ts';

test.runIf(hasMonitoring && canRun('a game day with an HSM', 'pkcs11', ['hsm.link']))(
  'a day on a running cluster makes our rules fire in Prometheus, and names those that stay silent',
  async () => {
    const token = await ClusterToken.create(temporaryFolder());
    await using hsm = await ProxiedHsm.serve(token);
    await using site = new Loopback(1);
    await using cluster = await LocalCluster.start({
      voters: 3,
      replicas: ['west'],
      site,
      equip: async ({ name }) => ({ slots: await token.slots(name, await hsm.open(name)) }),
    });
    await using hooks = hookServer(cluster, site, hsm);
    await once(hooks.listen(0, '127.0.0.1'), 'listening');
    const target = await targetFor(cluster, (hooks.address() as AddressInfo).port);
    await using server = await watch(cluster);
    const { url } = server;
    // Until the second scrape, the interval is unknown.
    for (const label of ['main', 'blind'])
      await expect
        .poll(async () => (await Prometheus.open({ url, cluster: label })).rules[0]?.slackMs, {
          interval: 2_000,
        })
        .toBeLessThan(30_000);

    const out = temporaryFolder();
    const day = ['chaos', 'day', '--target', target.file, '--yes', 'trial', '--out', out];
    const undecided = await Strongroom.run(...day, '--prometheus', url);
    expect(undecided.err).toContain('--prometheus-cluster, one of');
    const ended = await Strongroom.run(...day, '--prometheus', url, '--prometheus-cluster', 'main');
    expect(ended.out, `${ended.err}`).toContain('Verdict: PASSED, 5 of 5 exercises played');
    const record: DayRecord = await readRecord(out);
    expect(outcomesOf(record)).toMatchObject({
      StrongroomNodeDown: 'fired',
      StrongroomVoterBehind: 'fired',
      StrongroomReplicaStale: 'fired',
      StrongroomSlotBroken: 'pending',
    });
    const down = record.day?.exercises[0]?.alerts.find(({ name }) => name === 'StrongroomNodeDown');
    expect(down?.afterMs).toBeGreaterThan(55_000);
    expect(readFileSync(join(out, 'report.html'), 'utf8')).toContain('its rule waits 15 min');

    const blind = await Prometheus.open({ url, cluster: 'blind' });
    const { rules } = blind;
    const { exercises } = planDay({ facts: await liveFacts(target), target, rules });
    const episodes = await blind.episodes(() => Date.now() - Date.parse(record.startedAt));
    const judged = judgeDay(record, exercises, { rules, episodes });
    expect(judged.verdict.kind).toBe('failed');
    expect(outcomesOf(judged)).toMatchObject({
      StrongroomNodeDown: 'fired',
      StrongroomVoterBehind: 'missed',
      StrongroomReplicaStale: 'missed',
    });
  },
);

function outcomesOf({ day }: DayRecord) {
  const alerts = day?.exercises.flatMap((one) => one.alerts) ?? [];
  return Object.fromEntries(alerts.map(({ name, outcome }) => [name, outcome]));
}

/** Lets the hooks reach the proxies and nodes of this process. */
function hookServer(cluster: LocalCluster, site: Loopback, hsm: ProxiedHsm) {
  const network = new ProxiedNetwork((from, to) => site.proxy(from, to));
  const shape = { blocked: 'drop' } as const;
  const node = (name: string) => cluster.node(Number(name.slice(1)));
  const actions: Record<string, (name: string, to: string) => Promise<unknown>> = {
    kill: (name) => node(name).stop('SIGKILL'),
    start: (name) => node(name).ensureStarted(),
    cut: (from, to) => network.addLayer(from + to, [{ from, to, shape }]),
    join: (from, to) => network.removeLayer(from + to),
    unplug: (name) => hsm.addLayer(name, [name], shape),
    plug: (name) => hsm.removeLayer(name),
  };
  return createServer(({ url = '' }, response) => {
    const [, action = '', name = '', to = ''] = url.split('/');
    void actions[action]?.(name, to).finally(() => response.end());
  });
}

async function targetFor(cluster: LocalCluster, port: number) {
  const folder = newFolder();
  writeFileSync(join(folder, 'token'), cluster.rootToken);
  const hook = (inject: string, heal: string, nodes: string) => ({
    inject: ['curl', '-sf', `http://127.0.0.1:${port}/${inject}/${nodes}`],
    heal: ['curl', '-sf', `http://127.0.0.1:${port}/${heal}/${nodes}`],
    timeout: '2m',
  });
  const file = {
    name: 'trial',
    cluster: (await (await cluster.client()).call('cluster.status', {})).clusterId,
    addresses: cluster.addresses,
    'ca-file': cluster.caFile,
    'token-file': 'token',
    nodes: cluster.nodes.map(({ config: { name, kind, region } }) => ({ name, kind, region })),
    allow: ['kill', 'partition', 'hsm-unreachable'],
    hooks: {
      'process.kill': hook('kill', 'start', '{node}'),
      'network.cut': hook('cut', 'join', '{from}/{to}'),
      'hsm.link': hook('unplug', 'plug', '{node}'),
    },
  };
  return await targetOf(folder, JSON.stringify(file));
}

/** Scrapes the nodes as two clusters. For "blind", the metrics of lag are dropped. */
function watch({ nodes }: LocalCluster) {
  const folder = temporaryFolder();
  const targets = nodes.map(({ ready }) => ready.metricsAddress);
  const job = {
    job_name: 'strongroom',
    static_configs: ['main', 'blind'].map((cluster) => ({ targets, labels: { cluster } })),
    metric_relabel_configs: [
      { source_labels: ['cluster', '__name__'], regex: 'blind;.*_lag_seconds', action: 'drop' },
    ],
  };
  const config = {
    global: { scrape_interval: '8s', evaluation_interval: '4s' },
    rule_files: [resolve('deploy/prometheus/*.rules.yaml')],
    scrape_configs: [job],
  };
  writeFileSync(join(folder, 'config'), JSON.stringify(config));
  return startMonitoring('prometheus', [
    `--config.file=${folder}/config`,
    `--storage.tsdb.path=${folder}/data`,
  ]);
}
