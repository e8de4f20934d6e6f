import { expect, it } from 'vitest';
import { ESSENTIAL, longTests, otherLongTests } from './long-tests.ts';
import { runWithinBudget } from './within-budget.ts';

it('each long test is essential, of the release, or among the others', () => {
  const all = longTests();
  expect(all).toContain('chaos/test/system/everything.long.test.ts');
  expect(all).toContain('test/vault/policy/acl.cases.test.ts');
  expect(
    [...longTests('essential'), ...longTests('release'), ...otherLongTests([], '')].sort(),
  ).toEqual([...all].sort());
});

it('no essential test drops out of CI when its file is renamed', () => {
  const essential = longTests('essential');
  const starts = Object.values(ESSENTIAL).flat();
  expect(starts.filter((start) => !essential.some((file) => file.startsWith(start)))).toEqual([]);
});

it('an unknown part is refused', () => {
  expect(() => longTests('2/5')).toThrow('the parts are "essential" and "release"');
});

it.each([
  ['src/engines/rabbitmq/client.ts', 'test/plugins/engines/rabbitmq/rabbitmq.long.test.ts'],
  ['src/server/audit-devices/heads/head-signer.ts', 'test/system/audit-heads.long.test.ts'],
  ['README.md', 'test/cli/docs-samples.long.test.ts'],
  ['package.json', 'test/system/package.long.test.ts'],
  ['test/console/people.long.test.ts', 'test/console/people.long.test.ts'],
])('after a change of %s, %s comes first', (changed, first) => {
  expect(otherLongTests([changed], 'a')[0]).toBe(first);
});

it('each commit has its own order of the tests that its changes do not concern', () => {
  expect(otherLongTests([], 'a')).toEqual(otherLongTests([], 'a'));
  expect(otherLongTests([], 'a')).not.toEqual(otherLongTests([], 'b'));
});

it('files that did not begin or finish in time are named, and do not hide a failure', async () => {
  const begun = [];
  const result = await runWithinBudget(['passed', 'failed', 'cut', 'late', 'later'], {
    lanes: 2,
    hasTime: () => begun.length < 3,
    run: async (file) => {
      begun.push(file);
      return file as 'passed';
    },
  });
  expect(result).toEqual({ failed: ['failed'], leftOut: ['cut', 'late', 'later'] });
});
