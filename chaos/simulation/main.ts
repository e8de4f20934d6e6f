/** `npm run chaos -- simulate` runs Raft clusters in simulated time. See `usage` for its options. */
import { createWriteStream } from 'node:fs';
import { readFlags, runScript, wrongFlag } from '../../scripts/run-script.ts';
import { errorMessage, InvariantError } from '../../src/lib/index.ts';
import { type Logger, quietLogger } from '../../src/telemetry/index.ts';
import { type SimulationOptions, simulate } from './simulation.ts';
import { lostDisks } from './swarm.ts';

const usage = `Usage: npm run chaos -- simulate [flags]

Whole clusters in one thread, each from one seed: what a seed finds, it finds again.

  --seeds COUNT    how many (100)
  --from SEED      the first of them (1)
  --keep-going     go on after a seed that fails
  --lost-disks     every seed loses disks among random faults, as one in twenty does anyway
  --seed SEED      only this one, and what came of it
  --verbose        with it: what the nodes log
  --trace FILE     with it: what they did, for a model checker
`;

const flags = {
  seed: { type: 'string' },
  seeds: { type: 'string', default: '100' },
  from: { type: 'string', default: '1' },
  trace: { type: 'string' },
  verbose: { type: 'boolean', default: false },
  'lost-disks': { type: 'boolean', default: false },
  'keep-going': { type: 'boolean', default: false },
} as const;

type Values = ReturnType<typeof readFlags<typeof flags>>;

const printing: Logger = {
  ...quietLogger,
  info: (fields, message) => console.log(message, JSON.stringify(fields)),
  warn: (fields, message) => console.log(message, JSON.stringify(fields)),
  error: (fields, message) => console.log(message, JSON.stringify(fields)),
};

async function run(seed: number, values: Values): Promise<boolean> {
  const trace = values.trace === undefined ? undefined : createWriteStream(values.trace);
  const options: SimulationOptions = {
    seed,
    ...(values['lost-disks'] ? { config: lostDisks(seed) } : {}),
    // The trace specification does not cover duplicated messages, or nodes that lose their memory or break the
    // protocol.
    ...(trace === undefined
      ? {}
      : {
          config: {
            duplicatePerMille: 0,
            compacts: false,
            forgetEveryMs: 0,
            ruleBreakEveryMs: 0,
          },
          trace: (event) => trace.write(`${JSON.stringify({ tag: 'trace', event })}\n`),
        }),
    ...(values.verbose ? { logger: printing } : {}),
  };
  try {
    const result = await simulate(options);
    if (values.seed !== undefined) console.log(JSON.stringify(result, undefined, 2));
    totals.acked += result.acked;
    totals.reads += result.reads;
    totals.events += result.events;
    for (const [fault, count] of Object.entries(result.faults)) {
      totals.faults[fault] = (totals.faults[fault] ?? 0) + count;
    }
    return true;
  } catch (error) {
    const facts = error instanceof InvariantError ? ` ${JSON.stringify(error.facts)}` : '';
    console.log(`seed ${seed} FAILED: ${errorMessage(error)}${facts}`);
    if (values.verbose && error instanceof Error) console.log(error.stack);
    const mix = values['lost-disks'] ? ' --lost-disks' : '';
    console.log(`replay: npm run chaos -- simulate --seed ${seed}${mix} --verbose`);
    return false;
  } finally {
    trace?.end();
  }
}

const totals = { acked: 0, reads: 0, events: 0, faults: {} as Record<string, number> };

function wholeNumber(flag: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw wrongFlag(`--${flag} takes a whole number, not "${text}"`);
}

async function main(words: readonly string[]): Promise<number> {
  const values = readFlags(words, flags);
  if (values.seed !== undefined)
    return (await run(wholeNumber('seed', values.seed), values)) ? 0 : 1;
  const from = wholeNumber('from', values.from);
  const count = wholeNumber('seeds', values.seeds);
  const started = performance.now();
  let failures = 0;
  for (let at = 0; at < count; at++) {
    if (!(await run(from + at, values))) {
      failures += 1;
      if (!values['keep-going']) return 1;
    }
    if ((at + 1) % 100 === 0) {
      const seconds = (performance.now() - started) / 1000;
      console.log(`${at + 1} of ${count} seeds, ${failures} failed, ${seconds.toFixed(1)} s`);
    }
  }
  console.log(JSON.stringify({ seeds: count, failures, ...totals }));
  return failures === 0 ? 0 : 1;
}

await runScript({ name: 'chaos -- simulate', usage, main });
