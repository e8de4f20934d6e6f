import { expect, it } from 'vitest';
import { runSimulation } from './run-simulation.ts';

/** Each search begins at the seed that last found its bug, and continues if Raft or the simulation has changed since. */
const SEARCHES = [
  ['a request for a read index confirms the leader', 'leaders', 379],
  ['any round confirms all', 'leaders', 70],
  ['read without the first commit of the term', 'leaders', 5],
  ['leader counts itself before its write is durable', 'leaders', 3],
  ['vote said before it is durable', 'leaders', 4],
  ['a lost vote is no rollback', 'leaders', 117],
  ['one voter may be missing from the reminders', 'leaders', 164],
  ['the last committed entry is no unapplied change', 'members', 28],
  ['a new leader overlooks an inherited change', 'members', 1],
  ['a snapshot brings members only to a new node', 'members', 4],
  ['learner counts', 'members', 3],
] as const;

it.each(SEARCHES)(
  'the simulation finds "%s" without a fault written for it',
  async (mutant, focus, knownSeed) => {
    const seeds = ['--from', String(knownSeed), '--seeds', '5000'];
    const output = await runSimulation(...seeds, '--focus', focus, '--mutant', mutant);
    expect(output).toMatch(/^seed \d+ FAILED/m);
    const [, seed = ''] = /^seed (\d+) FAILED/m.exec(output) ?? [];
    // The mutant is the cause.
    expect(await runSimulation('--seed', seed, '--focus', focus)).toContain('"failures":0');
    if (Number(seed) !== knownSeed)
      process.stderr.write(`Record seed ${seed} for "${mutant}" in ${import.meta.filename}\n`);
  },
  1_800_000,
);
