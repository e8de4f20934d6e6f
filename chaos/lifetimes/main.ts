/** `npm run chaos -- lifetimes` runs real consumers through many lifetimes. See `usage` for its options. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { isInLoopbackNetwork, rerunInLoopbackNetwork } from '../../scripts/loopback-only.ts';
import { readFlags, runScript, wrongFlag } from '../../scripts/run-script.ts';
import { strongroomProgram } from '../heal/program-files.ts';
import { countOf, interruption, planted, print, searchFlags } from '../operators/search-command.ts';
import { Kubernetes } from './kubernetes.ts';
import { type ConsumerName, consumerNames, isOfVault } from './plan.ts';
import { plantedBugs } from './planted-bugs.ts';
import { KUBERNETES_PROGRAMS, VAULT_PROGRAM } from './program.ts';
import { searchSeed } from './search-seed.ts';

const usage = `Runs real consumers with random lifetimes and faults, and checks the credentials that they hold.

  npm run chaos -- lifetimes [FLAGS]

  --seed N           the first seed (1)
  --seeds N          how many seeds, of about two minutes each (5; no limit with --minutes)
  --minutes N        begin no seed after this time
  --consumers NAMES  only some of ${consumerNames.join()}
  --against-vault    run Vault's programs against a Vault server, to see their own limits
  --keep-going       continue after a violation
  --plant NAME       search a copy with this bug: ${[...plantedBugs.keys()].join(', ')}
  --program FILE     search another build, such as DIR/dist/cli/main.js
  --out FOLDER       where seeds that don't pass leave their stories and logs (chaos-runs)
  --verbose          print the story of each seed

Exit status: 0; 3 after a violation; 2 if no seed was decided; 130 after Ctrl-C; 1 for an invalid flag.
`;

async function main(words: readonly string[]): Promise<number> {
  const flags = readFlags(words, {
    ...searchFlags,
    seeds: { type: 'string' },
    minutes: { type: 'string' },
    consumers: { type: 'string' },
    'against-vault': { type: 'boolean', default: false },
  });
  const first = countOf('seed', flags.seed);
  const limitMs =
    flags.minutes === undefined ? Infinity : countOf('minutes', flags.minutes) * 60_000;
  const isOpen = flags.seeds === undefined && flags.minutes !== undefined;
  const end = isOpen ? Infinity : first + countOf('seeds', flags.seeds ?? '5');
  const isAgainstVault = flags['against-vault'];
  const consumers = chooseConsumers(flags.consumers, isAgainstVault);
  const signal = interruption();
  if (!isInLoopbackNetwork()) return await rerunInLoopbackNetwork(signal);
  using copy = planted(plantedBugs, flags.plant);
  const program = resolve(copy?.build() ?? flags.program ?? strongroomProgram);
  const startedAtMs = Date.now();
  await using kubernetes = new Kubernetes();
  if (consumers.includes('kubernetes')) await kubernetes.start();
  const onStory = flags.verbose ? print : undefined;
  const options = { consumers, program, isAgainstVault, kubernetes, signal, onStory };
  const totals = { passed: 0, undecided: 0, violation: 0 };
  for (let seed = first; seed < end && Date.now() - startedAtMs < limitMs; seed++) {
    const folder = resolve(flags.out, `lifetimes-${seed}-${startedAtMs}`);
    const { kind, findings } = await searchSeed({ ...options, seed, folder });
    if (signal.aborted) return 130;
    totals[kind]++;
    print(`${Math.round((Date.now() - startedAtMs) / 1000)} s, seed ${seed}, ${kind}`);
    if (kind !== 'passed') for (const line of [...findings, `See ${folder}`]) print(`  ${line}`);
    if (kind === 'violation' && !flags['keep-going']) break;
  }
  print(
    `Seeds: ${totals.passed} passed, ${totals.undecided} undecided, ${totals.violation} with a violation`,
  );
  if (totals.violation > 0) return 3;
  return totals.passed > 0 ? 0 : 2;
}

function chooseConsumers(
  list: string | undefined,
  isAgainstVault: boolean,
): readonly ConsumerName[] {
  const possible = isAgainstVault ? consumerNames.filter(isOfVault) : consumerNames;
  return (list?.split(',') ?? possible).map((word) => {
    const name = possible.find((one) => one === word);
    if (name === undefined) throw wrongFlag(`--consumers takes some of ${possible.join(', ')}`);
    const needed = isOfVault(name) ? VAULT_PROGRAM : name === 'kubernetes' && KUBERNETES_PROGRAMS;
    if (needed && !existsSync(needed))
      throw wrongFlag(
        `${name} needs ${needed}: install micromamba, or choose others with --consumers`,
      );
    return name;
  });
}

await runScript({ name: 'chaos -- lifetimes', usage, main });
