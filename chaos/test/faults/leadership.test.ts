import { expect, test, vi } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import { transferLeadership } from '../../faults/leadership.ts';

type Injection = Parameters<typeof transferLeadership.inject>[0];

const late = new StrongroomError('raft.transfer-failed', 'Too late', { details: { target: '2' } });
const refused = new StrongroomError('raft.transfer-failed', 'There is no other voter');

test.each([
  ['is repeated if the next leader is late', [late], 2, undefined],
  ['fails if the next leader is late three times', [late, late, late], 3, late],
  ['fails at once if it is refused', [refused], 1, refused],
])('a transfer of leadership %s', async (_, errors, calls, thrown) => {
  const call = vi.fn<() => Promise<object>>(async () => ({}));
  for (const error of errors) call.mockRejectedValueOnce(error);
  const cluster = { client: async () => ({ call, close: async () => {} }) };
  const injected = transferLeadership.inject({ cluster, leader: 'a' } as unknown as Injection);
  expect(await injected.catch((error: unknown) => error)).toBe(thrown);
  expect(call).toHaveBeenCalledTimes(calls);
});
