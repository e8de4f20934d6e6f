/** `npm run chaos -- operators` searches whole nodes for bugs. See `usage` for its options. */

import { join } from 'node:path';
import { readFlags, runScript, wrongFlag } from '../../scripts/run-script.ts';
import { type Move, moves } from './moves.ts';
import { plantedBugs } from './planted-bugs.ts';
import { countOf, interruption, planted, print, searchFlags } from './search-command.ts';
import { type SeedOptions, type SeedResult, searchSeed } from './search-seed.ts';
import { searchSlips } from './slips/search-slips.ts';
import { slipMoves } from './slips/slip-moves.ts';

const usage = `Overlaps random actions of operators with faults, on real nodes under load, and checks the data.

  npm run chaos -- operators [FLAGS]

  --seed N         the first seed (1)
  --seeds N        how many seeds (10)
  --rounds N       the rounds of each seed (8), or 0
  --slips N        the deletions, restores and other moves that follow them (30), or 0
  --focus MOVES    put one of these moves into each round, such as recover,switch-region
  --keep-going     continue after a seed has failed
  --plant NAME     search a copy with this bug: ${[...plantedBugs.keys()].join(', ')}
  --program FILE   search another build, such as DIR/dist/cli/main.js
  --out FOLDER     where failed seeds leave their stories and logs (chaos-runs)
  --verbose        print the story of each seed

Exit status: 0; 3 if a seed failed; 130 after Ctrl-C; 1 for an invalid flag.
`;

async function main(words: readonly string[]): Promise<number> {
  const flags = readFlags(words, {
    ...searchFlags,
    seeds: { type: 'string', default: '10' },
    rounds: { type: 'string', default: '8' },
    slips: { type: 'string', default: '30' },
    focus: { type: 'string' },
  });
  const first = countOf('seed', flags.seed);
  const end = first + countOf('seeds', flags.seeds);
  const rounds = flags.rounds === '0' ? 0 : countOf('rounds', flags.rounds);
  const slips = flags.slips === '0' ? 0 : countOf('slips', flags.slips);
  if (rounds + slips === 0) throw wrongFlag('--rounds and --slips cannot both be 0');
  const focus = flags.focus?.split(',').map(moveNamed) ?? [];
  const signal = interruption();
  using copy = planted(plantedBugs, flags.plant);
  const program = copy?.build() ?? flags.program;
  const startedAtMs = Date.now();
  const played = [...(rounds > 0 ? moves : []), ...(slips > 0 ? slipMoves : [])];
  const counts = new Map(played.map(({ name }) => [name, 0]));
  let status = 0;
  for (let seed = first; seed < end && (status === 0 || flags['keep-going']); seed++) {
    const folder = join(flags.out, `operators-${seed}-${startedAtMs}`);
    const onStory = flags.verbose ? print : undefined;
    const options = { seed, rounds, focus, program, folder, signal, onStory };
    const { kind, about, completed = [] } = await searchBoth(options, slips);
    if (signal.aborted) break;
    for (const name of completed) counts.set(name, (counts.get(name) ?? 0) + 1);
    print(`${Math.round((Date.now() - startedAtMs) / 1000)} s, seed ${seed}, ${kind}: ${about}`);
    if (kind === 'passed' || kind === 'skipped') continue;
    print(`  See ${folder}`);
    status = 3;
  }
  print(
    `Completed in the seeds that passed: ${[...counts].map((pair) => pair.join(' ')).join(', ')}`,
  );
  return signal.aborted ? 130 : status;
}

async function searchBoth(options: SeedOptions, slips: number): Promise<SeedResult> {
  if (options.rounds === 0) return await searchSlips({ ...options, moves: slips });
  const first = await searchSeed(options);
  if (first.kind !== 'passed' || slips === 0) return first;
  const { kind, about, completed } = await searchSlips({ ...options, moves: slips });
  if (completed === undefined) return { kind, about };
  return {
    kind,
    about: `${first.about}; ${about}`,
    completed: completed.concat(first.completed ?? []),
  };
}

function moveNamed(name: string): Move {
  const move = moves.find((one) => one.name === name);
  if (move === undefined)
    throw wrongFlag(`--focus takes some of ${moves.map((one) => one.name).join(', ')}`);
  return move;
}

await runScript({ name: 'chaos -- operators', usage, main });
