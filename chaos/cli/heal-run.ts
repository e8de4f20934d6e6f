import type { ChaosConsole } from '../../src/cli/index.ts';
import { errorMessage, hasCode, sleep } from '../../src/lib/index.ts';
import { connectTo } from '../environments/live/connection.ts';
import { readTarget } from '../environments/live/read-target.ts';
import { machineClock } from '../environments/machine-clock.ts';
import { observationOf } from '../environments/observation.ts';
import { observeNode } from '../environments/observe-node.ts';
import { back } from '../evidence/nodes.ts';
import { healLeftOver } from '../heal/heal-left-over.ts';
import { vocabulary } from '../vocabulary.ts';

/** How long the members may take to come back. A node tries its HSM every 30 seconds. */
const BACK_MS = 60_000;
const LOOK_MS = 500;
/** The target file or its token cannot be used, which says nothing about the cluster. */
const UNUSABLE = [
  'cli.file-unreadable',
  'cli.usage',
  'config.invalid',
  'auth.bad-token',
  'auth.permission-denied',
] as const;

/**
 * Undoes what a run has left, and waits until every member of a running cluster is back.
 * @returns descriptions of the steps that were undone.
 * @throws StrongroomError like `healLeftOver`
 */
export function healRun(folder: string, console: ChaosConsole): Promise<readonly string[]> {
  return healLeftOver(folder, async (targetFile) => {
    const deadline = machineClock.monotonicMs() + BACK_MS;
    const isOver = () => machineClock.monotonicMs() > deadline || console.signal.aborted;
    for (;;) {
      try {
        return await missingMembers(targetFile, isOver, console);
      } catch (error) {
        if (hasCode(error, ...UNUSABLE)) {
          console.say(`The members were not checked: ${errorMessage(error)}`);
          return undefined;
        }
        if (isOver()) return errorMessage(error);
      }
      await sleep(machineClock, LOOK_MS);
    }
  });
}

async function missingMembers(
  targetFile: string,
  isOver: () => boolean,
  console: ChaosConsole,
): Promise<string | undefined> {
  const faults = vocabulary.faults.map(({ name }) => name);
  const target = await readTarget(targetFile, faults);
  // These two settings only keep a run from starting.
  await using connection = await connectTo({ ...target, stopFile: undefined, mayMixBuilds: true });
  const { admin, addresses } = connection;
  const { nodes } = target;
  const observe = async () =>
    observationOf(
      await Promise.all(nodes.map(({ name }) => observeNode(admin, name, addresses.get(name)))),
    );
  const probe = back({ nodes, observe });
  for (;;) {
    const { seen, what } = await probe();
    if (seen) console.say(what);
    if (seen || isOver()) return seen ? undefined : what;
    await sleep(machineClock, LOOK_MS);
  }
}
