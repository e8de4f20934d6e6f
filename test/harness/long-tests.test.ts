import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { ESSENTIAL, longTests, SIDE_BY_SIDE, SUITES } from './long-tests.ts';

it('each long test is in exactly one suite', () => {
  const all = longTests();
  expect(all).toContain('chaos/test/system/everything.long.test.ts');
  expect(all).toContain('test/vault/policy/acl.cases.test.ts');
  expect(
    Object.keys(SUITES)
      .flatMap((suite) => longTests(suite))
      .sort(),
  ).toEqual(all);
});

it.each([
  ['.ci/run', /^known=\((.*)\)/m],
  ['.github/workflows/test.yaml', /\|\| '\[(.*)\]'/],
])('%s runs every suite', (file, list) => {
  const names = list.exec(readFileSync(file, 'utf8'))?.[1]?.match(/\w+/g);
  expect(new Set(names)).toEqual(new Set(Object.keys(SUITES)));
});

it('no essential test drops out of CI when its file is renamed', () => {
  const essential = longTests('essential');
  const starts = Object.values(ESSENTIAL).flat();
  expect(starts.filter((start) => !essential.some((file) => file.startsWith(start)))).toEqual([]);
});

it('the files that may run side by side exist', () => {
  const all = longTests();
  expect(SIDE_BY_SIDE.filter((start) => !all.some((file) => file.startsWith(start)))).toEqual([]);
});

it('an unknown suite is refused', () => {
  expect(() => longTests('2/5')).toThrow('only essential, system');
});
