import type { Barrier, SealWrapKey } from '../../../barrier/index.ts';
import type { PinGuard } from '../../../hsm/index.ts';
import { StrongroomError } from '../../../lib/index.ts';
import {
  decodeLayout,
  LAYOUT_RECORD,
  restoredSealWrap,
  SEAL_WRAP_RECORD,
  type Seal,
} from '../../../seal/index.ts';
import type { Store } from '../../../store/index.ts';
import { KEYRING_RECORD } from '../../../vault/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import type { KeyringKeeper, Root } from '../../keys/keyring-keeper.ts';
import { externalRecords, openRoot } from '../../keys/open-root.ts';
import { type AskPin, slotConfigOf } from '../../keys/slots.ts';
import { Resealer } from '../restore/resealer.ts';
import type { SnapshotHeader } from './snapshot-header.ts';
import { checkSnapshotMac, NOT_AUTHENTICATED } from './snapshot-mac.ts';
import { checkOrigin, refuseOlderKeyring } from './snapshot-origin.ts';
import { readerOf } from './staged-state.ts';

/** How the caller lets a snapshot be opened. */
interface Opening {
  readonly shares: readonly string[];
  readonly foreign: boolean;
}

interface SealedSnapshot {
  readonly clusterId: string;
  readonly header: SnapshotHeader;
  readonly read: (name: string) => Uint8Array | undefined;
}

interface SnapshotKeys extends Disposable {
  readonly barrier: Barrier;
}

/** The seal's notes about tokens, above all rejected PINs. By record name. */
type SealNotes = Map<string, Uint8Array | undefined>;

/** A staged state, with the cluster id that its seal is bound to. */
export interface ForeignState {
  readonly store: Store;
  readonly clusterId: string;
  /** Whether its keyring is sealed under the root that this cluster has now. */
  readonly isOfPresentRoot: boolean;
  /** The key of its keyring, if no seal has to be opened for it. `takeOver` disposes it. */
  readonly root?: Root;
}

type NodeParts = Needs<'live' | 'records'> & { readonly askPin: AskPin };

/** Opens the keyrings of snapshots, with this node's slots if the root differs. One instance for a node's life. */
export class ForeignSeals {
  readonly #parts: NodeParts;
  readonly #keyring: KeyringKeeper;
  readonly #seal: Pick<Seal, 'openSnapshotSealWrap'>;
  readonly #pinGuard: PinGuard;
  /** The seal's notes by cluster, so that a second try does not send a token a PIN that it has already rejected. */
  readonly #notes = new Map<string, SealNotes>();

  /** @param pinGuard that of the node's own seal, because the PINs are the same. */
  constructor(
    parts: NodeParts,
    keyring: KeyringKeeper,
    seal: Pick<Seal, 'openSnapshotSealWrap'>,
    pinGuard: PinGuard,
  ) {
    this.#parts = parts;
    this.#keyring = keyring;
    this.#seal = seal;
    this.#pinGuard = pinGuard;
  }

  /**
   * Checks that a staged file is as a holder of its root key wrote it. Call it before any of its records is used.
   *
   * @returns warnings about what cannot be checked.
   * @throws StrongroomError `store.snapshot-invalid`, `seal.foreign-closed`, `seal.sealed`
   */
  async authenticate(
    header: SnapshotHeader,
    staged: Store,
    opening: Opening,
  ): Promise<readonly string[]> {
    const { clusterId } = header;
    const opened = await this.#openBarrier({ clusterId, header, read: readerOf(staged) }, opening);
    using restored = opened.barrier;
    const warnings = [...opened.warnings];
    if (header.authentication === undefined) {
      await refuseOlderKeyring({ present: this.#unsealed().barrier, restored }, staged);
      warnings.push(NOT_AUTHENTICATED);
    }
    // Vault's HTTP API has no room for warnings in its response to a restore.
    for (const warning of warnings) this.#parts.log.warn({}, warning);
    return warnings;
  }

  /**
   * Checks a snapshot's MAC and origin, and returns its barrier, which the caller disposes.
   * @throws StrongroomError as `authenticate`
   */
  async #openBarrier(
    { clusterId, header, read }: SealedSnapshot,
    { shares, foreign }: Opening,
    sealWrapKey?: SealWrapKey,
  ): Promise<{ readonly barrier: Barrier; readonly warnings: readonly string[] }> {
    const blob = read(KEYRING_RECORD);
    const layout = read(LAYOUT_RECORD);
    if (blob === undefined || layout === undefined) throw closed(clusterId, 'it has no keyring');
    const isOfHeldRoot = decodeLayout(layout).rootId === this.#unsealed().root.id;
    const other = isOfHeldRoot ? undefined : await this.rootOf(clusterId, read, shares);
    using _key = other?.key;
    const { root: held, barrier: present } = this.#unsealed();
    const root = other ?? held;
    checkSnapshotMac(root.key, header);
    const barrier = this.#keyring.openSnapshotBarrier({ root, clusterId, blob }, sealWrapKey, read);
    try {
      const warnings = isOfHeldRoot
        ? []
        : checkOrigin({ present, restored: barrier }, read, foreign);
      return { barrier, warnings };
    } catch (error) {
      barrier[Symbol.dispose]();
      throw error;
    }
  }

  #unsealed(): { readonly root: Root; readonly barrier: Barrier } {
    const { root } = this.#keyring;
    const barrier = this.#keyring.barrier();
    if (root !== undefined && barrier !== undefined) return { root, barrier };
    throw new StrongroomError('seal.sealed', 'Cannot restore: this node is sealed');
  }

