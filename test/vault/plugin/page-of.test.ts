import { expect, it } from 'vitest';
import { PAGE_LIMIT_MAX, pageOf } from '../../../src/vault/plugin/messages/common-fields.ts';

it('a page has as many names as requested, up to the maximum', () => {
  const limits = [1, 7, 0, PAGE_LIMIT_MAX + 1, 4_294_967_295];
  const given = limits.map((limit) => pageOf({ after: '', limit }).limit);
  expect(given).toEqual([1, 7, PAGE_LIMIT_MAX, PAGE_LIMIT_MAX, PAGE_LIMIT_MAX]);
});
