import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { SeededRandom, StrongroomError } from '../../src/lib/index.ts';
import type { Capability } from '../environments/capabilities.ts';
import type { Environment, StartOptions } from '../environments/environment.ts';
import { faultNamed } from '../faults/catalogue.ts';
import { HealPlan } from '../heal/heal-plan.ts';
import type { HealStep } from '../heal/heal-step.ts';
import { writeHistory } from '../history/history-file.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { workloadNamed } from '../workloads/catalogue.ts';
import type { Progress } from './progress.ts';
import { RECORD_VERSION, type RunRecord, type Verdict } from './record.ts';
import { type PhaseTimes, ScenarioRun } from './scenario-run.ts';
import { watchForStop } from './stop-file.ts';
import { stillBroken } from './verdict.ts';

export interface RunOptions {
  readonly seed: number;
  /** The number of workers of each node. By default, odd seeds have one where the environment can start it. */
  readonly workers?: number | undefined;
  /** Folder for the record. It is created if it does not exist. */
  readonly folder: string;
  readonly signal: AbortSignal;
  readonly progress: Progress;
  /** Version of the program, for the record. */
  readonly programVersion: string;
  /** The running cluster on which the scenario runs, for the record. */
  readonly target?: RunRecord['target'];
  readonly targetFile?: string;
  /** Accepts nodes with different builds even if no fault causes that. The difference is only reported. */
  readonly mayMixBuilds?: boolean;
  /** Another file that ends the run as soon as it exists, like Ctrl-C, in addition to the one in the run's folder. */
  readonly stopFile?: string | undefined;
}

/**
 * Runs a scenario in an environment, always heals it, and writes the run's folder: `run.json`, `scenario.yaml`,
 * `histories/`, and the nodes' logs if the run failed.
 * @throws StrongroomError `cli.usage` if the environment cannot run the scenario, before any change;
 * `cluster.start-failed` if the cluster does not start.
 */
export async function runScenario(
  scenario: Scenario,
  environment: Environment,
  input: RunOptions,
): Promise<RunRecord> {
  const needs = needsOf(scenario);
  await refuseUnfit(scenario, environment, needs);
  const { folder, seed, targetFile } = input;
  const workers = workersOf(environment, input);
  const startedAt = new Date().toISOString();
  const about = { scenario: scenario.name, ground: environment.name, startedAt, targetFile };
  await mkdir(join(folder, 'histories'), { recursive: true });
  await writeFile(join(folder, 'scenario.yaml'), scenario.text);
  const healPlan = new HealPlan(folder, about);
  using stop = watchForStop(folder, input.stopFile);
  const signal = AbortSignal.any([input.signal, stop.signal]);
  const options = { ...input, workers, signal };
  const say = (text: string) => options.progress({ kind: 'remark', text });
  const cluster = await startOn(environment, scenario, {
    healPlan,
    seed,
    workers,
    needs,
    signal,
    say,
  });
  let record: RunRecord;
  try {
    const run = new ScenarioRun(scenario, cluster, new SeededRandom(seed), options);
    const times = await run.go();
    record = recordOf(scenario, environment, run, times, { ...options, startedAt });
    if (record.verdict.kind !== 'passed') await cluster.collect(join(folder, 'logs'));
    for (const { label, history } of run.uses)
      await writeHistory(join(folder, 'histories', `${label}.ndjson`), history.entries);
  } finally {
    await cluster[Symbol.asyncDispose]();
  }
  // A cluster that was started for the run is gone by now.
  const broken = cluster.aftermath === undefined ? [] : stillBroken(record);
  if (healPlan.steps.length === 0 && broken.length === 0) healPlan.done();
  else record = { ...record, verdict: notHealed(record.verdict, broken, healPlan.steps, folder) };
  if (broken.length > 0) healPlan.reopen();
  await writeFile(join(folder, 'run.json'), `${JSON.stringify(record, undefined, 1)}\n`);
  options.progress({ kind: 'verdict', verdict: record.verdict, folder });
  return record;
}

