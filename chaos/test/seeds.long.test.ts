import { expect, it } from 'vitest';
import { runAllSeeds } from './run-seeds.ts';

it('whole clusters keep every promise of Raft under 500 seeds, with each fault and the rare states', async () => {
  const { faults, states } = await runAllSeeds(500);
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
