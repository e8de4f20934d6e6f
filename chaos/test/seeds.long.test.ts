import { expect, it } from 'vitest';
import type { Totals } from '../simulation/totals.ts';
import { runSimulation } from './run-simulation.ts';

const SEEDS = 500;

it('whole clusters keep every promise of Raft under 500 seeds, with each fault and the rare states', async () => {
  const output = await runSimulation('--seeds', String(SEEDS));
  // A failed seed ends the run and prints how to replay it.
  expect(output).toContain(`{"seeds":${SEEDS},`);
  const totals = JSON.parse(output.trim().split('\n').at(-1) ?? '') as Totals;
  expect(totals.failures).toBe(0);
  expect(totals.acked).toBeGreaterThan(50 * SEEDS);
  expect(totals.reads).toBeGreaterThan(10 * SEEDS);
  const { faults, states } = totals;
  for (const name of ['kill', 'partition']) expect(faults[name]?.times).toBeGreaterThan(6);
  // If one of these no longer occurred, the run would prove less than it claims.
  expect(Object.entries(faults).filter(([, { runs }]) => runs === 0)).toEqual([]);
  const seldom = [
    'an older disk is noticed',
    'two leaders while a voter recovers',
    'a stale leader is cut off',
    'a node campaigns while voters differ',
    'a log ends with replaced entries',
    'a recovering voter gets a snapshot',
    'two leaders count different voters',
    'a recovering voter is two changes behind',
    'a snapshot brings other voters',
  ].filter((state) => (states[state]?.runs ?? 0) < 10);
  expect(seldom).toEqual([]);
}, 1_800_000);
