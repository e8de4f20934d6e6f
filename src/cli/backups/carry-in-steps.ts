import { allSteps, mergedGroups } from '../../api/doctor/queries/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { Progress } from '../output/progress.ts';
import { renderGroups } from './restore-report.ts';

/** The most names in a group, from all steps together. */
const NAMED_MAX = 1_000;

export async function carryInSteps(cli: Cli, id: string, except: string[]) {
  using progress = new Progress(cli);
  const groups: messages.ClusterRestoreGroup[] = [];
  try {
    const { last } = await allSteps(async ({ inSteps }) => {
      const step = await cli.makeKeys('cluster.carryForward', { id, except, inSteps });
      groups.unshift(...step.groups);
      return step;
    }, progress);
    return { ...last, groups: mergedGroups(groups, NAMED_MAX) };
  } catch (error) {
    // A repeat no longer finds these, and they have the new names of keys.
    cli.io.err(renderGroups(mergedGroups(groups, NAMED_MAX)));
    throw error;
  }
}
