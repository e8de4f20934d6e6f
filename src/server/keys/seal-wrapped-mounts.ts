import type { Cancellation } from '../../lib/index.ts';
import type { Seal } from '../../seal/index.ts';
import { type FormatDeps, requireAllNodesKnow, SEAL_WRAPPED } from '../cluster/formats-in-use.ts';
import type { KeyringKeeper } from './keyring-keeper.ts';

/**
 * On the leader: prepares the key for seal-wrapped mounts. Once the first such mount exists, a release that does not
 * support them can neither join nor start again. So every node has to run one that does.
 *
 * @throws StrongroomError `cluster.change-refused`, and the errors of `Seal.prepareSealWrap`
 */
export async function prepareSealWrap(
  deps: FormatDeps & {
    readonly seal: Pick<Seal, 'prepareSealWrap'>;
    readonly keyring: Pick<KeyringKeeper, 'epochs'>;
  },
  signal: Cancellation,
): Promise<void> {
  await requireAllNodesKnow(deps, SEAL_WRAPPED, signal);
  await deps.seal.prepareSealWrap(deps.keyring.epochs.at(-1) ?? 0);
}
