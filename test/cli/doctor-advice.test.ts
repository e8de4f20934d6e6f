import { expect, it } from 'vitest';
import { checks } from '../../src/api/doctor/index.ts';
import { productionCases, smallCases } from '../system/doctor-advice/index.ts';

it('every check of doctor has a case that follows its advice', () => {
  const followed = [...productionCases, ...smallCases].flatMap((one) => one.checks);
  expect(new Set(followed)).toEqual(new Set(checks.map(({ id }) => id)));
});
