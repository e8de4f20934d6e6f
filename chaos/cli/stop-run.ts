import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ChaosConsole } from '../../src/cli/index.ts';
import { StrongroomError, sleep } from '../../src/lib/index.ts';
import { machineClock } from '../environments/machine-clock.ts';
import { isHealed, runnerLives } from '../heal/heal-left-over.ts';
import { stopFile } from '../runner/stop-file.ts';
import { healRun } from './heal-run.ts';

const LOOK_MS = 100;
/** How long to wait for the heal. A node that restarts may take a minute to respond, and two more to catch up. */
const HEALED_MS = 300_000;

/**
 * The kill switch: asks the runner of a folder to heal and exit, and waits until it has. If the runner is dead or dies
 * meanwhile, this process heals the cluster.
 * @returns the steps that this process had to undo.
 * @throws StrongroomError `cli.file-unreadable` if the folder contains no run; `cli.not-healed`.
 */
export async function stopRun(folder: string, console: ChaosConsole): Promise<readonly string[]> {
  if (!(await runnerLives(folder))) return healRun(folder, console);
  await writeFile(join(folder, stopFile), 'Stopped by strongroom chaos stop\n');
  console.say('The runner was asked to stop: waiting until it has healed everything');
  const deadline = machineClock.monotonicMs() + HEALED_MS;
  while (machineClock.monotonicMs() < deadline && !console.signal.aborted) {
    if (isHealed(folder)) return [];
    // The runner may have healed and removed its state between the two checks.
    const lives = await runnerLives(folder).catch(() => true);
    if (!lives) return healRun(folder, console);
    await sleep(machineClock, LOOK_MS, console.signal);
  }
  throw new StrongroomError(
    'cli.not-healed',
    `The run in ${folder} was asked to stop but still runs: end its runner, then strongroom chaos heal`,
  );
}
