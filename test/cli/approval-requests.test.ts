import { expect, it } from 'vitest';
import { ApprovalRequests } from '../../src/cli/requests/approval-requests.ts';
import { StrongroomError } from '../../src/lib/index.ts';

it('does not suggest --reason to a command that had one and could not use it', () => {
  const refusal = new StrongroomError('auth.approval-needed', 'Approval is needed');
  expect(new ApprovalRequests(undefined).explained(refusal)).toBe(refusal);
  expect(new ApprovalRequests('drill').explained(refusal)).toMatchObject({
    details: { next: expect.stringContaining('cannot request approval') },
  });
});
