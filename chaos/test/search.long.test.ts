import { expect, it } from 'vitest';
import { runSimulation } from './run-seeds.ts';

const OF_LEADERS = [
  'a request for a read index confirms the leader',
  'any round confirms all',
  'read without the first commit of the term',
  'leader counts itself before its write is durable',
  'vote said before it is durable',
  'a lost vote is no rollback',
  'one voter may be missing from the reminders',
];
const OF_MEMBERS = [
  'the last committed entry is no unapplied change',
  'a new leader overlooks an inherited change',
  'a snapshot brings members only to a new node',
  'learner counts',
];

it.each([
  ...OF_LEADERS.map((mutant) => [mutant, 'leaders'] as const),
  ...OF_MEMBERS.map((mutant) => [mutant, 'members'] as const),
])(
  'the simulation finds "%s" without a fault written for it',
  async (mutant, focus) => {
    const output = await runSimulation('--seeds', '5000', '--focus', focus, '--mutant', mutant);
    expect(output).toMatch(/^seed \d+ FAILED/m);
    const [, seed = ''] = /^seed (\d+) FAILED/m.exec(output) ?? [];
    // The mutant is the cause.
    expect(await runSimulation('--seed', seed, '--focus', focus)).toContain('"failures":0');
  },
  1_800_000,
);
