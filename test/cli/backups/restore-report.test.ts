import { expect, test } from 'vitest';
import { renderAftermath } from '../../../src/cli/backups/restore-report.ts';

test.each([
  [1, 'undoes settings', {}],
  [1, 'also loses keys', { statesToCarry: ['s1'] }],
  [0, 'undoes only secrets', { meaning: 'secret' }],
  [0, 'has carried forward', { carryForward: true }],
  [0, 'keeps no state', { replacedState: '' }],
])('carry-forward is advised %i times after a restore that %s', (times, _, change) => {
  const usual = { meaning: 'setting', carryForward: false, replacedState: 's1', statesToCarry: [] };
  const { meaning, carryForward, ...states } = { ...usual, ...change };
  const groups = [{ meaning, isCarried: false, title: 'Undone', total: 1, hidden: 1, items: [] }];
  const report = { isDryRun: false, groups, keptForMs: 1000, whyNotKept: '', ...states };
  const text = renderAftermath(report, { carryForward });
  expect(text.match(/snapshot carry-forward/g) ?? []).toHaveLength(times);
});
