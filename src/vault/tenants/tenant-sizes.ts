import { firstFolderOf, isInMount, kindOfKey, type Uuid } from '../../barrier/index.ts';
import { fromHex, latin1Text, oldestKeys } from '../../lib/index.ts';
import type { AppliedListener, Store } from '../../store/index.ts';
import { records } from '../namespaces/stored-namespaces.ts';
import { deletedIds } from '../records/deleted-item.ts';
import type { NamespaceRecord, NamespaceRef } from '../records/namespace-record.ts';
import { decodeRecord, systemKind } from '../records/record-areas.ts';
import { isOfTenant, sizeClass } from '../records/stored-folders.ts';
import type { RecordCache } from '../storage/record-cache.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';

const CACHED_TENANTS_MAX = 10_000;

/** What a tenant stores, or what a transaction adds to that. */
export interface Amounts {
  bytes: number;
  mounts: number;
  tokens: number;
  leases: number;
}

export interface TenantGroups {
  /** The store's size groups: one for each namespace, including the deleted ones that wait. */
  readonly groups: readonly string[];
  /** The size of the records that describe the namespaces below the tenant. They are in no group. */
  readonly recordBytes: number;
}

interface SizeDeps {
  readonly backend: { readonly store: Store };
  readonly records: Pick<RecordCache, 'barrier'>;
  readonly storage: StorageAccess;
}

/** Adds up what the store has counted for the namespaces of a tenant. It reads only the list of those namespaces. */
export class TenantSizes implements Disposable {
  readonly #deps: SizeDeps;
  /** By the store key of the tenant's own record, below which the records of its namespaces are. */
  readonly #groups = new Map<string, TenantGroups | Promise<TenantGroups>>();
  #unsubscribe: (() => void) | undefined;

  constructor(deps: SizeDeps) {
    this.#deps = deps;
  }

  /** False in the first minutes after a large node has started. Until then, amounts may be too low. */
  get isComplete(): boolean {
    return this.#deps.backend.store.sizes.isComplete;
  }

  /** @param tenant a top-level namespace. */
  groupsOf(tenant: NamespaceRef): TenantGroups | Promise<TenantGroups> {
    const location = { ...records, path: [tenant.path] };
    const key = latin1Text(this.#deps.records.barrier().sealLocation(location));
    const known = this.#groups.get(key);
    if (known !== undefined) return known;
    this.#unsubscribe ??= this.#deps.backend.store.onApplied(this.#onApplied);
    if (this.#groups.size >= CACHED_TENANTS_MAX)
      for (const oldest of oldestKeys(this.#groups)) this.#groups.delete(oldest);
    const finding = this.#find(tenant);
    this.#groups.set(key, finding);
    const isCurrent = () => this.#groups.get(key) === finding;
    finding.then(
      (groups) => isCurrent() && this.#groups.set(key, groups),
      () => isCurrent() && this.#groups.delete(key),
    );
    return finding;
  }

  amountsOf({ groups, recordBytes }: TenantGroups): Amounts {
    const { sizes } = this.#deps.backend.store;
    const sum = noAmounts();
    sum.bytes = recordBytes;
    for (const group of groups) {
      const size = sizes.of(group);
      if (size === undefined) continue;
      sum.bytes += size.bytes;
      sum.mounts += size.records[sizeClass.mounts] ?? 0;
      sum.tokens += size.records[sizeClass.tokens] ?? 0;
      sum.leases += size.records[sizeClass.leases] ?? 0;
    }
    return sum;
  }

  [Symbol.dispose](): void {
    this.#unsubscribe?.();
  }

  async #find(tenant: NamespaceRef): Promise<TenantGroups> {
    using view = this.#deps.storage.view();
    const found: Uuid[] = [tenant.uuid];
    let recordBytes = 0;
    for await (const { value } of view.walkPast(records, [tenant.path])) {
      if (value === undefined) continue;
      found.push(fromHex(decodeRecord<NamespaceRecord>(value).uuid));
      recordBytes += value.length;
    }
    // The loop also visits what it appends, because a deleted namespace can contain earlier deletions.
    for (const uuid of found) {
      if (!this.#deps.records.barrier().hasNamespace(uuid)) continue;
      for await (const id of deletedIds(view, uuid, 'namespace')) found.push(fromHex(id));
    }
    return { groups: [...new Set(found.map(latin1Text))], recordBytes };
  }

  /** A namespace that is purged needs no update, because its size becomes zero. */
  readonly #onApplied: AppliedListener = (keys, _revision, ranges) => {
    if (ranges.some(({ start }) => !isOfTenant(start))) this.#groups.clear();
    for (const key of keys)
      if (isNamespaceRecord(key)) this.#groups.delete(latin1Text(firstFolderOf(key) ?? key));
  };
}

/** Whether a store key is that of a namespace's own record, with its metadata. The root namespace has all of these. */
export function isNamespaceRecord(key: Uint8Array): boolean {
  return kindOfKey(key) === systemKind.namespace && isInMount(key, SYSTEM_MOUNT);
}

export function noAmounts(): Amounts {
  return { bytes: 0, mounts: 0, tokens: 0, leases: 0 };
}
