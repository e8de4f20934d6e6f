import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { readFlags } from '../../scripts/run-script.ts';

const project = fileURLToPath(new URL('../../', import.meta.url));

/** Runs one of the npm scripts, without building first. */
function script(name: 'long' | 'seeded', ...flags: readonly string[]) {
  const main = `chaos/${name}/main.ts`;
  return spawnSync(process.execPath, [main, ...flags], {
    cwd: project,
    encoding: 'utf8',
  });
}

describe.each(['long', 'seeded'] as const)('npm run chaos -- %s', (name) => {
  test('prints its flags as help', () => {
    const { status, stdout, stderr } = script(name, '--help');
    expect(stderr).toBe('');
    expect(status).toBe(0);
    expect(stdout).toContain(`npm run chaos -- ${name} [FLAGS]`);
    expect(stdout).toContain('--only NAME,NAME');
  });

  test('suggests the intended flag for an unknown one, points to the help, and does nothing', () => {
    const { status, stdout, stderr } = script(name, '--onyl', 'x');
    expect(status).toBe(1);
    expect(stdout).toBe('');
    expect(stderr).toBe(
      `error: unknown flag "--onyl": did you mean --only?\nhint: npm run chaos -- ${name} --help\n`,
    );
  });
});

test('a flag without its value, or a stray word, gives a one-line error', () => {
  const flags = { only: { type: 'string' } } as const;
  expect(readFlags(['--only', 'a'], flags)).toMatchObject({ only: 'a' });
  for (const words of [['--only'], ['--only', '--x'], ['stray'], ['-q']])
    expect(() => readFlags(words, flags)).toThrow(/^[^\n]+$/);
});
