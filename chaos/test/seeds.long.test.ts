import { expect, it } from 'vitest';
import { runAllSeeds } from './run-seeds.ts';

it('whole clusters keep every promise of Raft under 800 mixtures of faults, and each fault happens', async () => {
  const faults = await runAllSeeds(400);
  // If one of these faults no longer occurred, the run would prove less than it claims.
  const rare = [
    'kills',
    'powerCuts',
    'partitions',
    'pauses',
    'diskErrors',
    'diskStalls',
    'bitFlips',
    'wipes',
    'rollbacks',
    'amnesia',
    'setBacks',
    'emptied',
    'absentWitnesses',
    'formerLeaders',
    'brokenRules',
    'membershipChanges',
    'transfers',
    'fullDisks',
    'recoveringSeen',
  ].filter((fault) => (faults[fault] ?? 0) < 8);
  expect(rare).toEqual([]);
}, 1_200_000);

it('no lost or older disk costs a write under 800 random stories, many with a replaced leader', async () => {
  const { setBacks = 0, emptied = 0, formerLeaders = 0 } = await runAllSeeds(400, ['--lost-disks']);
  expect(Math.min(setBacks, emptied, formerLeaders)).toBeGreaterThan(400);
}, 1_200_000);
