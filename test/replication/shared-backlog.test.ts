import { expect, test } from 'vitest';
import type { NodeId } from '../../src/raft/index.ts';
import { SharedBacklog } from '../../src/replication/feed/shared-backlog.ts';
import { SteppedClock } from '../harness/stepped-clock.ts';

const relay = { node: 2 as NodeId, address: 'relay', isRelay: true };
const voter = { node: 1 as NodeId, address: 'voter' };

test.each([
  ['is slower than the writes is bypassed after half a minute', 9, 10, 32],
  ['stays behind after its known backlog is bypassed, too', 100, 0, 82],
  ['loads a snapshot gets ten minutes', 0, 10, 602],
  ['is faster than the writes is never bypassed', 11, 10, undefined],
])('a relay that %s', async (_, appliedPerSecond, shownPerSecond, expected) => {
  const clock = new SteppedClock();
  const feeding = { source: 1, appliedIndex: 1, backlogIndex: 5_000 };
  const backlog = new SharedBacklog({
    clock,
    store: { revision: 1 },
    sources: () => [relay, voter],
    query: async (source) => (source === relay ? feeding : 'reachable'),
  });
  let bypassedAt: number | undefined;
  for (let second = 0; second < 700; second++) {
    if (await backlog.canBypass(relay)) bypassedAt ??= second;
    clock.advance(1_000);
    feeding.backlogIndex += shownPerSecond;
    feeding.appliedIndex += appliedPerSecond;
  }
  expect(bypassedAt).toBe(expected);
  expect(await backlog.relayToJoin(voter)).toBe(expected === undefined ? relay : undefined);
});

test('after a cut of the whole region, the relay gets time to reconnect', async () => {
  const clock = new SteppedClock();
  let link: 'silent' | 'reachable' = 'silent';
  const connecting = { source: 0, appliedIndex: 1, backlogIndex: 0 };
  const backlog = new SharedBacklog({
    clock,
    store: { revision: 1 },
    sources: () => [relay, voter],
    query: async (source) => (source === relay ? connecting : link),
  });
  expect(await backlog.canBypass(relay)).toBe(false);
  link = 'reachable';
  for (const expected of [false, false, true]) {
    expect(await backlog.canBypass(relay)).toBe(expected);
    clock.advance(5_000);
  }
});
