/**
 * The seal.
 *
 * A node needs the root key to serve, and must be able to restart at night without people. But a key on its disk would
 * protect nothing, and a key that only one HSM can produce would lose every secret together with that device.
 *
 * So the cluster stores the root key several times, in one envelope for each slot: an HSM, a cloud's key service, or
 * Shamir shares that people hold. Any one slot is enough. The envelopes are replicated outside the barrier, because a
 * node needs them before it has a key, and they are useless without their slots.
 *
 * A slot's key never encrypts the root key directly. It wraps a secret that is used for this one envelope, and the
 * envelope is encrypted in software with a key derived from that secret (`envelope.ts`). Some HSM mechanisms take no
 * additional data. This way every envelope is nevertheless bound to its cluster, slot and generation, and commits to
 * its key, so one that was changed or moved is refused.
 *
 * Once the root key is in memory, the node serves without its HSM. That makes requests fast, and an outage of the HSM
 * harmless until the next restart. It has two consequences. Root on an unsealed node can read the key. And a broken
 * slot would go unnoticed until it is needed, so each node decrypts the root key through its slots again about every
 * 30 seconds, and reports whether it could restart (`unseal-loop.ts`).
 *
 * A sealed voter still stores, acknowledges and votes, because Raft sees only ciphertext. So the quorum survives
 * restarts during an HSM outage, and sealed nodes can agree on records. They use that for PINs: a token locks after a
 * few wrong ones, so a node announces each login, and the cluster tries a wrong PIN once (`cluster-pin-guard.ts`).
 *
 * A rotation can't wait for every slot, because shares are in safes and an HSM may be down. So it also stores the new
 * root key encrypted under the old one, and a slot that is behind follows these records (`root.ts`). After a
 * compromise the old key must not lead to the new one, so such slots are dropped instead.
 *
 * See "How a node unseals" in docs/guides/operations/hsm.md, and "The keys" in docs/concepts/security-model.md.
 */

import type { PinGuard, PrestartedProcesses, TokenDeadlines } from '../hsm/index.ts';
import type { Clock, Random, SecretBytes } from '../lib/index.ts';
import type { Logger, Metrics } from '../lib/telemetry/index.ts';
import type { Agreement } from './agreement.ts';
import type { MarkSecrets } from './cluster-pin-guard.ts';
import type { SealRecords, SlotKind } from './records.ts';
import type { RegionalPinGuard } from './regional-pin-guard.ts';
import type { RetainedRoot } from './retained-root.ts';
import type { CheckedShare, ShareCounts } from './shares.ts';
import type { SlotConfig } from './slot-config.ts';
import type { SlotHealth } from './slot-health.ts';
import type { ExpectedKek, SlotLogin } from './slots/slot-key.ts';
import type { AskVoters } from './slots/voter-trial.ts';

/**
 * How the present slots open a snapshot. "untried": the snapshot has the present key of a slot, but it is one of shares,
 * or this node has no access to it. "previous-key": it opens with a key that its slot has replaced.
 */
export interface SnapshotTrial {
  readonly result: 'opened' | 'untried' | 'previous-key' | 'closed';
  /** Why the result is not "opened". */
  readonly reason: string;
}

/** The opened keys of the seal-wrapped mounts in a snapshot. */
export interface OpenedSealWrap extends Disposable {
  /** Whether all of the snapshot's seal-wrap keys could be opened. */
  readonly isWhole: boolean;
  /** The seal-wrap key for an epoch of the snapshot's keyring. @throws StrongroomError `seal.wrap-unavailable` */
  keyFor(epoch: number): Uint8Array;
}

export type SealWrapState = 'unused' | 'open' | 'closed';

/** The keyring's epochs, for a change that depends on them. */
export interface KeyringEpochs {
  /** The keyring's epochs, the present one last. */
  readonly epochs: readonly number[];
  /** The records that store the keyring. They must be unchanged when the change is written. */
  readonly records: ReadonlyMap<string, Uint8Array | undefined>;
}

export type SealState = 'uninitialized' | 'sealed' | 'waiting' | 'unsealed';

