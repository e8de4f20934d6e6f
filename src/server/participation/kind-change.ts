import type { Clock } from '../../lib/index.ts';
import { type Identity, writeIdentity } from '../cluster/identity.ts';
import { wantRebuild } from '../integrity/rebuild-note.ts';

/** Stops a node so that it restarts in another role, such as a promoted replica. */
export class KindChange extends Error {
  readonly kind: Identity['kind'];

  constructor(kind: Identity['kind']) {
    super(`This node takes part as a ${kind} from here on`);
    this.kind = kind;
  }
}

/** Saves the new kind, so that a crash does not undo it. @returns the reason with which the node has to end. */
export async function changeKindTo(
  kind: Identity['kind'],
  dataDir: string,
  identity: Identity,
): Promise<KindChange> {
  await writeIdentity(dataDir, { ...identity, kind });
  return new KindChange(kind);
}

/** Whether a node that ended by itself starts again in this process, with another state or as another kind. */
export async function shouldRestart(
  dataDir: string,
  because: unknown,
  clock: Clock,
): Promise<boolean> {
  return because instanceof KindChange || (await wantRebuild(dataDir, because, clock));
}
