import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const module = new URL('../../scripts/conda-packages.mjs', import.meta.url);

/** Runs set-up's part with a `micromamba` that installs a program, and then runs `ending`. */
function install(folder: string, ending = '') {
  const script = `#!/bin/sh\necho "$8" >> calls\nmkdir -p "$5/bin"\ntouch "$5/bin/helm"\n${ending}`;
  writeFileSync(join(folder, 'micromamba'), script, { mode: 0o755 });
  const program = `(await import('${module.href}')).installFromConda('.tools', ['helm'], console.log)`;
  const env = { PATH: `${folder}:${process.env['PATH']}` };
  const options = { cwd: folder, env, encoding: 'utf8' } as const;
  return spawnSync(process.execPath, ['--input-type=module', '--eval', program], options).stdout;
}

const callsIn = (folder: string) => readFileSync(join(folder, 'calls'), 'utf8');

test('a failed installation says why, and leaves no programs for tests to find', () => {
  const folder = temporaryFolder();
  expect(install(folder, 'echo "The disk is full" >&2; exit 1')).toMatch(
    /cannot install helm.*The disk is full/s,
  );
  expect(existsSync(join(folder, 'node_modules/.tools'))).toBe(false);
});

test('an interrupted installation is repeated, and a complete one is not', () => {
  const folder = temporaryFolder();
  install(folder, 'kill $PPID');
  expect(existsSync(join(folder, 'node_modules/.tools/bin/helm'))).toBe(true);
  expect([install(folder), install(folder)]).toEqual(['', '']);
  expect(callsIn(folder)).toBe('helm\nhelm\n');
});
