import type { Clock } from '../../../lib/index.ts';
import { wantRebuild } from '../../machine/data-directory/rebuild-note.ts';
import { type Identity, writeIdentity } from '../records/identity.ts';

/** Stops a node so that it restarts in this process, such as a promoted replica. The message is the reason. */
export class PlannedRestart extends Error {}

/** Saves the new kind, so that a crash does not undo it. @returns the reason with which the node has to end. */
export async function changeKindTo(
  kind: Identity['kind'],
  dataDir: string,
  identity: Identity,
): Promise<PlannedRestart> {
  await writeIdentity(dataDir, { ...identity, kind });
  return new PlannedRestart(`its kind was changed to ${kind}`);
}

/** Whether a node that ended by itself starts again in this process, with another state or as another kind. */
export async function shouldRestart(
  dataDir: string,
  because: unknown,
  clock: Clock,
): Promise<boolean> {
  return because instanceof PlannedRestart || (await wantRebuild(dataDir, because, clock));
}
