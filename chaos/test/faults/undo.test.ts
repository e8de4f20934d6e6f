import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { type Clock, SeededRandom } from '../../../src/lib/index.ts';
import type { Cluster } from '../../environments/environment.ts';
import { observationOf } from '../../environments/observation.ts';
import { faultNamed, faults } from '../../faults/catalogue.ts';
import { FakeControls } from './fake-controls.ts';

const names = ['voter-1', 'voter-2', 'voter-3'];

/** Values under "with", for the faults that have required parameters. */
const written: Readonly<Record<string, object>> = {
  delay: { by: '10ms' },
  loss: { of: '5%' },
  duplicate: { of: '5%' },
  reorder: { of: '5%' },
  corrupt: { of: '5%' },
  bandwidth: { to: '1mbit' },
  'clock-jump': { by: '1h', to: 'back' },
  'clock-skew': { drift: 0.5 },
  'clock-strobe': { by: '1s', every: '10ms' },
  'fsync-slow': { by: '10ms' },
  'truncate-tail': { bytes: 10 },
  'roll-back-disk': { by: '5ms' },
  'hsm-slow': { by: '10ms' },
  'audit-sink': { is: 'hanging' },
  'plugin-fault': { is: 'flood' },
  'membership-churn': { stays: '5ms' },
  'lease-storm': { tokens: 100 },
  'client-storm': { clients: 5 },
  'switch-region': { region: 'local' },
  rotate: { what: 'root' },
  'break-glass': { shares: 3, threshold: 3 },
};

/** A clock whose timers fire in the next turn of the event loop. */
function hastyClock(): Clock {
  let nowMs = 0;
  return {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    after(delayMs, callback) {
      const atMs = nowMs + delayMs;
      const due = setImmediate(() => {
        nowMs = Math.max(nowMs, atMs);
        callback();
      });
      return { cancel: () => clearImmediate(due) };
    },
  };
}

function clusterOf(fake: FakeControls): Cluster {
  const nodes = names.map((name) => ({ name, kind: 'voter', region: 'local' }) as const);
  const observe = () =>
    Promise.resolve(
      observationOf(
        names.map((name) => ({
          name,
          up: fake.isUp(name),
          role: name === 'voter-1' ? 'leader' : 'follower',
          term: 1,
          commit: 1,
          applied: 1,
          lagMs: 0,
          lagEntries: 0,
          seal: 'unsealed',
        })),
      ),
    );
  const client = () => fake.client();
  return {
    nodes,
    clock: hastyClock(),
    controls: fake.controls,
    client,
    observe,
  } as unknown as Cluster;
}

/**
 * Injects a fault into `nodes`.
 * @returns its undo steps, in the order in which they must run.
 */
async function inject(name: string, fake: FakeControls, nodes: readonly string[]) {
  const fault = faultNamed(name);
  const steps: (() => Promise<void>)[] = [];
  await fault.inject({
    id: `1-${name}`,
    cluster: clusterOf(fake),
    nodes,
    parameters: fault.parameters.parse(written[name] ?? {}),
    random: new SeededRandom(1),
    leader: 'voter-1',
    signal: new AbortController().signal,
    note: () => {},
    undo: (_, action) => steps.unshift(action),
  });
  return steps;
}

test.each(faults.map(({ name }) => name))(
  '%s leaves nothing when it is undone, even twice',
  async (name) => {
    const fake = new FakeControls();
    const fault = faultNamed(name);
    const steps = await inject(name, fake, fault.targets === 'none' ? [] : ['voter-1', 'voter-2']);
    expect(fake.left.length > 0 || fake.calls.length > 0 || !fault.lasting).toBe(true);
    for (let twice = 0; twice < 2; twice++) for (const step of steps) await step();
    // Anything that still runs in the background would show up within these turns.
    for (let ticks = 0; ticks < 50; ticks++) await turn();
    expect(fake.left).toEqual([]);
    expect(['mild', 'disruptive', 'destructive']).toContain(fault.danger);
  },
);

test('a damaged disk that the node refused is restored by the heal', async () => {
  for (const name of ['flip-bits', 'truncate-tail']) {
    const fake = new FakeControls();
    fake.refusesDamage = true;
    const steps = await inject(name, fake, ['voter-2']);
    expect(fake.isUp('voter-2')).toBe(false);
    for (let twice = 0; twice < 2; twice++) for (const step of steps) await step();
    expect(fake.isUp('voter-2')).toBe(true);
    expect(fake.diskOf('voter-2')).toBe('whole');
  }
});

test('a node that continued with its damaged disk keeps its later writes', async () => {
  const fake = new FakeControls();
  const steps = await inject('flip-bits', fake, ['voter-2']);
  expect(fake.isUp('voter-2')).toBe(true);
  for (const step of steps) await step();
  expect(fake.diskOf('voter-2')).toBe('damaged');
});

test.each([
  ['clock-skew', { drift: -1 }],
  ['clock-strobe', { by: '1s', every: '0ms' }],
  ['clock-jump', { by: '1h', to: 'sideways' }],
  ['disk-full', { free: -1 }],
  ['flip-bits', { part: 'everything' }],
  ['flip-bits', { bits: 0 }],
  ['truncate-tail', {}],
  ['audit-sink', { is: 'empty' }],
  ['corrupt', { of: '120%' }],
  ['lease-storm', { tokens: 0 }],
  ['hsm-slow', { by: 'long' }],
  ['kill', { hard: true }],
  ['rotate', { what: 'kek' }],
  ['rotate', { what: 'root', slot: 'hsm' }],
  ['break-glass', { shares: 2, threshold: 3 }],
  ['break-glass', { shares: 5, threshold: 3, lost: 3 }],
])('%s refuses %j', (name, parameters) => {
  expect(faultNamed(name).parameters.safeParse(parameters).success).toBe(false);
});