  /**
   * Opens the seal in the snapshot, through the slots with the same names here or with shares, and seals its keyring
   * under this cluster's root. From then on the other cluster's seal is not needed, and its HSM keys can be deleted. A
   * snapshot under the present root needs no slot. This cluster's own secrets, such as the key of its CA, are sealed
   * again under that keyring.
   *
   * @returns records by name, to be written with the content.
   * @throws StrongroomError `seal.foreign-closed`
   */
  async takeOver(
    foreign: ForeignState,
    shares: readonly string[],
  ): Promise<ReadonlyMap<string, Uint8Array>> {
    const { clusterId } = foreign;
    const read = readerOf(foreign.store);
    const blob = read(KEYRING_RECORD);
    if (blob === undefined) throw closed(clusterId, 'it has no keyring');
    const root = foreign.isOfPresentRoot
      ? undefined
      : (foreign.root ?? (await this.rootOf(clusterId, read, shares)));
    using _key = root?.key;
    const taken = this.#keyring.prepareTakeOver({ ...(root && { root }), clusterId, blob });
    // This comes last, because the root may be rotated while it waits for an HSM.
    return new Map([...taken, ...(await this.#sealWrapOf(read))]);
  }

  /**
   * Opens a snapshot from which single items are restored, including its seal-wrapped mounts.
   * @throws StrongroomError as `authenticate`
   */
  async open(snapshot: SealedSnapshot, opening: Opening): Promise<SnapshotKeys> {
    const saved = snapshot.read(SEAL_WRAP_RECORD);
    const wrap = await this.#seal.openSnapshotSealWrap(
      saved && restoredSealWrap(this.#parts.records.get(SEAL_WRAP_RECORD)?.value, saved),
    );
    try {
      const { barrier } = await this.#openBarrier(snapshot, opening, (epoch) => wrap.keyFor(epoch));
      return {
        barrier,
        [Symbol.dispose]() {
          barrier[Symbol.dispose]();
          wrap[Symbol.dispose]();
        },
      };
    } catch (error) {
      wrap[Symbol.dispose]();
      throw error;
    }
  }

  /** @param taken the result of `takeOver` for this snapshot. @throws StrongroomError `seal.sealed` */
  resealer(staged: Store, taken: ReadonlyMap<string, Uint8Array>): Resealer {
    const { clusterId } = this.#parts.identity;
    const present = this.#keyring.barrier();
    const blob = taken.get(KEYRING_RECORD);
    if (present === undefined || blob === undefined)
      throw new StrongroomError('seal.sealed', 'Cannot restore: this node is sealed');
    const restored = this.#keyring.openSnapshotBarrier(
      { clusterId, blob },
      undefined,
      readerOf(staged),
    );
    return new Resealer(present, restored);
  }

  /** Takes over the snapshot's seal-wrap key, which is not under the root key. This node's HSMs then try to open it. */
  async #sealWrapOf(
    read: (name: string) => Uint8Array | undefined,
  ): Promise<ReadonlyMap<string, Uint8Array>> {
    const restored = read(SEAL_WRAP_RECORD);
    if (restored === undefined) return new Map();
    const { records, log } = this.#parts;
    const record = restoredSealWrap(records.get(SEAL_WRAP_RECORD)?.value, restored);
    using opened = await this.#seal.openSnapshotSealWrap(record);
    if (!opened.isWhole) {
      log.warn(
        {},
        'No HSM that this node reaches can decrypt the seal-wrapped mounts of the snapshot: they stay unavailable until an HSM with the key of that time does',
      );
    }
    return new Map([[SEAL_WRAP_RECORD, record]]);
  }

  /**
   * Opens the root of a seal whose records are not in this node's state. The caller disposes it.
   * @throws StrongroomError `seal.foreign-closed`
   */
  async rootOf(
    clusterId: string,
    read: (name: string) => Uint8Array | undefined,
    shares: readonly string[],
  ): Promise<Root> {
    const { live, identity, clock, random, log, askPin } = this.#parts;
    const config = live.current;
    const notes: SealNotes = this.#notes.get(clusterId) ?? new Map();
    this.#notes.set(clusterId, notes);
    const opened = await openRoot({
      clusterId,
      nodeId: identity.node,
      slots: config.seal.slots.map((slot) => slotConfigOf(slot, config, askPin)),
      records: externalRecords(read, notes),
      shares,
      clock,
      random,
      log: log.child({ part: 'foreign seal' }),
      pinGuard: this.#pinGuard,
    });
    if (typeof opened !== 'string') return opened;
    throw closed(clusterId, opened);
  }
}

function closed(clusterId: string, why: string): StrongroomError {
  return new StrongroomError(
    'seal.foreign-closed',
    `Cannot restore a snapshot of cluster ${clusterId}: it cannot be unsealed here: ${why}. Give this node a slot of the same name as there (the same token and PIN), or shares with --shares-from; nothing was changed`,
  );
}
