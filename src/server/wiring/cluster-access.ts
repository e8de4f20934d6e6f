import { StrongroomError, withTimeout } from '../../lib/index.ts';
import type { RunningVault, VaultBackend } from '../../vault/index.ts';
import { CONSISTENCY, KEY_RECORDS } from '../cluster/formats-in-use.ts';
import { forwardToLeader } from '../forwarding/forward-to-leader.ts';
import type { PeerCalls } from '../forwarding/peer-exchange.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import type { Foundation } from './foundation.ts';
import type { ClusterAccess } from './open-vault.ts';

/**
 * How long to wait for a leader, in election timeouts. Most elections are over by then, and the client of a node that
 * is cut off soon learns to ask another one.
 */
const LEADERLESS_TIMEOUTS = 1.5;

/** Connects the vault of the main process to Raft and the other nodes. */
export function clusterAccessOf(
  foundation: Foundation,
  keyring: KeyringKeeper,
  calls: Pick<PeerCalls, 'forward' | 'forwardTo'>,
  sealWrap: Required<Pick<VaultBackend, 'prepareSealWrap' | 'requireSealWrapLost'>>,
  vault: () => RunningVault | undefined,
): ClusterAccess {
  const { participation, identity, config, records } = foundation;
  const timeoutMs = LEADERLESS_TIMEOUTS * config.raft.electionTicks * config.raft.tickMs;
  return {
    isLeader: () => participation.isLeader(),
    requireDiskSpace: () => foundation.space.require(),
    commit: (transaction, signal) => participation.commit(transaction, signal),
    freshen: (consistency, signal) => participation.freshen(consistency, signal),
    node: identity.node,
    region: identity.region,
    stateAge: () => participation.stateAge(),
    usesConsistency: () => records.get(CONSISTENCY.record) !== undefined,
    forwardTo: (node, request) => calls.forwardTo(node, request),
    async forward(request) {
      using limit = withTimeout(request.signal, timeoutMs);
      const first = await participation.whenLeaderKnown(limit, 'others');
      const response = await forwardToLeader(
        participation,
        { first, self: identity.node },
        (node) => calls.forward(node, request),
      );
      if (response !== undefined) return response;
      // This node became the leader meanwhile, and is ready.
      const own = vault();
      if (own === undefined) throw new StrongroomError('node.stopping', 'The node is starting');
      return own.handle(request);
    },
    ...sealWrap,
    allowsManyNamespaces: () => records.get(KEY_RECORDS.record) !== undefined,
    namespaceKeys: keyring.namespaceKeys,
  };
}
