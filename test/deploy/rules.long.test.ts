import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { requirement } from '../harness/requirements.ts';

const folder = 'deploy/prometheus';
const hasPromtool = requirement(
  'promtool',
  spawnSync('promtool', ['--version']).status === 0,
  'install prometheus',
);

it.skipIf(!hasPromtool)(
  'promtool accepts the rules of Prometheus, and their own tests pass',
  () => {
    const tests = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) =>
      name.endsWith('.rules.test.yaml'),
    );
    expect(tests.length).toBeGreaterThan(3);
    const checks = [
      ['check', 'config', 'prometheus.yaml'],
      ...tests.map((name) => ['test', 'rules', name]),
    ];
    for (const [what = '', which = '', name = ''] of checks) {
      const done = spawnSync('promtool', [what, which, join(folder, name)]);
      expect(`${done.status} ${String(done.stdout)}${String(done.stderr)}`).toMatch(/^0 /);
    }
  },
);
