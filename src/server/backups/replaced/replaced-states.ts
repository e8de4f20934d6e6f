/**
 * The states that restores have replaced. Each is a copy of the ciphertext, with its keyring under a random key of its
 * own. These keys are in one list, which is sealed like any value. So rotations and later restores seal the list again,
 * and need not touch a copy. Seal-wrap keys of the copies stay in the seal's record, where they follow changes of slots.
 *
 * This is safe with
 *
 * - a lost disk and a replaced leader, because list and copies are replicated, and each change of the list expects its
 *   revision. A copy is erased in the same entry that removes it from the list.
 * - a wrong clock, because only the list of deleted items decides when a state is purged.
 * - a restore in progress, because it retains both, and the root namespace's key stays readable throughout.
 */
import { createHmac } from 'node:crypto';
import { type Barrier, systemKey } from '../../../barrier/index.ts';
import { fromHex, SecretBytes, StrongroomError } from '../../../lib/index.ts';
import {
  restoredSealWrap,
  SEAL_WRAP_RECORD,
  type Seal,
  withKeptKeys,
} from '../../../seal/index.ts';
import type { Read, Store, Write } from '../../../store/index.ts';
import {
  DAMAGED,
  type Difference,
  decodeRecord,
  encodeRecord,
  type GoingBack,
  KEYRING_RECORD,
  openStorageView,
  reopenedAccess,
  type SoundView,
  unlessDamaged,
} from '../../../vault/index.ts';
import { unchanged } from '../../cluster/records/system-records.ts';
import type { KeyringKeeper, Root } from '../../keys/keyring-keeper.ts';
import { replacedList } from '../../keys/sealed-records.ts';
import { asMigrated } from '../../migration/earlier-states.ts';
import { lineageOf, sharedHistory } from '../restore/lineage.ts';
import { readerOf } from '../snapshots/staged-state.ts';
import { StateCopy } from './state-copy.ts';

export interface ReplacedState {
  readonly id: string;
  readonly slot: number;
  readonly bytes: number;
  /** The key of the copy's keyring, in hex. */
  readonly key: string;
  /** The restore erases nothing before `copied`, and has finished at `kept`. */
  readonly phase: 'copying' | 'copied' | 'kept';
  readonly carriesForward: boolean;
  /** The restore's exceptions, until it has finished. */
  readonly except?: readonly string[] | undefined;
  /** The hash of the newer token that the restore keeps. */
  readonly keptToken?: string | undefined;
  readonly replacedAtMs: number;
  /** 0: the copy lasts only for its restore. */
  readonly waitingMs: number;
  /** The state's last revision, and that of the restore. */
  readonly revision: number;
  readonly restoredRevision: number;
  /**
   * Whether the cluster may lack something of this state. With `marked`, only the differences marked in the copy count,
   * and with `revocations` only the revocations among them.
   */
  readonly losses: 'none' | 'marked' | 'revocations' | 'unknown';
  /** The first revocations that the restore undid, and that cannot be carried. */
  readonly revived?: readonly Pick<Difference, 'namespace' | 'path' | 'what'>[];
  /** The number of mounts that an unfinished `carry-forward` is done with. */
  readonly carried?:
    | Readonly<{ task: string; scope: 'carriable' | 'revocations'; done: number }>
    | undefined;
}

export type MountSpan = Pick<Parameters<GoingBack['differences']>[2], 'firstMount' | 'onMount'>;
type Comparing = MountSpan & { readonly goingBack: GoingBack; readonly nowMs: number };

/** A state to compare with, and to carry from. */
export interface SourceState extends Disposable {
  readonly store: Pick<Store, 'view'>;
  readonly view: SoundView;
  /** The key of its keyring, unless that is the cluster's root key. */
  readonly root?: Root;
}

export interface KeyDeps {
  readonly store: Store;
  readonly clusterId: string;
  readonly keyring: KeyringKeeper;
  readonly seal: Pick<Seal, 'openSnapshotSealWrap'>;
}

export class ReplacedStates {
  readonly #deps: KeyDeps;

  constructor(deps: KeyDeps) {
    this.#deps = deps;
  }

