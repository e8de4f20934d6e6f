import { StrongroomError, withTimeout } from '../../lib/index.ts';
import type { RunningVault, VaultBackend } from '../../vault/index.ts';
import type { Foundation } from '../foundation.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import type { PeerCalls } from '../peers/peer-exchange.ts';
import { RESTORING_RECORD } from '../snapshots/retained-records.ts';
import { forwardToLeader } from './forward-to-leader.ts';

/**
 * How long to wait for a leader, in election timeouts. Most elections are over by then, and the client of a node that
 * is cut off soon learns to ask another one.
 */
const LEADERLESS_TIMEOUTS = 1.5;

export interface NodeBackend extends VaultBackend {
  /** Lets the restore itself read the state, which is closed to all others meanwhile. */
  duringRestore<T>(read: () => T): T;
}

/** Connects the vault to the node: storage, keys, Raft and the other nodes. */
export function backendOf(
  foundation: Foundation,
  keyring: KeyringKeeper,
  calls: Pick<PeerCalls, 'forward' | 'forwardTo'>,
  prepareSealWrap: NonNullable<VaultBackend['prepareSealWrap']>,
  vault: () => RunningVault | undefined,
): NodeBackend {
  const { participation, store, identity, records, config } = foundation;
  const timeoutMs = LEADERLESS_TIMEOUTS * config.raft.electionTicks * config.raft.tickMs;
  const restoring = { is: records.get(RESTORING_RECORD) !== undefined, maySee: false };
  records.onChange(RESTORING_RECORD, () => {
    const before = restoring.is;
    restoring.is = records.get(RESTORING_RECORD) !== undefined;
    if (before && !restoring.is) keyring.renew();
  });
  return {
    store,
    barrier() {
      if (restoring.is && !restoring.maySee) {
        throw new StrongroomError(
          'cluster.restoring',
          'Cannot serve: a snapshot is being restored, or a restore was cut short; run it to its end',
        );
      }
      return keyring.barrier();
    },
    duringRestore(read) {
      // The state is only visible during this synchronous call, so that no other code can use it.
      restoring.maySee = true;
      try {
        return read();
      } finally {
        restoring.maySee = false;
      }
    },
    isLeader: () => participation.isLeader(),
    requireDiskSpace: () => foundation.space.require(),
    commit: (transaction, signal) => participation.commit(transaction, signal),
    freshen: (consistency, signal) => participation.freshen(consistency, signal),
    node: identity.node,
    forwardTo: (node, request) => calls.forwardTo(node, request),
    async forward(request) {
      using limit = withTimeout(request.signal, timeoutMs);
      const first = await participation.whenLeaderKnown(limit, 'others');
      const answer = await forwardToLeader(participation, { first, self: identity.node }, (node) =>
        calls.forward(node, request),
      );
      if (answer !== undefined) return answer;
      // This node became the leader meanwhile, and is ready.
      const own = vault();
      if (own === undefined) throw new StrongroomError('node.stopping', 'The node is starting');
      return own.handle(request);
    },
    prepareSealWrap,
    namespaceKeys: {
      create: (namespace) => keyring.createNamespaceKey(namespace),
      destroy: (namespace) => keyring.destroyNamespaceKey(namespace),
    },
  };
}
