import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { StrongroomError } from '../../src/lib/index.ts';
import { type HealState, healScriptFile, healStateFile, undoOrder } from './heal-plan.ts';
import { type HealStep, runStep } from './heal-step.ts';
import { isRunning } from './process-identity.ts';

/**
 * Undoes what a dead runner has left behind, according to its run folder. Safe to call again.
 * @param stillBroken checks a running cluster afterwards. If it names something, all steps stay.
 * @returns descriptions of the steps that were undone.
 * @throws StrongroomError `cli.file-unreadable`; `cli.usage` while the runner is alive; `cli.not-healed` with the steps
 * that failed, which stay in the folder.
 */
export async function healLeftOver(
  folder: string,
  stillBroken?: (targetFile: string) => Promise<string | undefined>,
): Promise<readonly string[]> {
  const state = await readState(folder);
  if (isRunning(state.runner)) {
    throw new StrongroomError(
      'cli.usage',
      `The run in ${folder} is still in progress (process ${state.runner.pid}): stop it with Ctrl-C, it heals by itself`,
    );
  }
  const steps = undoOrder(state.steps);
  const failed: { step: HealStep; why: string }[] = [];
  for (const step of steps) {
    const why = await runStep(step);
    if (why !== undefined) failed.push({ step, why });
  }
  if (failed.length > 0) {
    // A hook that has reported success may have done nothing, and so be the cause of the other failures.
    const left = state.steps.filter(
      (step) => step.id.startsWith('hook ') || failed.some((one) => one.step === step),
    );
    await writeFile(join(folder, healStateFile), `${JSON.stringify({ ...state, steps: left })}\n`);
    const reasons = failed.map(({ step, why }) => `cannot ${step.what}: ${why}`);
    throw new StrongroomError(
      'cli.not-healed',
      `Not everything in ${folder} was undone; try again, or do it by hand as ${healScriptFile} says\n${reasons.join('\n')}`,
    );
  }
  const broken = state.targetFile === undefined ? undefined : await stillBroken?.(state.targetFile);
  if (broken !== undefined)
    throw new StrongroomError(
      'cli.not-healed',
      `The undo steps in ${folder} have run, but the cluster is not healed: ${broken}. Repair that, and try again`,
    );
  for (const name of [healStateFile, healScriptFile]) await rm(join(folder, name), { force: true });
  return steps.map((step) => step.what);
}

/** Whether the runner of a folder still runs. @throws StrongroomError `cli.file-unreadable` */
export async function runnerLives(folder: string): Promise<boolean> {
  return isRunning((await readState(folder)).runner);
}

/** Whether nothing is left to undo. */
export function isHealed(folder: string): boolean {
  return !existsSync(join(folder, healStateFile));
}

async function readState(folder: string): Promise<HealState> {
  try {
    const state = JSON.parse(await readFile(join(folder, healStateFile), 'utf8')) as HealState;
    if (state.version === 1) return state;
  } catch (cause) {
    throw new StrongroomError(
      'cli.file-unreadable',
      `Nothing to heal in ${folder}: it has no readable ${healStateFile}`,
      { cause },
    );
  }
  throw new StrongroomError('cli.file-unreadable', `${folder} is of another version of strongroom`);
}
