import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

const source = new URL('../../../../src/server/machine/process/core-dumps.ts', import.meta.url)
  .href;
/** Prints its warnings. */
const program = `
  import { disableCoreDumps } from '${source}';
  await disableCoreDumps({ warn: ({ failures }) => console.log(failures.join(' ')) });`;
const node = [process.execPath, '--input-type=module', '-e', program];

/** Runs `command`, without any program that could set a limit. */
function warnings(command: readonly string[]): string {
  const [file = '', ...args] = [...command, ...node];
  return execFileSync(file, args, { encoding: 'utf8', env: { PATH: '/nowhere' } });
}

test('a node that was started with the limit for core dumps needs no program to set it', () => {
  expect(warnings(['/usr/bin/prlimit', '--core=1:1'])).toBe('');
  expect(warnings(['/usr/bin/prlimit', '--core=0:1'])).toContain('prlimit');
});
