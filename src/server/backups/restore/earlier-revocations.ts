import type { Difference } from '../../../vault/index.ts';
import type { ReplacedState } from '../replaced/replaced-states.ts';
import { lineageOf, sharedHistory } from './lineage.ts';
import type { RestorePlan } from './plan-restore.ts';
import type { RestoreDeps } from './restore-request.ts';
import type { RestoreSource } from './restore-source.ts';
import type { RestoredState } from './restored-state.ts';

/**
 * The revocations that only kept states know. If an earlier restore went back further than this snapshot, the present
 * state never had some of the snapshot's users, so it cannot know that they were deleted.
 *
 * Kept states are replicated and outlast an interrupted restore, so a repeat on any leader finds the same.
 */
export async function* earlierRevocations(
  { replaced, goingBack, clock }: RestoreDeps,
  { origin, facts, store, isShared, revisionOf }: RestoreSource,
  restored: RestoredState,
  { carriesForward }: Pick<RestorePlan, 'carriesForward'>,
): AsyncGenerator<Difference & { readonly earlier: ReplacedState }> {
  // The records of a staged copy have new revisions, which no lineage describes.
  if (facts.replacedState !== undefined || isShared(origin.from)) return;
  const snapshot = { lineage: lineageOf(store), ofCluster: origin.ofCluster };
  for (const earlier of replaced.list().toReversed()) {
    if (earlier.phase !== 'kept') continue;
    const lineage = lineageOf(replaced.copyOf(earlier));
    const knows = sharedHistory({ lineage, revision: earlier.revision }, snapshot);
    if (!knows(origin.from)) continue;
    using source = await replaced.open(earlier);
    using target = restored.opened.storage.view();
    const options = {
      nowMs: clock.wallMs(),
      meanings: ['revocation'],
      deletesNamespaces: carriesForward,
      // Later revisions are those of records that this restore has carried.
      sourceKnows: (staged: number) =>
        revisionOf(staged) <= origin.from && !isShared(revisionOf(staged)),
    } as const;
    for await (const one of goingBack.differences(source.view, target, options))
      if (one.meaning === 'revocation') yield { ...one, earlier };
  }
}
