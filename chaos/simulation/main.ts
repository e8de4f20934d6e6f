/** `npm run chaos -- simulate` runs Raft clusters in simulated time. See `usage` for its options. */
import { createWriteStream } from 'node:fs';
import { readFlags, runScript, wrongFlag } from '../../scripts/run-script.ts';
import { errorMessage, InvariantError } from '../../src/lib/index.ts';
import { loadWithMutant } from '../mutants/load-with-mutant.ts';
import type { Totals } from './totals.ts';

const usage = `Usage: npm run chaos -- simulate [flags]

Whole clusters in one thread, each from one seed: what a seed finds, it finds again.

  --seeds COUNT    how many (100)
  --from SEED      the first of them (1)
  --keep-going     go on after a seed that fails
  --mutant NAME    put this bug from chaos/mutants into Raft, to see how soon it is found
  --focus NAME     only one half of each seed: leaders, or members
  --seed SEED      only this one
  --verbose        with it: its faults, its rare states, and what the nodes log
  --trace FILE     with it: writes the steps of one run, for a model checker
`;

const flags = {
  seed: { type: 'string' },
  seeds: { type: 'string', default: '100' },
  from: { type: 'string', default: '1' },
  mutant: { type: 'string' },
  trace: { type: 'string' },
  focus: { type: 'string' },
  verbose: { type: 'boolean', default: false },
  'keep-going': { type: 'boolean', default: false },
} as const;

type Values = ReturnType<typeof readFlags<typeof flags>>;

/** @returns whether the seed passed. */
async function run(seed: number, values: Values, totals: Totals): Promise<boolean> {
  const { explore } = await import('./explore.ts');
  const { FOCUSES } = await import('./focus.ts');
  const focus = FOCUSES.get(values.focus ?? '');
  if (values.focus !== undefined && focus === undefined)
    throw wrongFlag(`--focus takes ${[...FOCUSES.keys()].join(' or ')}, not "${values.focus}"`);
  let story: string[] = [];
  const options = {
    seed,
    ...(focus && { focus }),
    ...(values.verbose && { log: (line: string) => story.push(line) }),
  };
  totals.seeds += 1;
  try {
    for await (const result of explore(options)) {
      totals.add(result);
      if (values.verbose) console.log(`${story.join('\n')}\n`);
      story = [];
    }
    return true;
  } catch (error) {
    totals.failures += 1;
    if (values.verbose) console.log(story.join('\n'));
    const facts = error instanceof InvariantError ? ` ${JSON.stringify(error.facts)}` : '';
    const seconds = (performance.now() / 1000).toFixed(0);
    console.log(`seed ${seed} FAILED after ${seconds} s: ${errorMessage(error)}${facts}`);
    if (values.verbose && error instanceof Error) console.log(error.stack);
    const mutant = values.mutant === undefined ? '' : ` --mutant "${values.mutant}"`;
    console.log(`replay: npm run chaos -- simulate --seed ${seed}${mutant} --verbose`);
    return false;
  }
}

async function writeTrace(seed: number, file: string): Promise<void> {
  const { simulate, TRACEABLE } = await import('./simulation.ts');
  const trace = createWriteStream(file);
  try {
    await simulate({
      seed,
      faults: TRACEABLE.faults,
      // A model checker needs each message to arrive at most once.
      config: { ...TRACEABLE.config, duplicatePerMille: 0 },
      trace: (event) => trace.write(`${JSON.stringify({ tag: 'trace', event })}\n`),
    });
  } finally {
    trace.end();
  }
}

function wholeNumber(flag: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw wrongFlag(`--${flag} takes a whole number, not "${text}"`);
}

async function main(words: readonly string[]): Promise<number> {
  const values = readFlags(words, flags);
  const from = wholeNumber(values.seed === undefined ? 'from' : 'seed', values.seed ?? values.from);
  const count = values.seed === undefined ? wholeNumber('seeds', values.seeds) : 1;
  // Each refused request creates an error, and its stack costs more than the request.
  if (!values.verbose) Error.stackTraceLimit = 0;
  // Everything that imports Raft is loaded after this line.
  if (values.mutant !== undefined) loadWithMutant(values.mutant);
  if (values.trace !== undefined) {
    await writeTrace(from, values.trace);
    return 0;
  }
  const totals = new (await import('./totals.ts')).Totals();
  for (let at = 0; at < count; at++) {
    if (!(await run(from + at, values, totals)) && !values['keep-going']) return 1;
    if (totals.seeds % 100 === 0) {
      const seconds = (performance.now() / 1000).toFixed(1);
      console.log(`${totals.seeds} of ${count} seeds, ${totals.failures} failed, ${seconds} s`);
    }
  }
  console.log(totals.table());
  console.log(JSON.stringify(totals));
  return totals.failures === 0 ? 0 : 1;
}

await runScript({ name: 'chaos -- simulate', usage, main });
