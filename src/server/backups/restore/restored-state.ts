import {
  adoptNamespaceKey,
  namespaceKeyRecord,
  openKeyring,
  sealKeyring,
  type Uuid,
} from '../../../barrier/index.ts';
import { CancelSource, type Random, StrongroomError } from '../../../lib/index.ts';
import { SEAL_WRAP_RECORD } from '../../../seal/index.ts';
import type { Store } from '../../../store/index.ts';
import {
  type CarryTarget,
  DAMAGED,
  endLeasesOf,
  KEYRING_RECORD,
  provesDamage,
  transactAlone,
  unlessDamaged,
} from '../../../vault/index.ts';
import { systemWrites } from '../../cluster/records/system-records.ts';
import { contextOf, type Root } from '../../keys/keyring-keeper.ts';
import type { KeyDeps, SourceState } from '../replaced/replaced-states.ts';
import { applyTo, type OpenedState, openedState, readerOf } from '../snapshots/staged-state.ts';
import { keysWithin, tokenRanges } from './token-fence.ts';

const LEASES_A_WRITE = 256;

type Deps = KeyDeps & { readonly random: Random };

/** A staged state under the keys that it will have in this cluster, so that a restore can change it first. */
export class RestoredState implements Disposable {
  readonly opened: OpenedState;
  /** The records that the restore writes last, by name. */
  readonly last: Map<string, Uint8Array>;
  readonly transact: CarryTarget['transact'];
  readonly #deps: Deps;
  readonly #store: Store;

  private constructor(deps: Deps, store: Store, opened: OpenedState, last: RestoredState['last']) {
    this.#deps = deps;
    this.#store = store;
    this.opened = opened;
    this.last = last;
    this.transact = transactAlone(opened.runner, new CancelSource());
  }

  /** @param taken the result of `ForeignSeals.takeOver`. */
  static async open(deps: Deps, store: Store, taken: ReadonlyMap<string, Uint8Array>) {
    const { keyring, seal, clusterId } = deps;
    const keyFor = (epoch: number) => wrap.keyFor(epoch);
    // The barrier comes first, because the root key may be rotated while the HSM is asked.
    const sealed = { clusterId, blob: taken.get(KEYRING_RECORD) ?? new Uint8Array() };
    const barrier = keyring.openSnapshotBarrier(sealed, keyFor, readerOf(store));
    const wrap = await seal.openSnapshotSealWrap(
      taken.get(SEAL_WRAP_RECORD) ?? readerOf(deps.store)(SEAL_WRAP_RECORD),
    );
    return new RestoredState(deps, store, openedState(store, barrier, wrap), new Map(taken));
  }

  /** A namespace keeps its key, because a restore matches credentials by their encrypted names. */
  async adoptNamespace(source: SourceState, namespace: Uuid): Promise<void> {
    const { barrier } = this.opened;
    if (barrier.hasNamespace(namespace)) return;
    const { keyring, clusterId, random } = this.#deps;
    const { root } = keyring;
    if (root === undefined)
      throw new StrongroomError('seal.sealed', 'Cannot restore: this node is sealed');
    const open = (under: Root, blob: Uint8Array = new Uint8Array()) =>
      openKeyring(under.key, blob, contextOf(clusterId, under));
    const read = readerOf(source.store);
    using from = open(source.root ?? root, read(KEYRING_RECORD));
    using target = open(root, this.last.get(KEYRING_RECORD));
    const record = read(namespaceKeyRecord(namespace));
    const adopted = adoptNamespaceKey(target, namespace, { keyring: from, record }, random);
    using changed = adopted.keyring;
    this.last.set(
      KEYRING_RECORD,
      sealKeyring(root.key, changed, contextOf(clusterId, root), random),
    );
    if (adopted.records.size > 0)
      await applyTo(this.#store, { reads: [], writes: systemWrites(adopted.records) });
    barrier.useKeyring(changed);
  }

  /** Makes the leases due whose tokens are not restored, because nothing else would revoke them in time. */
  async endLeasesWithoutToken(isLeftOut: (key: Uint8Array) => boolean): Promise<void> {
    for await (const keys of keysWithin(this.#store, await tokenRanges(this.#store)))
      for (const key of keys.filter(isLeftOut)) {
        const location = unlessDamaged(() => this.opened.barrier.openLocation(key));
        if (location === DAMAGED) continue;
        const token = { namespace: location.namespace, hash: location.path[0] ?? '' };
        try {
          for (let found = LEASES_A_WRITE; found >= LEASES_A_WRITE; )
            found = await this.transact((storage) => endLeasesOf(storage, token, LEASES_A_WRITE));
        } catch (error) {
          if (!provesDamage(error)) throw error;
        }
      }
  }

  [Symbol.dispose](): void {
    this.opened[Symbol.dispose]();
  }
}
