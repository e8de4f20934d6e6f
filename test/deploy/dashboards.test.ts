import { globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { dashboardFiles } from '../../scripts/dashboards.ts';
import { deadLinks } from '../../scripts/dead-links.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

interface Panel {
  readonly type: string;
  readonly title: string;
  readonly description?: string;
  readonly datasource?: unknown;
  readonly targets?: readonly { readonly expr: string; readonly datasource: unknown }[];
}
interface Dashboard {
  readonly id: unknown;
  readonly uid: string;
  readonly panels: readonly Panel[];
}

const folder = 'deploy/grafana';
const dashboards = readdirSync(folder)
  .filter((name) => name.endsWith('.json'))
  .map((name) => ({ name, text: readFileSync(join(folder, name), 'utf8') }))
  .map(({ name, text }) => ({ name, text, dashboard: JSON.parse(text) as Dashboard }));
const panels = dashboards.flatMap(({ dashboard }) => dashboard.panels);
const ruleFiles = readdirSync('deploy/prometheus')
  .filter((name) => name.endsWith('.rules.yaml'))
  .map((name) => resolve('deploy/prometheus', name));

describe('dashboards', () => {
  it('match their source, in the form that Grafana reads from files', () => {
    const written = [...dashboardFiles()].map(([name, text]) => [name, JSON.parse(text)]);
    expect(dashboards.map(({ name, dashboard }) => [join(folder, name), dashboard])).toEqual(
      written.sort(([a], [b]) => (a < b ? -1 : 1)),
    );
    expect(new Set(dashboards.map(({ dashboard }) => dashboard.uid)).size).toBe(dashboards.length);
    const source = { type: 'prometheus', uid: '${datasource}' };
    for (const { text, dashboard } of dashboards) {
      expect(dashboard.id).toBeNull();
      expect(text).not.toMatch(/"(elements|__inputs|libraryPanel)"/);
      const shown = dashboard.panels.filter(({ type }) => type !== 'row');
      for (const { datasource, targets = [] } of shown) {
        expect(datasource).toEqual(source);
        for (const target of targets) expect(target.datasource).toEqual(source);
      }
    }
  });

  it('link to existing sections of the manual, as alerts do', () => {
    interface Rules {
      readonly groups: readonly {
        readonly rules: readonly {
          readonly alert?: string;
          readonly annotations?: { readonly runbook?: string };
        }[];
      }[];
    }
    const rules = ruleFiles.flatMap((file) =>
      (parse(readFileSync(file, 'utf8')) as Rules).groups.flatMap((group) => group.rules),
    );
    const alerts = rules.filter(({ alert }) => alert !== undefined);
    expect(alerts.length).toBeGreaterThan(35);
    const runbooks = alerts.map(({ alert, annotations }) => {
      const [, page = ''] =
        /^\{\{.*\}\}\/(docs\/[\w/-]+\.md#[\w-]+)$/.exec(annotations?.runbook ?? '') ?? [];
      expect(page, `${alert}`).not.toBe('');
      return page;
    });
    const named = panels.flatMap(({ description = '' }) => description.match(/docs\/\S+/g) ?? []);
    expect(named.length).toBeGreaterThan(8);
    const page = join(temporaryFolder(), 'links.md');
    const links = [...runbooks, ...named].map(
      (one) => `[link](${relative(dirname(page), resolve(one))})`,
    );
    writeFileSync(page, links.join('\n'));
    const pages = globSync('docs/**/*.md').map((name) => resolve(name));
    expect(deadLinks([page, ...pages]).filter((fault) => fault.includes(page))).toEqual([]);
  });
});
