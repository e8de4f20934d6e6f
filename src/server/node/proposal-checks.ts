import { RestoreFence } from '../backups/restore/restore-fence.ts';
import type { Proposals, RestoreFenceDeps } from '../cluster/consensus/participation.ts';
import { type CrossCheckOptions, CrossChecks } from '../cluster/integrity/cross-checks.ts';
import { guardedByDualControl } from '../keys/dual-control/guard.ts';

/**
 * The last checks before the log, which every proposal of a voter passes: the cross-checks, then the fence around a restore,
 * then dual control. They are steps 14 to 16 of `vault/request/writes/commit-checks.ts`.
 *
 * Only the cross-checks wait, so they come first, and the others judge the state at the moment of the proposal. A restore's
 * own entries enter at the fence, because it has checked the whole state before.
 */
export function openProposalChecks(
  log: RestoreFenceDeps,
  options: Omit<CrossCheckOptions, 'store'>,
): Proposals {
  const { store } = log;
  const fence = new RestoreFence({ ...log, propose: guardedByDualControl(store, log.propose) });
  const crossChecks = new CrossChecks(fence.commit, { ...options, store });
  return {
    commit: crossChecks.commit,
    confirmReads: crossChecks.confirmReads,
    admitRestore: () => fence.admitRestore(),
    [Symbol.dispose]() {
      crossChecks[Symbol.dispose]();
      fence[Symbol.dispose]();
    },
  };
}
