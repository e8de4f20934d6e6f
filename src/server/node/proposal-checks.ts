import { RestoreFence } from '../backups/restore/restore-fence.ts';
import type { Proposals, RestoreFenceDeps } from '../cluster/consensus/participation.ts';
import { Witnesses, type WitnessesOptions } from '../cluster/integrity/witnesses.ts';
import { guardedByDualControl } from '../keys/dual-control/guard.ts';

/**
 * The last checks before the log, which every proposal of a voter passes: the witnesses, then the fence around a restore,
 * then dual control. They are steps 14 to 16 of `vault/request/writes/commit-checks.ts`.
 *
 * Only the witnesses wait, so they come first, and the others judge the state at the moment of the proposal. A restore's
 * own entries enter at the fence, because it has checked the whole state before.
 */
export function openProposalChecks(
  log: RestoreFenceDeps,
  witnessing: Omit<WitnessesOptions, 'store'>,
): Proposals {
  const { store } = log;
  const fence = new RestoreFence({ ...log, propose: guardedByDualControl(store, log.propose) });
  const witnesses = new Witnesses(fence.commit, { ...witnessing, store });
  return {
    commit: witnesses.commit,
    confirmReads: witnesses.confirmReads,
    admitRestore: () => fence.admitRestore(),
    [Symbol.dispose]() {
      witnesses[Symbol.dispose]();
      fence[Symbol.dispose]();
    },
  };
}
