import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type ChaosConsole, exitStatus } from '../../src/cli/index.ts';
import type { Environment } from '../environments/environment.ts';
import { PAGE, writeReport } from '../report/write-report.ts';
import type { RunRecord } from '../runner/record.ts';
import { runScenario } from '../runner/run-scenario.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { shrinkFailure } from '../shrink/shrink-failure.ts';
import { vocabulary } from '../vocabulary.ts';
import { verdictView } from './verdict-view.ts';

const PROGRESS_EVERY_SEEDS = 10;

export interface SeedOptions {
  readonly from: number;
  readonly seeds: number;
  /** Parent folder for the folder of a failed run. */
  readonly runs: string;
}

/** Runs a scenario with many seeds, stops at the first failure, shrinks it, and prints it. */
export async function simulateSeeds(
  scenario: Scenario,
  environment: Environment,
  options: SeedOptions,
  console: ChaosConsole,
): Promise<number> {
  const totals = { seeds: 0, operations: 0, faults: 0, simulatedMs: 0 };
  for (let seed = options.from; seed < options.from + options.seeds; seed++) {
    if (console.signal.aborted) return exitStatus.interrupted;
    const record = await runQuietly(scenario, environment, seed, console);
    if (record.verdict.kind === 'interrupted') return exitStatus.interrupted;
    if (record.verdict.kind === 'failed') {
      await showFailure(scenario, environment, record, options.runs, console);
      return exitStatus.failedCheck;
    }
    totals.seeds += 1;
    totals.faults += record.faults.length;
    totals.operations += record.workloads.reduce((sum, one) => sum + one.ok, 0);
    totals.simulatedMs += record.phases.at(-1)?.to ?? 0;
    if (totals.seeds % PROGRESS_EVERY_SEEDS === 0)
      console.say(`${totals.seeds} of ${options.seeds} seeds passed`);
  }
  console.print({
    document: totals,
    table: () =>
      `${totals.seeds} seeds passed: ${totals.operations} operations, ${totals.faults} faults, ` +
      `${Math.round(totals.simulatedMs / 1_000)} simulated seconds\n`,
  });
  return exitStatus.ok;
}

/** Runs the scenario in a temporary folder, without output. */
async function runQuietly(
  scenario: Scenario,
  environment: Environment,
  seed: number,
  console: ChaosConsole,
): Promise<RunRecord> {
  const folder = await mkdtemp(join(tmpdir(), 'strongroom-simulation-'));
  try {
    return await runScenario(scenario, environment, optionsOf(seed, folder, console));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function showFailure(
  scenario: Scenario,
  environment: Environment,
  failed: RunRecord,
  runs: string,
  console: ChaosConsole,
): Promise<void> {
  const { seed } = failed;
  console.say(`Seed ${seed} fails: shrinking it`);
  const shrunk = await shrinkFailure(scenario, failed, {
    seed,
    words: vocabulary,
    run: (smaller) => runQuietly(smaller, environment, seed, console),
    say: (line) => console.say(`  ${line}`),
  });
  const stamp = new Date().toISOString().replaceAll(/[:.]/g, '-');
  const folder = resolve(`${runs}/${scenario.name}-${stamp}-${seed}`);
  const smallest = shrunk?.scenario ?? scenario;
  // Repeats the failed run to store its record in a permanent folder. The same seed gives the same run.
  const record = await runScenario(smallest, environment, optionsOf(seed, folder, console));
  await writeFile(join(folder, 'original.yaml'), scenario.text);
  const page = join(folder, PAGE);
  await writeReport(page, record, folder);
  console.print(verdictView(record, folder, page, console.columns));
  if (shrunk === undefined)
    console.say('It could not be shrunk: with its faults written out it does not fail again');
  else
    console.say(
      `Shrunk in ${shrunk.runs} runs: ${shrunk.faults} of ${shrunk.faultsBefore} faults. ` +
        `Replay: strongroom chaos replay ${folder}`,
    );
}

function optionsOf(seed: number, folder: string, console: ChaosConsole) {
  return {
    seed,
    folder,
    signal: console.signal,
    progress: () => {},
    programVersion: console.programVersion,
  };
}
