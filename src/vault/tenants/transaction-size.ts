import type { Store, Transaction, View, Write } from '../../store/index.ts';
import { isOfTenant, sizeClass, storedFolders } from '../records/stored-folders.ts';
import { type Amounts, isNamespaceRecord } from './tenant-sizes.ts';

/** A mark makes existing records grow by at most this much, which is enough for a counter, or to disable something. */
const MARK_BYTES_MAX = 256;

/** What a transaction adds to the state. The numbers are negative if it removes more than it adds. */
export interface Added {
  bytes: number;
  records: number;
}

export interface Growth {
  /** The size of the records that are written, which the Raft log has to hold even if they replace others. */
  writtenBytes: number;
  readonly state: Added;
  /** The part that counts for a tenant's profile. */
  readonly tenant: Added & Amounts;
  readonly newMounts: Extract<Write, { readonly kind: 'put' }>[];
}

/** The size of one transaction, for the tenant's limits and the disk guard. The store is read at most once for both. */
export class TransactionSize {
  readonly #store: Store;
  readonly #writes: readonly Write[];
  #exact: Growth | undefined;

  constructor(store: Store, { writes }: Transaction) {
    this.#store = store;
    this.#writes = writes;
  }

  /** An upper bound that needs no reads, because it takes every written record for a new one. */
  atMost(): Growth {
    return growthOf(this.#writes, undefined);
  }

  /** Subtracts the records that are replaced or deleted, except those of deleted ranges. */
  exact(): Growth {
    if (this.#exact !== undefined) return this.#exact;
    using view = this.#store.view();
    this.#exact = growthOf(this.#writes, view);
    return this.#exact;
  }
}

/** Whether a transaction only marks existing records, which must stay possible beyond a limit. */
export function isMark({ records, bytes }: Added): boolean {
  return records <= 0 && bytes <= MARK_BYTES_MAX;
}

function growthOf(writes: readonly Write[], view: View | undefined): Growth {
  const state = { bytes: 0, records: 0 };
  const tenant = { bytes: 0, records: 0, mounts: 0, tokens: 0, leases: 0 };
  const growth: Growth = { writtenBytes: 0, state, tenant, newMounts: [] };
  for (const write of writes) {
    if (write.kind !== 'put' && write.kind !== 'delete') continue;
    const { key } = write;
    const stored = view?.get(key)?.value;
    const writtenBytes = write.kind === 'put' ? key.length + write.value.length : 0;
    const bytes = writtenBytes - (stored === undefined ? 0 : key.length + stored.length);
    const records = Number(write.kind === 'put') - Number(stored !== undefined);
    growth.writtenBytes += writtenBytes;
    state.bytes += bytes;
    state.records += records;
    if (!isOfTenant(key) && !isNamespaceRecord(key)) continue;
    tenant.bytes += bytes;
    tenant.records += records;
    const kind = storedFolders.sizeClassOf(key);
    if (kind === sizeClass.tokens) tenant.tokens += records;
    if (kind === sizeClass.leases) tenant.leases += records;
    if (kind !== sizeClass.mounts) continue;
    tenant.mounts += records;
    if (write.kind === 'put' && stored === undefined) growth.newMounts.push(write);
  }
  return growth;
}
