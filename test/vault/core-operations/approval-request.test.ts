import { expect, it } from 'vitest';
import {
  accessorOf,
  newRequestToken,
} from '../../../src/vault/core-operations/approvals/approval-request.ts';

it('an approver can type the id of each request as an argument', () => {
  let next = 0;
  for (let made = 0; made < 500; made++) {
    const { token, accessor } = newRequestToken(() => `token-${next++}`);
    expect(accessor).toBe(accessorOf(token));
    expect(accessor).toMatch(/^[^-]/);
  }
  // Some of the tokens had another id.
  expect(next).toBeGreaterThan(500);
});
