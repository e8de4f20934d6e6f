import { accessSync, constants, existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import {
  type ChaosCommands,
  type ChaosConsole,
  exitStatus,
  type LiveOptions,
} from '../../src/cli/index.ts';
import { StrongroomError, unknownWord } from '../../src/lib/index.ts';
import type { DayRecord } from '../day/day-record.ts';
import { readDay } from '../day/earlier-day.ts';
import { environments } from '../environments/catalogue.ts';
import type { Environment } from '../environments/environment.ts';
import { liveEnvironmentOf } from '../environments/live/live-environment.ts';
import { readTarget } from '../environments/live/read-target.ts';
import type { Target } from '../environments/live/target.ts';
import { PAGE, writeReport } from '../report/write-report.ts';
import { fitScenario } from '../runner/fit-scenario.ts';
import { readRecord } from '../runner/read-record.ts';
import type { RunRecord } from '../runner/record.ts';
import { type RunOptions, runScenario } from '../runner/run-scenario.ts';
import { parseScenario } from '../scenario/parse-scenario.ts';
import { environmentNames, type Scenario } from '../scenario/scenario.ts';
import { vocabulary } from '../vocabulary.ts';
import { dryRun } from './dry-run.ts';
import { healRun } from './heal-run.ts';
import { findScenario } from './library.ts';
import { listView } from './list-view.ts';
import { type ConcludeDay, prepareDay } from './prepare-day.ts';
import { progressLines } from './progress-lines.ts';
import { refuseConsent } from './refuse-consent.ts';
import { simulateSeeds } from './simulate-seeds.ts';
import { stopRun } from './stop-run.ts';
import { verdictView } from './verdict-view.ts';
import { writeTarget } from './write-target.ts';

/** Parent folder of the runs' folders, unless --out is used. */
const RUNS = 'chaos-runs';
const SEEDS = 2 ** 31;

/** Implements `strongroom chaos`. */
export const chaosCommands: ChaosCommands = {
  async list(console) {
    console.print(await listView(console.columns));
    return exitStatus.ok;
  },
  async target(options, console) {
    await writeTarget(options, console);
    return exitStatus.ok;
  },
  async run(options, console) {
    const { ground, workers, out, live } = options;
    environmentNamed(ground);
    const scenario = await findScenario(options.scenario);
    const seed = options.seed ?? Math.floor(Math.random() * SEEDS);
    return runAndShow(
      await locate(scenario, ground, live, console),
      { seed, workers },
      out,
      console,
    );
  },
  async day(options, console) {
    const { live, out } = options;
    const { scenario, conclude } = await prepareDay(options, RUNS, console);
    const isLocal = live.target === undefined;
    const staging = await locate(scenario, isLocal ? 'processes' : 'live', live, console);
    // Local days are compared with each other, so the seed must not decide on workers.
    const choices = { seed: Math.floor(Math.random() * SEEDS), workers: isLocal ? 0 : undefined };
    return runAndShow({ ...staging, conclude }, choices, out, console);
  },
  async simulate(options, console) {
    const environment = environmentNamed('simulation');
    const scenario = await findScenario(options.scenario);
    return simulateSeeds(scenario, environment, { ...options, runs: RUNS }, console);
  },
  async replay(folder, live, console) {
    const { scenario: written, ground, seed, workers } = await readRecord(folder);
    // Older records are of runs without workers.
    const choices = { seed, workers: ground === 'processes' ? (workers?.perNode ?? 0) : undefined };
    const scenario = parseScenario(written.file, written.text, vocabulary);
    return runAndShow(await locate(scenario, ground, live, console), choices, undefined, console);
  },
  async report({ folder, html, compare }, console) {
    let record: DayRecord = await readRecord(folder);
    if (compare !== undefined)
      record = { ...record, day: await readDay(folder), earlierDay: await readDay(compare) };
    const page = html ?? join(folder, PAGE);
    await writeReport(page, record, folder);
    console.print(verdictView(record, folder, page, console.columns));
    return statusOf(record);
  },
  async heal(folder, console) {
    showUndone(await healRun(resolve(folder), console), console);
    return exitStatus.ok;
  },
  async stop(folder, console) {
    showUndone(await stopRun(resolve(folder), console), console);
    return exitStatus.ok;
  },
};

function showUndone(undone: readonly string[], console: ChaosConsole): void {
  console.print({
    document: { undone },
    table: () => undone.map((step) => `done: ${step}\n`).join(''),
  });
}

/** A scenario and the environment that it runs in. */
interface Staging {
  readonly scenario: Scenario;
  readonly ground: Environment;
  readonly target?: Target;
  readonly isDry?: boolean;
  readonly conclude?: ConcludeDay;
}

/** For a running cluster, reads the target file, checks permissions and asks for confirmation before any change. */
async function locate(
  scenario: Scenario,
  environment: string,
  live: LiveOptions,
  console: ChaosConsole,
): Promise<Staging> {
  const isDry = live.dryRun === true;
  if (isDry && live.target === undefined)
    throw new StrongroomError(
      'cli.usage',
      '--dry-run is for a running cluster: name it with --target',
    );
  if (environment !== 'live') {
    if (live.target !== undefined || live.yes !== undefined)
      throw new StrongroomError('cli.usage', '--target and --yes are for --on live');
    return { scenario, ground: environmentNamed(environment) };
  }
  if (live.target === undefined) return { scenario, ground: environmentNamed(environment) };
  const names = vocabulary.faults.map((fault) => fault.name);
  const target = await readTarget(live.target, names);
  const fitted = fitScenario(scenario, target);
  if (!isDry) await confirm(target, live.yes, console);
  await refuseConsent(fitted, target);
  return { scenario: fitted, ground: liveEnvironmentOf(target), target, isDry };
}

async function confirm(
  target: Target,
  yes: string | undefined,
  console: ChaosConsole,
): Promise<void> {
  const { name, clusterId } = target;
  const prompt = `Faults will be injected into the running cluster "${name}" (${clusterId}). Type its name to continue: `;
  const typed = yes ?? (await console.ask(prompt));
  if (typed?.trim() === name) return;
  const why =
    typed === undefined
      ? `say --yes ${name}, since there is no terminal to type it on`
      : `"${typed}" is not the name of the cluster in ${target.file}, which is "${name}"`;
  throw new StrongroomError('cli.usage', `Nothing was done: ${why}`);
}

async function runAndShow(
  { scenario, ground, target, conclude, isDry }: Staging,
  { seed, workers }: Pick<RunOptions, 'seed' | 'workers'>,
  out: string | undefined,
  console: ChaosConsole,
): Promise<number> {
  if (isDry === true && target !== undefined) return dryRun(scenario, target, console);
  const stamp = new Date().toISOString().replaceAll(/[:.]/g, '-');
  const folder = resolve(out ?? `${RUNS}/${scenario.name}-${stamp}-${seed}`);
  await refuseUsed(folder);
  refuseUnwritable(folder);
  const show = progressLines(scenario, console, target);
  let zeroMs = 0;
  let record = await runScenario(scenario, ground, {
    seed,
    workers,
    folder,
    signal: console.signal,
    progress: (event) => {
      if (event.kind === 'phase') zeroMs = performance.now() - event.at;
      show(event);
    },
    programVersion: console.programVersion,
    ...(target === undefined
      ? {}
      : {
          target: { name: target.name, cluster: target.clusterId },
          targetFile: resolve(target.file),
          stopFile: target.stopFile,
          mayMixBuilds: target.mayMixBuilds,
        }),
  });
  if (conclude !== undefined) {
    record = await conclude(record, () => performance.now() - zeroMs);
    await writeFile(join(folder, 'run.json'), `${JSON.stringify(record, undefined, 1)}\n`);
  }
  const page = join(folder, PAGE);
  try {
    await writeReport(page, record, nearPath(folder));
  } finally {
    // Prints the verdict even if the report cannot be written.
    console.print(verdictView(record, nearPath(folder), nearPath(page), console.columns));
  }
  return statusOf(record);
}

/** Returns the path relative to the current folder, or unchanged if it is outside that folder. */
function nearPath(path: string): string {
  const near = relative('', path);
  return near.startsWith('..') ? path : near;
}

/** Refuses a folder that contains another run, because that run's heal script may still be needed. */
async function refuseUsed(folder: string): Promise<void> {
  for (const name of ['run.json', 'state.json']) {
    const isThere = await readFile(`${folder}/${name}`).then(
      () => true,
      () => false,
    );
    if (isThere)
      throw new StrongroomError('cli.file-exists', `${folder} holds a run already: name another`);
  }
}

function refuseUnwritable(folder: string): void {
  let existing = folder;
  while (!existsSync(existing)) existing = dirname(existing);
  try {
    accessSync(`${existing}/`, constants.W_OK);
  } catch (cause) {
    const message = `Cannot write to ${folder}: name another folder with --out`;
    throw new StrongroomError('cli.file-unwritable', message, { cause });
  }
}

function environmentNamed(name: string): Environment {
  const found = Object.entries(environments).find(([key]) => key === name)?.[1];
  if (found !== undefined) return found;
  const isKnown = (environmentNames as readonly string[]).includes(name);
  throw new StrongroomError(
    'cli.usage',
    isKnown
      ? `This build has no ground "${name}": choose ${Object.keys(environments).join(', ')}`
      : unknownWord('ground', name, environmentNames),
  );
}

function statusOf({ verdict }: RunRecord): number {
  switch (verdict.kind) {
    case 'passed':
      return exitStatus.ok;
    case 'failed':
      return exitStatus.failedCheck;
    case 'interrupted':
      return exitStatus.interrupted;
  }
}
