import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { errorMessage } from '../../src/lib/index.ts';
import { findScenario } from '../cli/library.ts';
import type { Environment } from '../environments/environment.ts';
import { healLeftOver, isHealed } from '../heal/heal-left-over.ts';
import { writeReport } from '../report/write-report.ts';
import { runScenario } from '../runner/run-scenario.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { formatDuration } from '../scenario/units.ts';
import type { LongOptions } from './options.ts';
import { type RunResult, resultOf } from './result.ts';
import type { ResultsFile } from './results-file.ts';

/** Number of consecutive runs that cannot start or finish, after which a scenario is given up. */
const BROKEN_IN_A_ROW_MAX = 3;

export interface LongParts {
  readonly ground: Environment;
  readonly results: ResultsFile;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
  readonly nowMs: () => number;
  readonly programVersion: string;
}

/** Runs each scenario for its time and then continues with the next one, whatever the result. */
export async function runLong(options: LongOptions, parts: LongParts): Promise<void> {
  const { ground, say, signal } = parts;
  for (const [at, name] of options.scenarios.entries()) {
    if (signal.aborted) return;
    const scenario = await findScenario(name);
    const label = `[${at + 1}/${options.scenarios.length}] ${name}`;
    if (!scenario.grounds.includes(ground.name)) {
      say(`${label}: is not for ${ground.name}`);
      continue;
    }
    await runFor(scenario, label, options, parts);
  }
}

async function runFor(
  scenario: Scenario,
  label: string,
  options: LongOptions,
  parts: LongParts,
): Promise<void> {
  const { results, say, signal } = parts;
  let broken = 0;
  while (!signal.aborted) {
    const { ranMs, nextSeed } = results.progressOf(scenario.name, options.fromSeed);
    if (ranMs >= options.forMs) return;
    say(
      `${label}, seed ${nextSeed}: ${formatDuration(ranMs)} of ${formatDuration(options.forMs)} done`,
    );
    const result = await runOnce(scenario, nextSeed, options, parts);
    if (result === undefined) return;
    await results.add(result);
    say(`${label}, seed ${nextSeed}: ${result.verdict}${reasons(result)}`);
    broken = result.verdict === 'broke' ? broken + 1 : 0;
    if (broken === BROKEN_IN_A_ROW_MAX) {
      say(`${label}: given up, it broke ${broken} times in a row`);
      return;
    }
  }
}

const reasons = ({ because, folder }: RunResult) =>
  [...because.map((why) => `\n    - ${why}`), folder === undefined ? '' : `\n    ${folder}`].join(
    '',
  );

/** Cleans up after a long run that was interrupted. If it was killed, its nodes may still be running. */
async function removeLeftOver(folder: string): Promise<void> {
  if (!isHealed(folder)) await healLeftOver(folder);
  await rm(folder, { recursive: true, force: true });
}

/** @returns undefined if the run was interrupted, because it then has no result. */
async function runOnce(
  scenario: Scenario,
  seed: number,
  options: LongOptions,
  { ground, signal, nowMs, programVersion }: LongParts,
): Promise<RunResult | undefined> {
  const folder = join(options.folder, `${scenario.name}-${seed}`);
  const startedMs = nowMs();
  try {
    await removeLeftOver(folder);
    const record = await runScenario(scenario, ground, {
      seed,
      folder,
      signal,
      progress: () => {},
      programVersion,
    });
    if (record.verdict.kind === 'interrupted') {
      await rm(folder, { recursive: true, force: true });
      return undefined;
    }
    if (record.verdict.kind === 'passed') await rm(folder, { recursive: true, force: true });
    else await writeReport(join(folder, 'report.html'), record, folder);
    return { ...resultOf(record, folder), durationMs: nowMs() - startedMs };
  } catch (error) {
    if (signal.aborted) return undefined;
    const because = [errorMessage(error)];
    const nothing = { operations: 0, faults: [], checks: [] };
    const durationMs = nowMs() - startedMs;
    const { name } = scenario;
    return { scenario: name, seed, verdict: 'broke', because, folder, durationMs, ...nothing };
  }
}