export interface SealOptions {
  /** The cluster's id: 32 hex digits. */
  readonly clusterId: string;
  readonly nodeId: number;
  /** How this node reaches the slots. All are tried at the same time. */
  readonly slots: readonly SlotConfig[];
  readonly records: SealRecords;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** The PIN guard that everything in this process shares when it logs in to tokens. */
  readonly pinGuard: PinGuard;
  /** Guards logins while the node is cut off from the leader. */
  readonly regionalPins?: RegionalPinGuard;
  /** Why the node would serve nothing after a restart, even if a slot opens. */
  readonly restartObstacle?: () => string | undefined;
  readonly markSecrets?: MarkSecrets;
  readonly deadlines?: Partial<TokenDeadlines>;
  readonly askVoters?: AskVoters;
  readonly prestarted?: PrestartedProcesses;
  /** Called when an HSM reports that this node was permanently removed from the cluster. */
  readonly onWrittenOff?: () => void;
  /**
   * On the leader: whether the cluster certainly stores no seal-wrapped value under one of these epochs. Without it,
   * lost seal-wrap keys are never replaced.
   */
  readonly isSealWrapUnused?: (isEpoch: (epoch: number) => boolean) => Promise<boolean>;
  /** Whether a root key decrypts the stored keyring. An unsealed node switches to no other one. */
  readonly opensKeyring?: (root: SecretBytes, rootId: string) => boolean;
  /** Whether this node's root key was replaced after a compromise. The node then seals unless it opens the new one. */
  readonly isRootLeaked?: () => boolean;
  /** Called when shares have opened the root key, before anything needs a leader. It must not reject or retain the key. */
  readonly onShares?: (root: SecretBytes, rootId: string) => Promise<void>;
  /** Passes the root key from the previous seal of this process to this one, and from this one to the next. */
  readonly retainedRoot?: RetainedRoot;
}

/** Records that must be written atomically with the root, such as the keyring sealed under it. */
export type AlongWithRoot = (
  root: SecretBytes,
  rootId: string,
) => ReadonlyMap<string, Uint8Array | undefined>;

export interface RootRotation {
  readonly reseal: AlongWithRoot;
  readonly compromise?: boolean;
  /** A shamir slot that gets new shares for the new root. */
  readonly renew?: {
    readonly slot: string;
    readonly counts: ShareCounts;
    /** Whether no other slot has to stay. The other nodes then seal, and need the new shares. */
    readonly isEnough?: boolean;
  };
}

export type UnsealOutcome =
  | { readonly kind: 'unsealed'; readonly rootId: string }
  | { readonly kind: 'uninitialized' }
  | { readonly kind: 'sealed-by-hand' }
  | { readonly kind: 'shares-needed'; readonly needed: number; readonly given: number }
  /** Every slot that opens by itself failed. The reasons are in the status of each slot. */
  | { readonly kind: 'waiting'; readonly reason: string };

export interface SlotStatus {
  readonly name: string;
  readonly kind: SlotKind;
  readonly health: SlotHealth;
  /** The fingerprint of the slot's key, in hex; empty if the envelope is unreadable. */
  readonly kekFingerprint: string;
  readonly kekGeneration: number;
  /** Why the slot is not ok, and what would help. */
  readonly reason: string;
}

export interface SealStatus {
  readonly state: SealState;
  readonly initialized: boolean;
  readonly sealed: boolean;
  /** The reason for the state: a condition to wait for, or a fault. */
  readonly reason: string;
  readonly slots: readonly SlotStatus[];
  /** How many shares are needed to open the slot. */
  readonly sharesNeeded: number;
  readonly sharesMade: number;
  /** The id of the share set. Shares of another set are void. */
  readonly shareSet: string;
  /** When the shares were created (wall time); 0 for those from the initialization. */
  readonly sharesMadeAtMs: number;
  readonly sharesGiven: number;
  readonly clusterId: string;
  readonly rootId: string;
  readonly rootGeneration: number;
  readonly manuallySealed: boolean;
  /** Whether this node has recently proved that it could unseal by itself after a restart. */
  readonly restartReady: boolean;
  /** When a slot was last proved to open (wall time); 0 before the first proof. */
  readonly lastProofAtMs: number;
  readonly logins: readonly SlotLogin[];
  /** Whether people unsealed with shares although there are HSMs, and the root key has not been replaced since. */
  readonly isGlassBroken: boolean;
  /** Attempts to unseal since the node was sealed or started. */
  readonly tries: number;
  /** Wall time of the next attempt; 0 if none is planned. */
  readonly nextTryAtMs: number;
}

