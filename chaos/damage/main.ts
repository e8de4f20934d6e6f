/** `npm run chaos -- damage` searches for harm that one damaged disk can do. See `usage` for its options. */

import { join } from 'node:path';
import { readFlags, runScript } from '../../scripts/run-script.ts';
import { countOf, interruption, planted, print, searchFlags } from '../operators/search-command.ts';
import type { Tally } from './damage-run.ts';
import { plantedBugs } from './planted-bugs.ts';
import { searchDamage } from './search-damage.ts';

const DAMAGES_A_SEED = 100;

const usage = `Damages the files of real nodes, one node at a time, and checks that no answer changes.

  npm run chaos -- damage [FLAGS]

  --damages N      how many damages (300); each seed has a cluster for ${DAMAGES_A_SEED} of them
  --seed N         the first seed (1)
  --keep-going     continue after a seed has failed
  --plant NAME     search a copy with this bug: ${[...plantedBugs.keys()].join(', ')}
  --program FILE   search another build, such as DIR/dist/cli/main.js
  --out FOLDER     where failed seeds leave their stories and logs (chaos-runs)
  --verbose        print the story of each seed

Exit status: 0; 3 if a seed failed; 130 after Ctrl-C; 1 for an invalid flag.
`;

async function main(words: readonly string[]): Promise<number> {
  const flags = readFlags(words, { ...searchFlags, damages: { type: 'string', default: '300' } });
  const wanted = countOf('damages', flags.damages);
  const first = countOf('seed', flags.seed);
  const tally: Tally = { damages: [], events: [], foundAfterMs: [] };
  const signal = interruption();
  using copy = planted(plantedBugs, flags.plant);
  const common = {
    tally,
    signal,
    program: copy?.build() ?? flags.program,
    onStory: flags.verbose ? print : undefined,
  };
  const startedAtMs = Date.now();
  let status = 0;
  for (let seed = first; tally.damages.length < wanted; seed++) {
    const before = tally.damages.length;
    const folder = join(flags.out, `damage-${seed}-${startedAtMs}`);
    const damages = Math.min(DAMAGES_A_SEED, wanted - before);
    const { kind, about } = await searchDamage({ ...common, seed, folder, damages });
    if (signal.aborted) break;
    print(`${Math.round((Date.now() - startedAtMs) / 1000)} s, seed ${seed}, ${kind}: ${about}`);
    if (kind === 'passed') continue;
    print(`  See ${folder}`);
    status = 3;
    if (!flags['keep-going'] || tally.damages.length === before) break;
  }
  printTally(tally);
  return signal.aborted ? 130 : status;
}

function printTally({ damages, events, foundAfterMs }: Tally): void {
  print(`${damages.length} damages: ${counted(damages.map(({ kind }) => kind))}`);
  print(`Targets: ${counted(damages.map(({ target }) => target))}`);
  print(`Events: ${counted(events)}`);
  if (foundAfterMs.length > 0)
    print(`Wrong records were found at most ${Math.max(...foundAfterMs)} ms after the start`);
}

function counted(names: readonly string[]): string {
  const times = (name: string) => names.filter((one) => one === name).length;
  return [...new Set(names)]
    .sort()
    .map((name) => `${name} ${times(name)}`)
    .join(', ');
}

await runScript({ name: 'chaos -- damage', usage, main });
