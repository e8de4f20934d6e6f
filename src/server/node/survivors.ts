import { changeKindTo, PlannedRestart } from '../cluster/consensus/kind-change.ts';
import { wantSoleVoter } from '../cluster/lost-majority/sole-voter.ts';
import { Survivors, type SurvivorsOptions } from '../cluster/lost-majority/survivors.ts';
import { isSalvaged } from '../cluster/records/salvage-mark.ts';
import type { Foundation } from './foundation.ts';

const ANSWERED_MS = 100;

/** Recovery by the nodes that are left after the loss of a majority. */
export function openSurvivors(
  { config, identity, store, records, members, recoveries, integrity, clock, log, end }: Foundation,
  deps: Pick<SurvivorsOptions, 'key' | 'reports'>,
): Survivors {
  return new Survivors({
    ...deps,
    node: identity.node,
    cluster: () => ({
      voters: recoveries.isPending
        ? members.all().flatMap(({ node, kind }) => (kind === 'voter' ? [node] : []))
        : store.applied().membership.voters,
      firstRevision: recoveries.firstRevision,
      isSalvaged: isSalvaged(records),
    }),
    async becomeSoleVoter(gone) {
      await wantSoleVoter(config.dataDir, {
        gone,
        earlier: recoveries.all,
        wasReplica: identity.kind === 'replica',
      });
      if (identity.kind !== 'voter') await changeKindTo('voter', config.dataDir, identity);
      // The caller gets the response before the API closes.
      clock.after(ANSWERED_MS, () => end(new PlannedRestart('it continues as the only voter')));
    },
    whenChecked: (signal) => integrity.checks.whenChecked(signal),
    members,
    clock,
    log,
  });
}