/** New shares of a slot that are not valid yet: the previous ones keep working until `adopt`. */
export interface PreparedShares {
  readonly shares: readonly string[];
  /** Collects enough of the new shares to prove that their holders have received them. */
  readonly agreement: Agreement;
  /** Switches the slot to the new shares. @throws StrongroomError `seal.changed-meanwhile` */
  adopt(): Promise<void>;
}

/** A node's seal: it manages the slots, and holds the root key while the node is unsealed. */
export interface Seal extends AsyncDisposable {
  state(): SealState;
  status(): SealStatus;
  /**
   * Tries to unseal until a slot opens, with backoff and without a time limit. Once unsealed, it keeps proving that the
   * node could unseal after a restart. Ends when the seal is disposed.
   */
  start(): void;
  /**
   * Creates the root, and an envelope of it for each configured slot. Possible once in a cluster's life.
   * @param serials by slot: the serials of the tokens that people have inspected.
   * @returns a copy of the root, which the caller disposes, and the shares of a shamir slot.
   * @throws StrongroomError `seal.already-initialized`, `seal.slot-unfit`, `hsm.*`
   */
  initialize(
    counts: ShareCounts,
    along?: AlongWithRoot,
    serials?: ReadonlyMap<string, string>,
  ): Promise<{ readonly root: SecretBytes; readonly shares: readonly string[] }>;
  /** Tries all slots that open by themselves once. */
  unseal(): Promise<UnsealOutcome>;
  /**
   * Accepts one share. Enough of them unseal this node, and lift a seal by hand. With `restart`, the shares entered
   * before are forgotten if this one is valid.
   * @throws StrongroomError `seal.share-invalid`, `seal.share-foreign`, `seal.share-wrong`, `seal.slot-unknown` without
   *   a shamir slot.
   */
  submitShare(share: string, options?: { readonly restart?: boolean }): Promise<UnsealOutcome>;
  resetShares(): void;
  /** Seals every node. They stay sealed after a restart, until `lift` or enough shares. */
  sealByHand(): Promise<void>;
  /**
   * Undoes `sealByHand`, so that nodes unseal by themselves again.
   * @param proof by which the leader recognizes the person who sealed; needed because this node may not be the leader.
   */
  lift(proof?: Uint8Array): Promise<void>;
  /**
   * Like `lift`, with the root key from one of this node's slots as the proof.
   * @throws StrongroomError `seal.sealed-by-hand` if no slot opens without people.
   */
  liftBySlot(): Promise<void>;
  /**
   * Adds a slot that this node can reach from now on: the node tries it while sealed, and proves it if it belongs to
   * the cluster. An existing slot of this name stays unchanged.
   */
  learn(slot: SlotConfig): void;
  /** How this node reaches a slot, which a later change of the configuration file does not alter. */
  configOf(slot: string): SlotConfig | undefined;
  /** Adds a slot that opens the root key. @throws StrongroomError `seal.sealed`, `seal.slot-exists`, `hsm.*` */
  addSlot(
    config: SlotConfig,
    counts?: ShareCounts,
    next?: ExpectedKek,
  ): Promise<{ readonly shares: readonly string[] }>;
  /**
   * Permanently records in every HSM that opens here that `node` was removed.
   * @throws StrongroomError `seal.sealed`, `hsm.*` if the record could not be written to one of them
   */
  markGone(node: number): Promise<void>;
  /** Why this node would lose a slot if it switched to this envelope; empty if it would not. */
  objectionTo(slot: string, envelope: Uint8Array): Promise<string>;
  /**
   * Does not destroy the token's key, because that is a separate ceremony.
   * @throws StrongroomError `seal.last-slot` if no other slot is proved to open.
   */
  removeSlot(name: string): Promise<void>;
  /**
   * Creates a new root for every slot, in one atomic write with the records of `reseal`. Slots that cannot be sealed
   * again right now catch up later. With `compromise` they are dropped instead, because the old root must not lead to
   * the new one.
   */
  rotateRoot(
    options: RootRotation,
  ): Promise<{ readonly rootId: string; readonly dropped: readonly string[] }>;
  /** Creates a new key for one slot; for a shamir slot a new set of shares, which makes the old ones void. */
  rotateKek(
    slot: string,
    counts?: ShareCounts,
    next?: ExpectedKek,
  ): Promise<{ readonly fingerprint: string; readonly shares: readonly string[] }>;
  /** As `rotateKek` of a shamir slot, but nothing changes until the new shares are adopted. */
  prepareShares(slot: string, counts: ShareCounts): Promise<PreparedShares>;
  /**
   * Begins an agreement, which is reached by enough shares that open this node's root key.
   * @param counts whether an encoded set of shares counts.
   */
  newAgreement(counts?: (set: Uint8Array) => boolean): Agreement;
  /** Checks one share against this node's root key. @throws StrongroomError as `Agreement.submit` */
  checkShare(share: string): Promise<CheckedShare>;
  /** The shamir slots in these records whose shares' digests this node's root key does not authenticate. */
  unauthenticatedShares(records: Pick<SealRecords, 'read'>): readonly string[];
  /** Opens every slot to prove that it works, renews the seal-wrap keys, and repairs damaged envelopes. */
  prove(): Promise<void>;
  /**
   * The key that seals values of seal-wrapped mounts in addition to the keyring. Valid only until the caller's next
   * `await`.
   * @throws StrongroomError `seal.wrap-unavailable`
   */
  sealWrapKey(epoch: number): Uint8Array;
  /** The keys that a snapshot's `SEAL_WRAP_RECORD` names; the caller disposes them. */
  openSnapshotSealWrap(record: Uint8Array | undefined): Promise<OpenedSealWrap>;
  /** Finds out whether the present slots open a snapshot of this cluster that has these records. */
  trySnapshot(snapshot: SealRecords): Promise<SnapshotTrial>;
  /** Whether this node can open seal-wrapped mounts; `unused` if there cannot be any. */
  sealWrapState(): SealWrapState;
  /** Whether this node has tried in vain to open the seal-wrap key of an epoch, and no working slot protects it. */
  isSealWrapLost(epoch: number): boolean;
  /**
   * Creates the first seal-wrap key on the leader, before the first mount that needs it.
   * @param epoch the keyring's present one.
   * @throws StrongroomError `seal.slot-unfit` without an HSM, `seal.wrap-unavailable`
   */
  prepareSealWrap(epoch: number): Promise<void>;
  /** Called on the leader after each rotation of the keyring: see `SealWrap.rotate`. */
  rotateSealWrap(keyring: KeyringEpochs): Promise<void>;
  /** On the leader: has every slot protect the seal-wrap keys, and replaces lost ones. Cheap if none is missing. */
  spreadSealWrap(): Promise<void>;
  /** Allows a slot's refused PINs again, because one in 256 right PINs has the same tag as a refused one. */
  forgetRejectedPins(slot: string): Promise<void>;
  /** The cluster-wide PIN guard for logins to an HSM that the seal does not use. */
  pinGuardOfHsm(hsm: string): PinGuard;
  /**
   * Called with the root immediately if it is open, and whenever it is opened or replaced. It is valid until `onSealed`
   * or the next call. Returns a function that unsubscribes.
   */
  onUnsealed(callback: (root: SecretBytes, rootId: string) => void): () => void;
  /** Called before the root is overwritten. */
  onSealed(callback: (reason: string) => void): () => void;
  /** Passes the root, if it is held, to the seal that follows this one in the same process. */
  retainRoot(): void;
}
