import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { hasMonitoring, startMonitoring } from '../harness/servers/monitoring.ts';
import { PIN, SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

interface Panel {
  readonly title: string;
  readonly targets?: readonly { readonly expr: string }[];
}

const panels = readdirSync('deploy/grafana')
  .filter((name) => name.endsWith('.json'))
  .map((name) => readFileSync(join('deploy/grafana', name), 'utf8'))
  .flatMap((text) => (JSON.parse(text) as { readonly panels: readonly Panel[] }).panels);
const ruleFiles = readdirSync('deploy/prometheus')
  .filter((name) => name.endsWith('.rules.yaml'))
  .map((name) => resolve('deploy/prometheus', name));

/** Metrics of nodes that make backups, have a certificate of their own, or have rotated the keyring. */
const shownElsewhere: Readonly<Record<string, string>> = {
  strongroom_backup_proved_timestamp_seconds: 'src/server/backups/backup-metrics.ts',
  strongroom_backup_proved_age_max_seconds: 'src/server/backups/backup-metrics.ts',
  strongroom_backup_unreadable_records: 'src/server/backups/backup-metrics.ts',
  strongroom_api_certificate_end_timestamp_seconds: 'src/server/serving/ports/api-certificate.ts',
  strongroom_barrier_epoch_records: 'src/server/keys/epoch-sweep.ts',
};

/** Replaces variables in a query, like Grafana. */
function filledIn(query: string): string {
  return query
    .replaceAll('$__rate_interval', '1m')
    .replaceAll('$__range', '1h')
    .replaceAll(/"\$(cluster|instance)"/g, '".*"');
}

it.skipIf(!hasMonitoring || !softHsmInstalled)(
  'dashboards and rules use only metrics that a running cluster exports, and each panel shows something',
  async () => {
    using hsm = new SoftHsm();
    const { module, label, environment } = await hsm.makeToken('root');
    const slot = { name: 'hsm', module, token: label, pinFile: hsm.pinFile(PIN), environment };
    await using cluster = await TestCluster.start({
      voters: 1,
      replicas: ['west'],
      slots: [{ ...slot, kind: 'pkcs11' }],
    });
    const file = join(temporaryFolder(), 'prometheus.yaml');
    const targets = cluster.nodes.map(({ ready }) => ready.metricsAddress);
    const static_configs = [{ targets, labels: { cluster: 'main' } }];
    writeFileSync(
      file,
      JSON.stringify({
        global: { scrape_interval: '1s', evaluation_interval: '1s' },
        rule_files: ruleFiles,
        scrape_configs: [{ job_name: 'strongroom', static_configs }],
      }),
    );
    await using prometheus = await startMonitoring('prometheus', [
      `--config.file=${file}`,
      `--storage.tsdb.path=${temporaryFolder()}`,
    ]);
    const client = await cluster.client();
    const place = { mount: 'secret', path: 'app' };
    const ask = async (query: string) => {
      const url = `${prometheus.url}/api/v1/query?query=${encodeURIComponent(filledIn(query))}`;
      const { error, data } = (await (await fetch(url)).json()) as {
        readonly error?: string;
        readonly data?: { readonly result: readonly { readonly value: readonly unknown[] }[] };
      };
      expect(error, `${query}`).toBeUndefined();
      return (data?.result ?? []).filter(({ value }) => value[1] !== 'NaN');
    };
    await expect.poll(() => ask('up == 1')).toHaveLength(2);
    const queries = panels.flatMap(({ title, targets: asked = [] }) =>
      // Only nodes with backups report their age.
      title === 'Since the last verified backup' ? [] : asked.map(({ expr }) => expr),
    );
    const silent = async () => {
      await client.call('kv.put', { ...place, data: new TextEncoder().encode('{"a":1}') });
      await client.call('kv.get', place);
      const leak = { path: 'secret/app', sinceMs: Date.now() - 90_000, ended: true };
      await client.call('leak.report', leak);
      const answers = await Promise.all(queries.map(async (one) => [one, await ask(one)]));
      return answers.filter(([, found]) => found?.length === 0).map(([query]) => query);
    };
    expect(queries.length).toBeGreaterThan(40);
    // Triggers an alert for the panel of alerts.
    await client.kv.put('open', { pin: 4711 });
    await client.call('leak.report', { path: 'secret/open' });
    await expect.poll(silent, { interval: 1_000 }).toEqual([]);

    // Only a tenant near a limit has a series.
    await client.call('tenant.putProfile', { name: 'small', maxMounts: 1 });
    await client.call('tenant.putConfig', { defaultProfile: 'small' });
    await client.call('namespace.create', { path: 'shop' });
    await client.call('namespace.mount', { path: 'kv', type: 'kv' }, { namespace: 'shop' });
    await expect.poll(() => ask('strongroom_tenant_usage_ratio == 1')).not.toEqual([]);

    const shown = (
      await Promise.all(targets.map(async (one) => (await fetch(`http://${one}/metrics`)).text()))
    ).join('\n');
    const all = [...ruleFiles.map((one) => readFileSync(one, 'utf8')), ...queries].join('\n');
    const names = new Set(all.match(/(?<!Labels\.)\b(?:strongroom|nodejs|process)_\w+/g));
    const missing = [...names].filter((name) => !shown.includes(`\n${name}`));
    expect(missing.sort()).toEqual(Object.keys(shownElsewhere).sort());
    for (const [name, source] of Object.entries(shownElsewhere))
      expect(readFileSync(source, 'utf8')).toContain(name);
  },
);
