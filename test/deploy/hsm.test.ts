import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseNodeConfig } from '../../src/server/config/index.ts';
import { requirement } from '../harness/requirements.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const text = (path: string) => readFileSync(path, 'utf8');
const samples = (ending: string) =>
  readdirSync('deploy/hsm').filter((name) => name.endsWith(ending));
const hasSystemd = requirement(
  'systemd-analyze',
  spawnSync('systemd-analyze', ['--version']).status === 0,
  'run the tests on a machine with systemd',
);

test.each(samples('.yaml'))('a node accepts the slot in %s, and the manual lists it', (name) => {
  const [node = ''] = text('deploy/systemd/node.yaml').split('seal:');
  const { seal } = parseNodeConfig(node + text(`deploy/hsm/${name}`), name);
  expect(seal.slots).toMatchObject([{ kind: 'pkcs11' }]);
  expect(text('docs/guides/operations/hsm-devices.md')).toContain(`deploy/hsm/${name}`);
});

test.each(samples('.conf'))('the manual links the drop-in %s', (name) => {
  expect(text('docs/guides/operations/hsm-devices.md')).toContain(`deploy/hsm/${name}`);
});

test.skipIf(!hasSystemd)('systemd accepts the unit with each drop-in', () => {
  const folder = temporaryFolder();
  const unit = text('deploy/systemd/strongroom.service').replaceAll(
    /(?<=^Exec\w+=)\S+/gm,
    '/bin/true',
  );
  const files = samples('.conf').map((name) => {
    const file = join(folder, `strongroom-${name}.service`);
    writeFileSync(file, unit + text(`deploy/hsm/${name}`));
    return file;
  });
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', '--man=no', ...files], {
    encoding: 'utf8',
  });
  expect(stderr).not.toContain('strongroom-');
  expect(status).toBe(0);
});
