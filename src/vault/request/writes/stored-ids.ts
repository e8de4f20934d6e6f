import { hex, RecentCache, sha256 } from '../../../lib/index.ts';
import { ROOT_NAMESPACE, systemKind } from '../../records/record-areas.ts';
import { allows } from '../../storage/data-formats.ts';
import { SYSTEM_MOUNT } from '../../storage/system-record.ts';
import type { RequestDeps } from '../request-deps.ts';

const FAILED_MAX = 20_000;

/**
 * Chooses the id under which a write is stored. The scoped id is a plain hash of the request, which may include a
 * password, so a disk would let anyone who knows the client's id test guesses. The stored id therefore depends on the
 * key of the root namespace's names, which no rotation changes.
 *
 * 0.2.1 knows only the scoped id, so that one is stored until the upgrade is finished. Afterwards a retry still uses it
 * if its first attempt did. A new leader has applied every earlier attempt that can succeed, and this leader remembers
 * its own that may still be on their way.
 */
export class StoredIds {
  readonly #deps: Pick<RequestDeps, 'records' | 'backend'>;
  readonly #failed = new RecentCache<string, true>({ sizeMax: FAILED_MAX });
  /** Cached, because a finished upgrade stays finished. */
  #isKeyed = false;

  constructor(deps: Pick<RequestDeps, 'records' | 'backend'>) {
    this.#deps = deps;
  }

  /** @param scoped the result of `scopedRequestId`. */
  of(scoped: Uint8Array): Uint8Array {
    const { records, backend } = this.#deps;
    this.#isKeyed ||= allows(records.earlierReleases.allowedFormat, 'keyedRequestIds');
    if (!this.#isKeyed) return scoped;
    const { store } = backend;
    if (store.receiptOf(scoped) !== undefined || store.mayHaveForgotten(scoped, 0)) return scoped;
    const name = hex(scoped);
    if (this.#failed.get(name) === true) return scoped;
    const location = {
      namespace: ROOT_NAMESPACE,
      mount: SYSTEM_MOUNT,
      kind: systemKind.receipt,
      path: [name],
    };
    return sha256(records.barrier().sealLocationOnce(location));
  }

  /** Records that an attempt under its scoped id has failed, because its entry may still be committed. */
  failedUnkeyed(scoped: Uint8Array): void {
    this.#failed.set(hex(scoped), true);
  }
}