  /** All states, the oldest first. A damaged list counts as empty, so that it cannot prevent a restore. */
  list(): readonly ReplacedState[] {
    const sealed = readerOf(this.#deps.store)(replacedList.name);
    if (sealed === undefined) return [];
    const states = unlessDamaged(() =>
      this.#barrier().readValue(replacedList.place, sealed, decodeRecord<ReplacedState[]>),
    );
    return states === DAMAGED ? [] : states;
  }

  /** @throws StrongroomError `cluster.change-refused` */
  require(id: string): ReplacedState {
    const state = this.list().find((one) => one.id === id && one.phase === 'kept');
    if (state !== undefined) return state;
    throw new StrongroomError(
      'cluster.change-refused',
      'There is no replaced state with this id: "strongroom operator snapshot replaced" lists them',
    );
  }

  /** The conditions for the writes of `saving` and `sealWrapFor`. */
  conditions(): readonly Read[] {
    const names = [replacedList.name, KEYRING_RECORD, SEAL_WRAP_RECORD];
    return names.map((name) => unchanged(this.#deps.store, name));
  }

  /** The writes that store a new list, and erase the copies that it lacks. */
  saving(states: readonly ReplacedState[], barrier = this.#barrier()): readonly Write[] {
    const key = systemKey(replacedList.name);
    const dropped = this.list().filter(({ id }) => !states.some((one) => one.id === id));
    return [
      ...dropped.map((state) => this.copyOf(state).erasure()),
      states.length === 0
        ? { kind: 'delete', key }
        : { kind: 'put', key, value: barrier.sealValue(replacedList.place, encodeRecord(states)) },
    ];
  }

  /** The write that keeps the seal-wrap keys of just these states. @param restored the snapshot's own keys. */
  sealWrapFor(states: readonly ReplacedState[], restored?: Uint8Array): readonly Write[] {
    const present = readerOf(this.#deps.store)(SEAL_WRAP_RECORD);
    if (present === undefined) return [];
    const kept = states.flatMap((state) => this.#sealWrapOf(state) ?? []);
    const value = withKeptKeys(restored ?? present, kept);
    return [{ kind: 'put', key: systemKey(SEAL_WRAP_RECORD), value }];
  }

  copyOf({ slot }: ReplacedState): StateCopy {
    return new StateCopy(this.#deps.store, slot);
  }

  /** The cluster's present state, also behind the fence. Only an interrupted restore leaves it unmigrated. */
  async present(): Promise<SourceState> {
    const barrier = this.#barrier().aside();
    const store = await asMigrated(this.#deps.store, barrier);
    const view = openStorageView({ barrier, view: store.view() });
    return { store, view, [Symbol.dispose]: () => view[Symbol.dispose]() };
  }

  async open(state: ReplacedState): Promise<SourceState & { readonly barrier: Barrier }> {
    const { keyring, seal, clusterId } = this.#deps;
    const copy = this.copyOf(state);
    const read = readerOf(copy);
    const wrap = await seal.openSnapshotSealWrap(this.#sealWrapOf(state));
    const root = rootOf(state);
    const held: Disposable[] = [wrap, root.key];
    const dispose = () => {
      for (const one of held) one[Symbol.dispose]();
    };
    try {
      const sealed = { root, clusterId, blob: read(KEYRING_RECORD) ?? new Uint8Array() };
      const barrier = keyring.openSnapshotBarrier(sealed, (epoch) => wrap.keyFor(epoch), read);
      held.push(barrier);
      const store = await asMigrated(copy, barrier);
      const view = openStorageView({ barrier, view: store.view() });
      held.push(view);
      return { store, view, root, barrier, [Symbol.dispose]: dispose };
    } catch (error) {
      dispose();
      throw error;
    }
  }

  /**
   * The differences that the restore caused, and that still exist. Later changes are none of its losses: a lease has
   * ended, or somebody has purged a key.
   *
   * @param scope `carriable` leaves out revocations whose records were written again, because carrying them would undo
   * that write. The other scopes are only for reports.
   */
  async *losses(
    state: ReplacedState,
    { goingBack, nowMs, ...span }: Comparing,
    scope: 'all' | 'carriable' | 'revocations' = 'all',
  ): AsyncGenerator<Difference> {
    if (state.losses === 'none') return;
    using source = await this.open(state);
    using target = await this.present();
    const isMarked = state.losses !== 'unknown';
    const isShared = sharedHistory(
      { lineage: lineageOf(source.store), revision: state.revision },
      { lineage: lineageOf(target.store) },
    );
    const withRewritten = isMarked && scope !== 'carriable';
    const sourceKnows = (revision: number, meaning: Difference['meaning']) =>
      (withRewritten && meaning === 'revocation') ||
      (isMarked && revision <= state.restoredRevision) ||
      isShared(revision);
    const meanings = scope === 'revocations' ? (['revocation'] as const) : undefined;
    const copy = this.copyOf(state);
    const wasLost = (one: Difference) =>
      isMarked ? digestsOf(state, one).some((digest) => copy.wasLost(digest)) : !one.isAutomatic;
    const options = {
      ...span,
      wasLost,
      nowMs,
      sourceKnows,
      meanings,
    };
    for await (const one of goingBack.differences(source.view, target.view, options)) {
      if (withRewritten && one.isAutomatic && one.meaning === 'revocation') continue;
      if (state.losses === 'revocations' && one.meaning !== 'revocation') continue;
      if (one.meaning === 'unreadable' ? one.awaitsHsm === true : wasLost(one)) yield one;
    }
  }

  /** The state's grants that the cluster lacks, and that may also restrict. They are never carried, so they are no losses. */
  async *reopened(
    state: ReplacedState,
    { goingBack, ...comparing }: Comparing,
  ): AsyncGenerator<Difference> {
    using source = await this.open(state);
    using target = await this.present();
    const options = {
      ...comparing,
      sourceKnows: (revision: number) => revision <= state.restoredRevision,
    };
    yield* reopenedAccess(goingBack, { source: source.view, target: target.view }, options);
  }

  #sealWrapOf(state: ReplacedState): Uint8Array | undefined {
    const saved = readerOf(this.copyOf(state))(SEAL_WRAP_RECORD);
    return saved && restoredSealWrap(readerOf(this.#deps.store)(SEAL_WRAP_RECORD), saved);
  }

  #barrier(): Barrier {
    const barrier = this.#deps.keyring.barrier();
    if (barrier !== undefined) return barrier;
    throw new StrongroomError('seal.sealed', 'Cannot read the state: this node is sealed');
  }
}

/** The key of a copy's keyring, which the caller disposes. */
export function rootOf({ id, key }: ReplacedState): Root {
  return { id, key: SecretBytes.take(fromHex(key)) };
}

/** Identifies a difference without revealing it, also after its mount or namespace was moved. */
export function digestsOf(state: ReplacedState, difference: Difference): readonly Uint8Array[] {
  const { meaning, fingerprints, mount, path } = difference;
  const names = fingerprints.length > 0 ? fingerprints : [path.replace(mount, '')];
  return names.map((name) => digestOf(state, meaning, name));
}

export function digestOf({ key }: ReplacedState, meaning: string, name: string): Uint8Array {
  return createHmac('sha256', key).update(`${meaning} ${name}`).digest();
}
