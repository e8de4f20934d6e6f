import { describe, expect, it, test } from 'vitest';
import type { Entry } from '../../history/history.ts';
import type { FaultRecord } from '../../runner/record.ts';
import { neverRecovered, withRecoveries } from '../../runner/recovery.ts';
import { heldUpOver } from '../../runner/usual-latency.ts';

const STEADY_MS = 3_000;
const HEALED = 12_000;
const cut: FaultRecord = {
  id: '1-partition',
  fault: 'partition',
  parameters: {},
  nodes: ['voter-1'],
  injectedAt: STEADY_MS,
  effectiveAt: STEADY_MS,
  healedAt: HEALED,
};

type Operation = Pick<Entry, 'effect' | 'calledAt' | 'returnedAt'> & Partial<Entry>;

const did = (
  effect: 'read' | 'write',
  calledAt: number,
  lastedMs: number,
  more: Partial<Entry> = {},
): Operation => ({ effect, calledAt, returnedAt: calledAt + lastedMs, ...more });

/** A client that constantly writes and reads until `untilMs`. Each operation takes `latencyMs`. */
function usual(latencyMs: number, untilMs: number, fromMs = 0): readonly Operation[] {
  const operations: Operation[] = [];
  for (let at = fromMs; at < untilMs; at += latencyMs + 20)
    operations.push(did(operations.length % 2 === 0 ? 'write' : 'read', at, latencyMs));
  return operations;
}

/** Recovery times after the injection and the heal of the partition, computed from the clients' operations. */
function recovery(clients: readonly (readonly Operation[])[], readsFromLeader = true) {
  const entries = clients.flatMap((operations, client) =>
    operations.map((one): Entry => ({ client, input: {}, outcome: 'ok', ...one })),
  );
  const history = { entries, heldUpOver: heldUpOver(entries, STEADY_MS), readsFromLeader };
  return withRecoveries([cut], [history], 20_000)[0]?.recovery;
}

test('recovery lasts until the last write that was held up', () => {
  const near = usual(10, STEADY_MS);
  const outage = [did('write', 3_010, 1_200), ...usual(10, 20_000, 4_220)];
  expect(recovery([[...near, ...outage], usual(10, 20_000)])).toEqual({
    injection: 1_210,
    heal: 0,
  });
});

test('a late slow request counts with its own duration, and a late failure from the fault on', () => {
  const until = (late: Operation) => [...usual(10, 10_000), late, ...usual(10, 20_000, 10_900)];
  const slow = did('write', 10_020, 858);
  expect(recovery([until(slow)])).toEqual({ injection: 858, heal: 0 });
  expect(recovery([until({ ...slow, outcome: 'maybe' })])?.injection).toBe(7_910);
  const outage = [...usual(10, STEADY_MS), did('write', 3_010, 1_200), ...usual(10, 10_000, 4_220)];
  expect(recovery([[...outage, slow, ...usual(10, 20_000, 10_900)]])?.injection).toBe(1_210);
});

test('a distant client whose writes are always slow does not count as interrupted', () => {
  // Each write takes half a second, both before and after the fault.
  expect(recovery([usual(10, 20_000), usual(500, 20_000)])).toEqual({ injection: 0, heal: 0 });
});

test('a latency that is normal for a distant client is an outage for a nearby one', () => {
  const near = [...usual(10, STEADY_MS), did('write', 3_010, 500), ...usual(10, 20_000, 3_530)];
  expect(recovery([near, usual(500, 20_000)])).toEqual({ injection: 510, heal: 0 });
});

test('an operation of more than a second is never normal, however slow the steady state', () => {
  const slow = [...usual(900, STEADY_MS), did('write', 3_050, 1_050), ...usual(900, 20_000, 4_200)];
  expect(recovery([slow])).toMatchObject({ injection: 1_100 });
});

test('one slow operation that opens the connections does not hide an outage', () => {
  const client = [did('write', 0, 900), ...usual(10, STEADY_MS, 950)];
  const outage = [did('write', 3_010, 600), ...usual(10, 20_000, 3_630)];
  expect(recovery([[...client, ...outage]])).toMatchObject({ injection: 610 });
});

test('a delayed read indicates a write outage only if reads need the leader', () => {
  const client = [
    ...usual(10, HEALED),
    did('read', HEALED + 10, 5_000, { outcome: 'no', error: 'request.deadline-exceeded' }),
    ...usual(10, 20_000, HEALED + 5_030),
  ];
  expect(recovery([client], false)).toEqual({ injection: 0, heal: 0 });
  expect(recovery([client], true)).toEqual({ injection: 0, heal: 5_040 });
});

test('a failed write is an outage however fast it failed, until one is acknowledged', () => {
  const client = [
    ...usual(10, STEADY_MS),
    did('write', 3_010, 5, { outcome: 'maybe', error: 'raft.no-leader' }),
    ...usual(10, 20_000, 3_100),
  ];
  expect(recovery([client])).toMatchObject({ injection: 110 });
});

test('a client that is held up and never writes again has not recovered', () => {
  const client = [...usual(10, STEADY_MS), did('write', 3_010, 16_000, { outcome: 'maybe' })];
  expect(recovery([client])).toMatchObject({ injection: null });
});

test('a client without a steady state is judged as the others of its workload are', () => {
  const late = [did('write', 3_500, 500), ...usual(500, 20_000, 4_020)];
  expect(recovery([usual(500, 20_000), late])).toEqual({ injection: 0, heal: 0 });
  expect(recovery([usual(10, 20_000), late])?.injection).toBeGreaterThan(5_000);
});

test('a slow read at the end of a run is not an endless outage, but a failed write is', () => {
  const client = [...usual(10, 18_000), did('read', 18_010, 1_500)];
  expect(recovery([client])?.heal).toBe(1_500);
  const failed = did('write', 18_010, 1_500, { outcome: 'maybe' });
  expect(recovery([[...usual(10, 18_000), failed]])?.heal).toBeNull();
});

describe('a fault after which some client never wrote again', () => {
  const never = { ...cut, recovery: { injection: 0, heal: null }, healthyAt: HEALED + 500 };
  const later = (injectedAt: number): FaultRecord => ({
    ...cut,
    id: 'later',
    injectedAt,
    effectiveAt: injectedAt,
    healedAt: injectedAt + 1_000,
    recovery: { injection: 0, heal: 0 },
  });

  it('counts if no other fault explains that', () => {
    expect(neverRecovered([never])).toEqual([never]);
    expect(neverRecovered([never, later(HEALED + 11_000)])).toEqual([never]);
    expect(neverRecovered([never, later(HEALED + 2_000)])).toEqual([]);
    const longer = { ...later(4_000), healedAt: 20_000, healthyAt: 20_000 };
    expect(neverRecovered([never, longer, later(HEALED + 11_000)])).toEqual([]);
  });

  it('counts once it is healed, but not while it lasts', () => {
    const { healedAt: _, ...short } = { ...cut, recovery: { injection: null } };
    expect(neverRecovered([short])).toEqual([short]);
    expect(neverRecovered([{ ...cut, recovery: { injection: null, heal: 0 } }])).toEqual([]);
  });
});
