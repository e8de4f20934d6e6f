import { isInMount, kindOfKey, type Uuid } from '../../barrier/index.ts';
import { latin1Text, RecentCache } from '../../lib/index.ts';
import { historyLimits, type Revision, type Store } from '../../store/index.ts';
import { systemKind } from '../records/record-areas.ts';
import type { RecordCache } from '../storage/record-cache.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';

const TOKENS_MAX = 200_000;

/**
 * Distinguishes a token whose record was removed from one that this node has yet to receive. It reads the store's
 * recent history, which survives a restart, and only when it is asked, so connected nodes pay nothing.
 */
export class RemovedTokens {
  readonly #store: Store;
  readonly #records: RecordCache;
  /** The store keys of the tokens that have changed up to `#revision`. */
  readonly #changed = new RecentCache<string, true>({ sizeMax: TOKENS_MAX });
  #revision = 0;

  constructor(store: Store, records: RecordCache) {
    this.#store = store;
    this.#records = records;
  }

  /** Whether a token without a record is known to have had one. */
  has({ namespace, hash }: { readonly namespace: Uuid; readonly hash: string }): boolean {
    for (const { keys } of this.#newChanges())
      for (const key of keys)
        if (kindOfKey(key) === systemKind.token && isInMount(key, SYSTEM_MOUNT))
          this.#changed.set(latin1Text(key), true);
    this.#revision = this.#store.revision;
    const location = { namespace, mount: SYSTEM_MOUNT, kind: systemKind.token, path: [hash] };
    return this.#changed.get(latin1Text(this.#records.barrier().sealLocation(location))) === true;
  }

  #newChanges(): NonNullable<ReturnType<Store['changesSince']>> {
    const { revision } = this.#store;
    const wanted = Math.min(revision - this.#revision, historyLimits.changeRevisions);
    // The history is shorter after large transactions.
    for (let count = wanted; count > 0; count = Math.floor(count * 0.9)) {
      const changes = this.#store.changesSince((revision - count) as Revision);
      if (changes !== undefined) return changes;
    }
    return [];
  }
}
