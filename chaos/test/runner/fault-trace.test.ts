import { expect, test } from 'vitest';
import { faultsFelt } from '../../checkers/faults-felt.ts';
import type { Cluster } from '../../environments/environment.ts';
import { observationOf } from '../../environments/observation.ts';
import type { Fault } from '../../faults/fault.ts';
import { FaultTrace } from '../../runner/fault-trace.ts';
import { JumpingClock } from './fake-environment.ts';

/** Two nodes whose logs are written by the test. */
function twoNodes() {
  const logs: Record<string, string> = { one: '', two: '' };
  const cluster = {
    clock: new JumpingClock(),
    nodes: [{ name: 'one' }, { name: 'two' }],
    logSince: (node: string, mark: number) => {
      const text = logs[node] ?? '';
      return Promise.resolve({ text: text.slice(mark), length: text.length });
    },
  } as unknown as Cluster;
  return { cluster, logs };
}

const fault = { felt: /the disk is full/ } as Fault;
const { signal } = new AbortController();

test('a fault had an effect if one of its nodes logs so after the injection', async () => {
  const { cluster, logs } = twoNodes();
  const trace = new FaultTrace(cluster, fault);
  await trace.begin(['one']);
  logs['one'] += 'the disk is full\n';
  expect(await trace.wasFelt(3_000, signal)).toBe(true);
});

test('log lines before a fault, or of other nodes, do not count as its effect', async () => {
  const { cluster, logs } = twoNodes();
  logs['one'] = 'the disk is full\n';
  const trace = new FaultTrace(cluster, fault);
  await trace.begin(['one']);
  logs['two'] += 'the disk is full\n';
  expect(await trace.wasFelt(3_000, signal)).toBe(false);
});

test('a fault without target nodes may affect any node, even shortly after its heal', async () => {
  const { cluster, logs } = twoNodes();
  const trace = new FaultTrace(cluster, fault);
  await trace.begin([]);
  cluster.clock.after(2_000, () => {
    logs['two'] += 'the disk is full\n';
  });
  expect(await trace.wasFelt(3_000, signal)).toBe(true);
});

test("a fault's effect is not judged if it leaves no trace, or the environment has no logs", async () => {
  const { cluster } = twoNodes();
  const silent = new FaultTrace(cluster, {} as Fault);
  await silent.begin(['one']);
  expect(await silent.wasFelt(3_000, signal)).toBeUndefined();
  const blind = { clock: cluster.clock, nodes: cluster.nodes } as Cluster;
  const unseen = new FaultTrace(blind, fault);
  await unseen.begin(['one']);
  expect(await unseen.wasFelt(3_000, signal)).toBeUndefined();
});

test('a run with a fault that had no effect proves nothing', async () => {
  const judged = async (felt: readonly (boolean | undefined)[]) => {
    const faults = felt.map((one, at) => {
      const fault = { id: `${at + 1}-disk-full`, nodes: ['one'] };
      return one === undefined ? fault : { ...fault, felt: one };
    });
    const judgement = await faultsFelt.check({
      histories: [],
      cluster: {} as Cluster,
      faults,
      final: observationOf([]),
      signal,
    });
    return `${judgement.kind} ${judgement.kind === 'ok' ? judgement.about : judgement.because}`;
  };
  expect(await judged([true, undefined, true])).toBe('ok 2 faults left their trace');
  expect(await judged([true, false])).toBe(
    'undecided no node felt 2-disk-full one: it left no trace in their logs',
  );
  expect(await judged([undefined])).toContain('undecided');
});
