/** `npm run chaos -- long` runs scenarios for hours. See `usage` for its options. */

import { runScript } from '../../scripts/run-script.ts';
import { exitStatus } from '../../src/cli/index.ts';
import { programVersion } from '../../src/lib/index.ts';
import { findScenario, libraryNames } from '../cli/library.ts';
import { processEnvironment } from '../environments/processes/process-environment.ts';
import type { Assertion } from '../scenario/assertion.ts';
import { mergedRuns } from './merge.ts';
import { objectiveRows } from './objective-rows.ts';
import { type LongOptions, parseOptions, usage } from './options.ts';
import { recoveryRows } from './recovery-rows.ts';
import type { RunResult } from './result.ts';
import { ResultsFile } from './results-file.ts';
import { runLong } from './run-long.ts';
import { scenarioRows } from './scenario-rows.ts';
import { longTables } from './tables.ts';

const say = (text: string) => process.stderr.write(`${text}\n`);

async function main(words: readonly string[]): Promise<number> {
  const options = parseOptions(words, new Date());
  const { tableOf, scenarios } = options;
  if (tableOf !== undefined) {
    const runs = await mergedRuns(tableOf);
    const isMeant = ({ scenario }: RunResult) => scenarios.includes(scenario);
    return show(options, words.includes('--only') ? runs.filter(isMeant) : runs);
  }
  const interrupted = new AbortController();
  process.on('SIGINT', () => {
    say('Healing; what was done so far is kept');
    interrupted.abort();
  });
  const results = await ResultsFile.open(options.folder);
  say(`Results go to ${options.folder}`);
  await runLong(options, {
    ground: processEnvironment,
    results,
    signal: interrupted.signal,
    say,
    nowMs: () => performance.now(),
    programVersion: programVersion(),
  });
  const status = await show(options, results.runs);
  if (!interrupted.signal.aborted) return status;
  say(`Go on with: npm run chaos -- long --out ${options.folder}`);
  return exitStatus.interrupted;
}

/** @returns the exit status for these results. */
async function show({ format }: LongOptions, runs: readonly RunResult[]): Promise<number> {
  const objectivesOf = await libraryObjectives();
  if (format === 'json') {
    const document = {
      scenarios: scenarioRows(runs),
      recoveries: recoveryRows(runs, objectivesOf),
      objectives: objectiveRows(runs),
      runs,
    };
    process.stdout.write(`${JSON.stringify(document, undefined, 2)}\n`);
  } else process.stdout.write(longTables(runs, objectivesOf, format));
  const isFine = runs.every((run) => run.verdict === 'passed');
  return isFine ? exitStatus.ok : exitStatus.failedCheck;
}

async function libraryObjectives(): Promise<(scenario: string) => readonly Assertion[]> {
  const names = libraryNames();
  const scenarios = await Promise.all(names.map((name) => findScenario(name)));
  const objectives = new Map(scenarios.map((one) => [one.name, one.objectives]));
  return (name) => objectives.get(name) ?? [];
}

await runScript({ name: 'chaos -- long', usage, main });
