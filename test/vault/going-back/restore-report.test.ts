import { expect, test } from 'vitest';
import { RestoreReport } from '../../../src/vault/index.ts';

test('thousands of revoked certificates hide no disabled person, and the rest is counted', () => {
  const report = new RestoreReport((_, path) => path !== 'secret');
  const revocation = { meaning: 'revocation', namespace: '', mount: '', path: 'open' } as const;
  report.add({ ...revocation, meaning: 'key', path: 'secret', what: 'key merger' });
  for (let at = 0; at < 3_000; at++) report.add({ ...revocation, what: `certificate ${at}` });
  report.add({ ...revocation, what: 'entity alice, disabled' });
  const warnings = report.warnings();
  expect(warnings[0]).toBe('The restore undid this change, so repeat it: entity alice, disabled');
  expect(warnings.slice(1_000)).toEqual([
    'Access that becomes valid or looser again: 2001 more',
    'Keys that are lost: 1 more, of which your policies hide 1',
  ]);
});
