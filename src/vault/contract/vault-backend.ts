import type { Barrier, Uuid } from '../../barrier/index.ts';
import type { Cancellation, StateAge } from '../../lib/index.ts';
import type { RegionLink } from '../../replication/regions/index.ts';
import type { Store, Transaction, TransactionResult } from '../../store/index.ts';
import type { DeliveryListener } from '../plugin/hooks/delivering.ts';
import type { Consistency, VaultRequest, VaultResponse } from './vault.ts';

export interface UnconfirmedRegion {
  readonly region: string;
  /** The longest silence of its nodes that have not confirmed; infinite if one has never responded to this leader. */
  readonly lastContactMs: number;
}

/** The parts of the node that the vault uses. */
export interface VaultBackend {
  /** The local replicated state. */
  readonly store: Store;
  /** The current barrier; undefined while sealed. Each unseal creates a new object, so that caches notice it. */
  barrier(): Barrier | undefined;
  /**
   * Whether this node leads and has applied an entry of its own term. Before that a new leader's
   * local state may lack what its predecessor acknowledged, such as a revocation.
   */
  isLeader(): boolean;
  /** Checks the free disk space before a write that adds data. @throws StrongroomError `store.disk-full` */
  requireDiskSpace?(): void;
  /** Whether half of the space that `requireDiskSpace` protects is gone, too. */
  isDiskCritical?(): boolean;
  /** Commits through Raft and applies here. @throws StrongroomError `raft.not-leader`, `raft.outcome-unknown` */
  commit(transaction: Transaction, signal: Cancellation): Promise<TransactionResult>;
  /**
   * On a leader whose state is not checked yet: waits until another voter has the records that a transaction has read,
   * and all that this node has read outside the engines' mounts.
   */
  confirmReads?(transaction: Transaction, signal: Cancellation): Promise<void> | undefined;
  /** Hurries the first check of the local state, and resolves once it has passed. */
  whenChecked?(signal: Cancellation): Promise<void>;
  /** Waits until the local store is as fresh as requested. @throws StrongroomError if that takes too long */
  freshen(consistency: Consistency, signal: Cancellation): Promise<void>;
  stateAge(): StateAge;
  /** After a failure to reach the leader: waits a few seconds for a new proof of freshness, unless an outage begins. */
  reconnects?(signal: Cancellation): Promise<boolean>;
  /** In a worker: waits until its copy has what the main process has now, and updates `stateAge`. */
  followMain?(signal: Cancellation): Promise<void>;
  /** Before the setting's first use: records that it is in use, so that all nodes begin to track the age of their state. */
  prepareConsistency?(signal: Cancellation): Promise<void>;
  /** On the leader: finds the regions that may serve state from before the present revision. */
  readonly regions?: {
    readonly isWatching: boolean;
    /** Undefined if the region has no nodes. */
    linkTo(region: string): RegionLink | undefined;
    unconfirmed(options: { readonly waits: boolean }): Promise<readonly UnconfirmedRegion[]>;
  };
  /** This node's region. */
  readonly region?: string;
  /** Forwards the request to the leader. */
  forward(request: VaultRequest): Promise<VaultResponse>;
  /**
   * Whether another process of this node decides about a request that failed here with this error. The request is then
   * neither recorded nor counted here, because the caller of the vault passes it on. By default, no request is.
   */
  forwardsAfter?(error: unknown): boolean;
  /** Whether logins that change nothing are decided here, even for clients that don't accept stale state. */
  readonly decidesLogins?: boolean;
  /** This node's number in the cluster; 0 if there are no others. */
  readonly node?: number;
  /** Forwards the request to the given node. */
  forwardTo?(node: number, request: VaultRequest): Promise<VaultResponse>;
  /**
   * Makes sure that there is a key for seal-wrapped mounts. Does nothing if there is one, or no seal.
   * @throws StrongroomError `seal.slot-unfit`, `seal.wrap-unavailable`, `cluster.change-refused`
   */
  prepareSealWrap?(signal: Cancellation): Promise<void>;
  /**
   * Checks that no node and no working HSM can open the seal-wrap key of an epoch. Absent if there is no seal.
   * @throws StrongroomError `cluster.change-refused`
   */
  requireSealWrapLost?(epoch: number, signal: Cancellation): Promise<void>;
  /** Records which program has received which version of a secret. Optional. */
  readonly deliveries?: DeliveryListener;
  /** Erases a state that a restore has replaced. Does nothing if it is gone. */
  eraseReplacedState?(id: string): Promise<void>;
  /** The keys of namespaces. Each resolves once the change is committed and in use. */
  readonly namespaceKeys: {
    create(namespace: Uuid): Promise<void>;
    /** Does nothing if the key is already gone. */
    destroy(namespace: Uuid): Promise<void>;
  };
}
