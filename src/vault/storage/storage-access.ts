import type { Barrier, Location } from '../../barrier/index.ts';
import { type Requester } from '../../lib/index.ts';
import type { Store } from '../../store/index.ts';
import type { OnDamagedName } from './damaged-names.ts';
import type { KeyCheck } from './key-check.ts';
import type { RecordCache } from './record-cache.ts';
import { type OpenTransaction, openStorageTransaction } from './storage-transaction.ts';
import { openStorageView, type SoundView } from './storage-view.ts';

/** Opens plaintext views of the local state. @throws StrongroomError `seal.sealed` */
export interface StorageAccess {
  view(requester?: Requester): SoundView;
  transaction(requester?: Requester): OpenTransaction;
  /** The decrypted location of a key in the store. @throws StrongroomError `barrier.tampered` */
  locationOf(key: Uint8Array): Location;
  /** The number of records in counted folders; undefined in the first minutes after a node has started. */
  countedFolders: Store['countedFolders'];
  /** Storage for scans that read each record only once, which doesn't displace cached names (see `Barrier.aside`). */
  aside(): StorageAccess;
  /**
   * Storage for reads that authorise a request, and that its transaction doesn't list. An unchecked leader needs a
   * cross-check for them (`docs/design/state-checks.md`).
   */
  authorising(): StorageAccess;
}

export function storageAccess(
  store: Pick<Store, 'view' | 'countedFolders'>,
  records: Pick<RecordCache, 'barrier'>,
  onDamagedName: OnDamagedName = () => {},
  check?: KeyCheck,
): StorageAccess {
  const watched = {
    view: () => store.view({ authorises: true }),
    countedFolders: () => store.countedFolders(),
  };
  let authorising: StorageAccess | undefined;
  // The barrier comes first, because it may throw, and an open view would then never be closed.
  return {
    view(requester) {
      const barrier = records.barrier();
      return openStorageView({ view: store.view(), barrier, onDamagedName, requester });
    },
    transaction(requester) {
      const barrier = records.barrier();
      return openStorageTransaction(
        { view: store.view(), barrier, onDamagedName, requester },
        check,
      );
    },
    locationOf: (key) => records.barrier().openLocation(key),
    countedFolders: () => store.countedFolders(),
    aside: () => storageAccess(store, { barrier: barrierAside(records) }, onDamagedName, check),
    authorising: () => (authorising ??= storageAccess(watched, records, onDamagedName, check)),
  };
}

/** Returns a function that gives the barrier for scans, and creates a new one if the node was sealed in between. */
function barrierAside(records: Pick<RecordCache, 'barrier'>): () => Barrier {
  let last: { readonly of: Barrier; readonly aside: Barrier } | undefined;
  return () => {
    const barrier = records.barrier();
    if (last?.of !== barrier) last = { of: barrier, aside: barrier.aside() };
    return last.aside;
  };
}
