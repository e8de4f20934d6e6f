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

it('.ci/run knows every suite, and a workflow runs each', () => {
  const namesIn = (file: string, list: RegExp) =>
    list.exec(readFileSync(file, 'utf8'))?.[1]?.match(/[\w-]+/g) ?? [];
  const suites = Object.keys(SUITES).sort();
  expect(namesIn('.ci/run', /^known=\((.*)\)/m).toSorted()).toEqual(suites);
  const inWorkflows = [
    ...namesIn('.github/workflows/test.yaml', /\|\| '\[(.*)\]'/),
    ...namesIn('.github/workflows/packaging.yaml', /suites: '\[(.*)\]'/),
    ...namesIn('.github/workflows/release.yaml', /suites: '\[(.*)\]'/),
  ];
  expect(inWorkflows.sort()).toEqual(suites);
});

it('"all" leaves out only the tests of packages, the three years and the unchanged samples', () => {
  const all = longTests('all');
  expect(longTests().filter((file) => !all.includes(file))).toEqual([
    'test/cli/docs-samples-unchanged.long.test.ts',
    ...longTests('release'),
    'test/system/three-years.long.test.ts',
  ]);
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
  expect(() => longTests('2/5')).toThrow('only essential, ');
});
