import { expect, test } from 'vitest';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import { bestOf } from '../../../../src/server/cluster/leadership/fitness.ts';
import { PreferredRegion } from '../../../../src/server/cluster/leadership/preferred-region.ts';
import type { NodeReport } from '../../../../src/server/cluster/peers/peer-request.ts';
import { ManualClock } from '../../../harness/manual-clock.ts';

const FIT = {
  node: 2,
  healthy: true,
  lagMs: 0,
  applied: 9,
  version: '1',
  seal: { state: 'unsealed' },
  details: {},
} as NodeReport;

/** Node 1 leads, and node 2 is in the preferred region, with a hold-down time of 30 s. */
function leader() {
  const clock = new ManualClock();
  const state = { leader: 1, report: {}, isRestoring: false, settled: true, voters: [1, 2, 3] };
  const preferred = new PreferredRegion({
    raft: {
      status: () =>
        ({
          ...state,
          role: state.leader === 1 ? 'leader' : 'follower',
          commit: 9,
          membership: state,
        }) as never,
      async transferLeadership(to) {
        state.leader = to ?? 0;
      },
    },
    preference: () => ({ region: 'west', holdDownMs: 30_000 }),
    regionOf: (node) => (node === 2 ? 'west' : 'east'),
    own: () => ({ ...FIT, node: 1 }),
    query: async () => ({ ...FIT, ...state.report }),
    isRestoring: () => state.isRestoring,
    clock,
    log: quietLogger,
  });
  const leaderAfter = async (seconds: number) => {
    for (let passed = 0; passed < seconds; passed++) {
      await preferred.check(new AbortController().signal);
      clock.nowMs += 1_000;
    }
    return state.leader;
  };
  return { state, leaderAfter };
}

test('leadership returns only after a whole hold-down time without a fault', async () => {
  const { state, leaderAfter } = leader();
  await leaderAfter(29);
  state.report = { healthy: false };
  await leaderAfter(1);
  state.report = {};
  expect([await leaderAfter(30), await leaderAfter(1)]).toEqual([1, 2]);
});

test('the wait doubles for a region that keeps failing, until it has been stable', async () => {
  const { state, leaderAfter } = leader();
  for (const [waits, leads] of [
    [30, 5],
    [60, 1],
    [120, 400],
    [30, 1],
  ] as const) {
    state.leader = 1;
    expect([await leaderAfter(waits), await leaderAfter(leads)]).toEqual([1, 2]);
  }
});

test.each([
  ['a sealed voter', { report: { seal: { state: 'waiting' } } }],
  ['another build', { report: { version: '2' } }],
  ['closed seal-wrapped mounts', { report: { details: { isSealWrapClosed: true } } }],
  ['missing entries', { report: { applied: 8 } }],
  ['a restore', { isRestoring: true }],
  ['a change of members', { settled: false }],
  ['a region that has lost its voters', { voters: [1] }],
])('leadership does not move with %s', async (_, change) => {
  const { state, leaderAfter } = leader();
  Object.assign(state, change);
  expect(await leaderAfter(100)).toBe(1);
});

test('a leader that steps down chooses a fit voter of the preferred region', () => {
  const ahead = { ...FIT, node: 3, applied: 10 };
  expect(bestOf([FIT, ahead], [1, 2, 3], 1, [1, 2])?.node).toBe(2);
  expect(bestOf([{ ...FIT, healthy: false }, ahead], [1, 2, 3], 1, [1, 2])?.node).toBe(3);
});
