import { describe, expect, it } from 'vitest';
import type { Clock } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import type { LogIndex, NodeId, RaftStatus, Term } from '../../../../src/raft/index.ts';
import { VoterPosition } from '../../../../src/server/cluster/consensus/voter-position.ts';

const BOUND_MS = 10_000;

function voter(more: Partial<RaftStatus> = {}, stalenessMs = 400) {
  const state = { nowMs: 50_000, stalenessMs, confirmedIndex: 7, probes: 0 };
  const clock: Clock = {
    monotonicMs: () => state.nowMs,
    wallMs: () => state.nowMs,
    // The first check is due at once, and the next ones never are.
    after(delayMs, callback) {
      if (delayMs === 0) callback();
      return { cancel: () => {} };
    },
  };
  const status: RaftStatus = {
    node: 2 as NodeId,
    role: 'follower',
    term: 3 as Term,
    leader: 1 as NodeId,
    commit: 7 as LogIndex,
    applied: 7 as LogIndex,
    firstIndex: 1 as LogIndex,
    lastIndex: 7 as LogIndex,
    lastTerm: 3 as Term,
    membership: { voters: [1 as NodeId, 2 as NodeId], learners: [], removed: [] },
    peers: [],
    isCutOff: false,
    settled: false,
    ...more,
  };
  const standing = new VoterPosition({
    status: () => status,
    freshness: {
      stalenessMs: () => state.stalenessMs,
      get confirmedIndex() {
        return state.confirmedIndex;
      },
      probe: () => {
        state.probes += 1;
      },
    },
    clock,
    log: quietLogger,
    metrics: quietMetrics,
    stalenessMaxMs: BOUND_MS,
  });
  return { standing, state };
}

describe("a voter's position", () => {
  it('is healthy while its state is confirmed every second', () => {
    const { standing, state } = voter();
    state.nowMs += 3_600_000;
    expect(standing.position()).toMatchObject({ healthy: true, reason: '', lagMs: 0, commit: 7 });
  });

  it('queries the commit index only while heartbeats do not carry it', () => {
    expect(voter().state.probes).toBe(0);
    expect(voter({}, 1_001).state.probes).toBe(1);
  });

  it('is behind when it gets no more entries, even if it knows its leader and of no missing entry', () => {
    const { standing, state } = voter();
    Object.assign(state, { nowMs: 80_000, stalenessMs: BOUND_MS, confirmedIndex: 107 });
    expect(standing.position()).toMatchObject({ healthy: true, lagMs: BOUND_MS, commit: 107 });
    state.stalenessMs = BOUND_MS + 1;
    expect(standing.position()).toMatchObject({
      healthy: false,
      lagMs: BOUND_MS + 1,
      commit: 107,
      applied: 7,
      reason: 'it has been behind for 10 s, now by 100 entries',
    });
  });

  it('is unhealthy when nobody reports the commit index', () => {
    const { standing, state } = voter();
    Object.assign(state, { nowMs: 80_000, stalenessMs: 25_000 });
    expect(standing.position()).toMatchObject({ healthy: false, lagMs: 25_000 });
    expect(standing.position().reason).toBe(
      'nobody has confirmed for 25 s that its state is up to date',
    );
  });

  it('has a limited grace period after the start', () => {
    const { standing, state } = voter();
    state.stalenessMs = Number.POSITIVE_INFINITY;
    // Operators who restart one voter after the other read the reason, and wait.
    expect(standing.position()).toMatchObject({
      healthy: true,
      lagMs: 0,
      reason: 'it has just started, and nobody has confirmed yet that its state is up to date',
    });
    state.nowMs += BOUND_MS + 1;
    expect(standing.position().healthy).toBe(false);
  });

  it.each([
    [{ role: 'recovering' }, /disk was lost/],
    [{ role: 'stopped' }, /has stopped/],
    [{ leader: undefined }, /no leader/],
    [{ leader: undefined, isCutOff: true }, /cannot reach a majority/],
  ] as const)('says why it is unhealthy: %o', (more, reason) => {
    expect(voter(more).standing.position()).toMatchObject({ healthy: false });
    expect(voter(more).standing.position().reason).toMatch(reason);
  });
});
