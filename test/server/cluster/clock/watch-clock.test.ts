import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { deferred } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import type { RaftStatus } from '../../../../src/raft/index.ts';
import { ClusterClock } from '../../../../src/server/cluster/clock/cluster-clock.ts';
import { watchClock } from '../../../../src/server/cluster/clock/watch-clock.ts';
import type { NodeReport } from '../../../../src/server/cluster/peers/peer-request.ts';
import { SteppedClock } from '../../../harness/stepped-clock.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const FAR_MS = 30 * 86_400_000;

/** One of three voters. It has started with a wrong clock and without a noted time, and the others do not answer yet. */
function started() {
  const machine = new SteppedClock();
  machine.wallErrorMs = FAR_MS;
  const clock = new ClusterClock(machine);
  clock.voters = () => ({ count: 3, includesSelf: true });
  let status = { role: 'follower', term: 1 } as RaftStatus;
  let onChange: (status: RaftStatus) => void = () => {};
  const report = (details: object) => ({ lagMs: 0, details }) as NodeReport;
  const node = {
    machine,
    clock,
    answer: (): Promise<NodeReport> => Promise.reject(new Error('starting')),
    withTime: async () => report({ clock: { wallMs: machine.nowMs, standing: 'steady' } }),
    withoutTime: async () => report({}),
    /** The error of the time in use when the node was allowed to act as a leader. */
    ledWithMs: undefined as number | undefined,
    lead() {
      status = { ...status, role: 'leader', term: 2 as RaftStatus['term'] };
      onChange(status);
    },
    async pass(ms: number) {
      for (let left = ms; left > 0; left -= 50) {
        machine.advance(50);
        await setImmediate();
      }
    },
    [Symbol.asyncDispose]: () => watch[Symbol.asyncDispose](),
  };
  const watch: AsyncDisposable = watchClock({
    clock,
    log: quietLogger,
    metrics: quietMetrics,
    dataDir: temporaryFolder(),
    raft: {
      status: () => status,
      onStatusChange(listener) {
        onChange = listener;
        return () => {};
      },
    },
    otherVoters: () => [2, 3],
    query: () => node.answer(),
  });
  void clock.whenCompared().then(() => {
    node.ledWithMs = clock.wallMs() - machine.nowMs;
  });
  return node;
}

it('a new leader waits for voters that answer late, and then acts on their time', async () => {
  await using node = started();
  await node.pass(60_000);
  node.lead();
  await node.pass(1_000);
  node.answer = node.withTime;
  await node.pass(1_000);
  expect(node.ledWithMs).toBe(0);
});

it('a new leader does not wait long for voters that never answer', async () => {
  await using node = started();
  node.lead();
  await node.pass(4_000);
  expect(node.ledWithMs).toBe(FAR_MS);
});

it('a new leader does not wait for voters that cannot tell the time', async () => {
  await using node = started();
  node.answer = node.withoutTime;
  node.lead();
  await node.pass(100);
  expect(node.ledWithMs).toBe(FAR_MS);
});

it('responses from before a suspension do not judge the jump that it causes', async () => {
  await using node = started();
  node.machine.wallErrorMs = 0;
  node.answer = node.withTime;
  await node.pass(1_000);
  node.answer = async () => {
    const report = await node.withTime();
    node.answer = () => Promise.reject(new Error('suspended'));
    node.machine.wallErrorMs = FAR_MS;
    return report;
  };
  while (node.machine.wallErrorMs === 0) await node.pass(50);
  await node.pass(1_000);
  expect(node.clock.undecidedJump()?.aheadMs).toBe(FAR_MS);
});

it('a voter that is elected during a comparison does not pause before the next', async () => {
  await using node = started();
  await node.pass(60_000);
  const late = deferred<NodeReport>();
  let isAsked = false;
  node.answer = () => {
    isAsked = true;
    return late.promise;
  };
  while (!isAsked) await node.pass(50);
  node.lead();
  node.answer = node.withTime;
  late.reject(new Error('starting'));
  await node.pass(1_000);
  expect(node.ledWithMs).toBe(0);
});
