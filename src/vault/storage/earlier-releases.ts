/**
 * What a cluster's own records say about the releases that it ran before.
 *
 * 0.2.1 changed the meaning of some policies and roles, but marked neither them nor its own version. Its only trace is
 * data format 5, which it stores when it initialises a cluster or finishes an upgrade. So data without that format
 * counts as that of 0.2.0. Later releases mark what they write.
 *
 * Whatever gives such data a newer format also writes {@link FROM_020_RECORD} in the same transaction: the end of an upgrade,
 * or of a restore. So all nodes agree at each revision, whichever disk or leader is lost, and no clock is involved. The
 * result changes only with a restore, which clears all caches.
 */
import { utf8Text } from '../../lib/index.ts';
import type { Store } from '../../store/index.ts';
import { AUTOMATIC_FORMAT_MAX, allows, DATA_FORMAT } from './data-formats.ts';
import { KEYRING_RECORD, systemKey } from './system-record.ts';

/** The newest data format that the cluster may store. Absent: format 4. */
export const ALLOWED_FORMAT_RECORD = 'format/allowed';
/** Exists if the data comes from 0.2.0. It describes the content, so a restore takes it from the snapshot. */
export const FROM_020_RECORD = 'content/from-0.2.0';

/** Reads the {@link ALLOWED_FORMAT_RECORD}. */
export function formatIn(allowed: { readonly value: Uint8Array } | undefined): number {
  return allowed === undefined ? AUTOMATIC_FORMAT_MAX : Number(utf8Text(allowed.value));
}

export class EarlierReleases {
  readonly #store: Pick<Store, 'view'>;

  constructor(store: Pick<Store, 'view'>) {
    this.#store = store;
  }

  /** The release whose meaning a policy or role without a mark has. */
  get ofUnmarked(): '0.2.0' | '0.2.1' {
    return this.#has(FROM_020_RECORD) || !allows(this.allowedFormat, '0.2.1') ? '0.2.0' : '0.2.1';
  }

  /** The newest format that may be stored. A vault without a cluster has no stored keyring, and no release to go back to. */
  get allowedFormat(): number {
    using view = this.#store.view();
    const allowed = view.get(systemKey(ALLOWED_FORMAT_RECORD));
    return allowed !== undefined || this.#has(KEYRING_RECORD) ? formatIn(allowed) : DATA_FORMAT;
  }

  #has(record: string): boolean {
    using view = this.#store.view();
    return view.get(systemKey(record)) !== undefined;
  }
}
