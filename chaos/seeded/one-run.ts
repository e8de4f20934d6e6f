import { rm } from 'node:fs/promises';
import { environmentOf } from '../environments/processes/process-environment.ts';
import { simulationEnvironment } from '../environments/simulation/simulation-environment.ts';
import type { RunRecord } from '../runner/record.ts';
import { runScenario } from '../runner/run-scenario.ts';
import { readScenario } from '../scenario/parse-scenario.ts';
import { vocabulary } from '../vocabulary.ts';
import { makeOwnedFolder } from './owned-folder.ts';
import type { Trial } from './seeded-fault.ts';

export interface SeededRunOptions {
  /** Path of the scenario file. */
  readonly file: string;
  readonly ground: Trial['ground'];
  readonly seed: number;
  /** The main module that the nodes run. The default is that of this build. */
  readonly program?: string;
  readonly signal: AbortSignal;
}

/**
 * Runs a scenario once and keeps only its record. In the simulation the nodes run in this process, so a seeded fault is
 * only active if this module was loaded from the mutated copy.
 */
export async function runOnce(options: SeededRunOptions): Promise<RunRecord> {
  const { file, ground, seed, program, signal } = options;
  const scenario = await readScenario(file, vocabulary);
  const folder = makeOwnedFolder('run');
  try {
    return await runScenario(
      scenario,
      ground === 'simulation' ? simulationEnvironment : environmentOf(program),
      { seed, folder, signal, progress: () => {}, programVersion: 'seeded' },
    );
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
