import { FORMAT_MIN, type Late, withTimeout } from '../../../lib/index.ts';
import { OutageGuard } from '../../../replication/index.ts';
import { type RunningVault, type VaultBackend } from '../../../vault/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import type { PeerCalls } from '../../cluster/peers/peer-exchange.ts';
import { allowedFormat } from '../../cluster/upgrades/formats-in-use.ts';
import type { KeyringKeeper } from '../../keys/keyring-keeper.ts';
import { raiseFormat } from '../../migration/steps.ts';
import type { ClusterAccess } from '../open-vault.ts';
import { forwardToLeader } from './forward-to-leader.ts';

/**
 * How long to wait for a leader, in election timeouts. Most elections are over by then, and the client of a node that
 * is cut off soon learns to ask another one.
 */
const LEADERLESS_TIMEOUTS = 1.5;

/** Connects the vault of the main process to Raft and the other nodes. */
export function clusterAccessOf(
  parts: Needs<'space' | 'store' | 'records' | 'participation'>,
  keyring: KeyringKeeper,
  calls: Pick<PeerCalls, 'forward' | 'forwardTo' | 'report'>,
  vault: Late<RunningVault>,
  features: Required<
    Pick<
      VaultBackend,
      'prepareConsistency' | 'regions' | 'prepareSealWrap' | 'requireSealWrapLost' | 'whenChecked'
    >
  >,
): ClusterAccess {
  const { participation, identity, config } = parts;
  const timeoutMs = LEADERLESS_TIMEOUTS * config.raft.electionTicks * config.raft.tickMs;
  const guard = new OutageGuard(parts, () => vault.ifSet());
  let hasFormat = false;
  return {
    isLeader: () => participation.isLeader(),
    requireDiskSpace: () => parts.space.require(),
    isDiskCritical: () => parts.space.isCritical,
    commit(transaction, signal) {
      hasFormat ||= allowedFormat(parts.records) >= FORMAT_MIN;
      if (hasFormat) return participation.commit(transaction, signal);
      // A request may be faster than the migration.
      return raiseFormat(parts, signal).then(() => participation.commit(transaction, signal));
    },
    confirmReads: (transaction, signal) => participation.confirmReads?.(transaction, signal),
    freshen: (consistency, signal) => guard.freshen(consistency, signal),
    node: identity.node,
    region: identity.region,
    stateAge: () => participation.stateAge(),
    reconnects: (signal) => guard.reconnects(parts.clock, signal),
    forwardTo: (node, request) => calls.forwardTo(node, request),
    async forward(request) {
      guard.requireLeader(request.operation);
      const consistency = guard.toForward(request.consistency);
      const sent = { ...request, consistency, region: request.region ?? identity.region };
      using limit = withTimeout(request.signal, timeoutMs);
      const first = await participation.whenLeaderKnown(limit, 'others');
      const response = await forwardToLeader(
        participation,
        { first, self: identity.node },
        (node) => {
          guard.requireLeader(request.operation);
          return calls.forward(node, sent);
        },
      );
      if (response !== undefined) {
        await guard.whenReadable(request, response);
        return response;
      }
      // This node became the leader meanwhile, and is ready.
      return vault.get().handle(request);
    },
    ...features,
    namespaceKeys: keyring.namespaceKeys,
  };
}