/** @throws StrongroomError `cli.usage` */
function workersOf({ name, hasWorkers }: Environment, { seed, workers }: RunOptions): number {
  if (hasWorkers === true) return workers ?? seed % 2;
  if (workers === undefined) return 0;
  throw new StrongroomError(
    'cli.usage',
    `Cannot set the number of workers on ${name}: --workers is for --on processes`,
  );
}

async function startOn(environment: Environment, scenario: Scenario, options: StartOptions) {
  try {
    return await environment.start(scenario.cluster, options);
  } catch (error) {
    // The run was refused before any change, so there is nothing to heal.
    if (options.healPlan.steps.length === 0) options.healPlan.done();
    throw error;
  }
}

/** A run that leaves something broken, or steps that it could not undo, has failed, also if it was interrupted. */
function notHealed(
  verdict: Verdict,
  broken: readonly string[],
  steps: readonly HealStep[],
  folder: string,
): Verdict {
  const because = [...broken, ...steps.map(({ what }) => `could not ${what}`)].map(
    (why) => `not healed: ${why}; strongroom chaos heal ${folder} tries again`,
  );
  return {
    kind: 'failed',
    because: verdict.kind === 'failed' ? [...because, ...verdict.because] : because,
  };
}

/** Returns the capabilities that the scenario's faults and workloads need. */
export function needsOf(scenario: Scenario): ReadonlySet<Capability> {
  return new Set([
    ...scenario.timeline.flatMap((step) => faultNamed(step.fault).needs(step.parameters)),
    ...scenario.workloads.flatMap(({ workload }) => workloadNamed(workload).needs ?? []),
  ]);
}

async function refuseUnfit(
  scenario: Scenario,
  environment: Environment,
  needs: ReadonlySet<Capability>,
): Promise<void> {
  if (!scenario.grounds.includes(environment.name)) {
    throw new StrongroomError(
      'cli.usage',
      `${scenario.file} is for ${scenario.grounds.join(', ')}, not for ${environment.name}`,
    );
  }
  const foreign = scenario.workloads.find(
    (use) => environment.workloads?.has(use.workload) === false,
  );
  if (foreign !== undefined) {
    throw new StrongroomError(
      'cli.usage',
      `Cannot run on ${environment.name}: the workload ${foreign.workload} needs a real vault`,
    );
  }
  const why = await environment.unavailable(scenario.cluster, needs);
  if (why !== undefined)
    throw new StrongroomError('cli.usage', `Cannot run on ${environment.name}: ${why}`, {
      details: {
        next: 'docs/guides/game-days/scenarios.md#local-processes lists what each fault needs',
      },
    });
}

function recordOf(
  scenario: Scenario,
  environment: Environment,
  run: ScenarioRun,
  times: PhaseTimes,
  options: RunOptions & { readonly startedAt: string; readonly workers: number },
): RunRecord {
  const { name, title, purpose, file, text, cluster } = scenario;
  return {
    version: RECORD_VERSION,
    scenario: { name, title, purpose, file, text },
    ground: environment.name,
    ...(options.target === undefined ? {} : { target: options.target }),
    seed: options.seed,
    ...(environment.hasWorkers === true
      ? { workers: { perNode: options.workers, reads: run.workerReads } }
      : {}),
    program: { version: options.programVersion, node: process.version },
    ...(run.builds.length === 0 ? {} : { builds: run.builds }),
    cluster,
    startedAt: options.startedAt,
    phases: times,
    faults: run.faults,
    samples: run.samples,
    workloads: run.workloadRecords(),
    steadyState: run.steadyState,
    objectives: run.objectives,
    aborted: run.aborted,
    checks: run.checks,
    ...(run.ending === undefined ? {} : { ending: run.ending }),
    verdict: run.verdict(),
  };
}
