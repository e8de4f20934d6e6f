/**
 * Decides whether an engine of this vault has revoked a certificate that a login presents.
 *
 * The engines of the login's namespace, and of those above, are all asked. One of another namespace is asked only if it
 * holds the private key of a CA in the chain. So no tenant can refuse the logins of another, unless that trusts its CA.
 *
 * An index in memory says which mounts hold which keys. The first such login builds it. After that, the store's changes
 * mark a namespace's list of mounts or a mount's keys as stale, and the next login reads only these again. Nothing is
 * stored, so restores, transfers and the writes of other releases need no care.
 */
import {
  kindOfKey,
  namespaceOfKey,
  ownerOfKey,
  sealedRange,
  type Uuid,
} from '../../../barrier/index.ts';
import {
  type Cancellation,
  compareBytes,
  equalBytes,
  fromHex,
  hasCode,
  hex,
} from '../../../lib/index.ts';
import type { KeyRange } from '../../../store/index.ts';
import { mountsWithDeleted } from '../../mounts/mount-at.ts';
import { namespaceIds, namespacesAbove } from '../../namespaces/namespaces-within.ts';
import type { Revocations } from '../../plugin/hooks/revocations.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { waitingItems } from '../../records/deleted-item.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { type NamespaceRef, tenantOf } from '../../records/namespace-record.ts';
import { ROOT_NAMESPACE, systemKind } from '../../records/record-areas.ts';
import type { RecordCache } from '../../storage/record-cache.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import { SYSTEM_MOUNT } from '../../storage/system-record.ts';

const PAGE_IDS = 1000;

/** A mount that can revoke, with the ids of its CAs' keys. */
interface Holder {
  readonly mount: MountRef;
  readonly engine: Revocations;
  keyIds: readonly string[];
}

export class RevokedCertificates {
  readonly #storage: StorageAccess;
  readonly #records: RecordCache;
  readonly #engines = new Map<string, Revocations>();
  /** By the ids of the namespace and the mount, in hex. */
  readonly #holders = new Map<string, Map<string, Holder>>();
  readonly #byKeyId = new Map<string, Set<Holder>>();
  readonly #staleNamespaces = new Set<string>();
  readonly #staleHolders = new Set<Holder>();
  /** The mounts whose keys could not be read, because they are damaged or their HSM is away. */
  #unreadable: readonly Holder[] = [];
  #isAllStale = true;
  #isWatching = false;
  #refreshed: Promise<unknown> = Promise.resolve();

  constructor(deps: {
    readonly storage: StorageAccess;
    readonly records: RecordCache;
    readonly engines: readonly Plugin[];
  }) {
    this.#storage = deps.storage;
    this.#records = deps.records;
    for (const { type, revocations } of deps.engines)
      if (revocations !== undefined) this.#engines.set(type, revocations);
  }

  /** @param chain certificates in DER. */
  async includes(
    namespace: NamespaceRef,
    chain: readonly Uint8Array[],
    signal: Cancellation,
  ): Promise<boolean> {
    await this.#refresh();
    using storage = this.#storage.authorising().view({ tenant: tenantOf(namespace), signal });
    const near = [namespace.uuid, ...namespacesAbove(storage, namespace)];
    for (const uuid of near)
      for await (const mount of mountsWithDeleted(storage, uuid))
        if (await this.#engines.get(mount.type)?.hasRevoked({ storage, mount }, chain)) return true;
    const keyIds = [...this.#engines.values()].flatMap((engine) => engine.keyIdsOf(chain));
    const holders = new Set(keyIds.flatMap((id) => [...(this.#byKeyId.get(id) ?? [])]));
    for (const { engine, mount } of holders) {
      if (near.some((uuid) => equalBytes(uuid, mount.area(0).namespace))) continue;
      if (await engine.hasRevoked({ storage, mount }, chain)) return true;
    }
    // The keys of these are unknown, so their answer doesn't count. But one that lists the certificate fails to read that.
    for (const { engine, mount } of this.#unreadable)
      await engine.hasRevoked({ storage, mount }, chain);
    return false;
  }

  /** Resolves when the index has every change from before this call. It outlasts a cancelled login, so no work is lost. */
  #refresh(): Promise<unknown> {
    if (!this.#isWatching) this.#records.onApplied((keys, ranges) => this.#note(keys, ranges));
    this.#isWatching = true;
    const refresh = () => this.#readStale();
    this.#refreshed = this.#refreshed.then(refresh, refresh);
    return this.#refreshed;
  }

  #note(keys: readonly Uint8Array[], ranges: readonly KeyRange[]): void {
    for (const { start, end } of ranges) {
      const namespace = namespaceOfKey(start);
      if (namespace !== undefined && compareBytes(end, sealedRange(namespace).end) <= 0)
        this.#noteNamespace(hex(namespace));
      else this.#isAllStale = true;
    }
    for (const key of keys) {
      const kind = kindOfKey(key);
      const isOfMounts = kind === systemKind.mount || kind === systemKind.deletedItem;
      if (!isOfMounts && !this.#isKindOfKeys(kind)) continue;
      const { namespace, mount } = ownerOfKey(key);
      const holder = this.#holders.get(hex(namespace))?.get(hex(mount));
      if (holder !== undefined && holder.engine.kind === kind) this.#staleHolders.add(holder);
      if (isOfMounts && equalBytes(mount, SYSTEM_MOUNT)) this.#staleNamespaces.add(hex(namespace));
    }
  }

  #isKindOfKeys(kind: number | undefined): boolean {
    for (const engine of this.#engines.values()) if (engine.kind === kind) return true;
    return false;
  }

  #noteNamespace(id: string): void {
    this.#staleNamespaces.add(id);
    for (const holder of this.#holders.get(id)?.values() ?? []) this.#staleHolders.add(holder);
  }

  async #readStale(): Promise<void> {
    if (this.#isAllStale) await this.#readNamespaces();
    await refreshEach(this.#staleNamespaces, (id) =>
      this.#readMounts(fromHex(id)).catch((error: unknown) => {
        if (!hasCode(error, 'barrier.no-namespace-key')) throw error;
        this.#setHolders(id, new Map());
      }),
    );
    // Each mount is known before its keys are read, so that no later change is missed.
    this.#unreadable = await refreshEach(this.#staleHolders, async (holder) => {
      using storage = this.#storage.aside().view();
      this.#setKeyIds(holder, await holder.engine.keyIdsIn({ storage, mount: holder.mount }));
    });
  }

  async #readNamespaces(): Promise<void> {
    using storage = this.#storage.aside().view();
    this.#isAllStale = false;
    for (const id of this.#holders.keys()) this.#noteNamespace(id);
    this.#staleNamespaces.add(hex(ROOT_NAMESPACE));
    try {
      for (let after: string | undefined = ''; after !== undefined; ) {
        const ids = await namespaceIds(storage, after, PAGE_IDS);
        for (const id of ids) this.#staleNamespaces.add(id);
        after = ids.at(-1);
      }
    } catch (error) {
      this.#isAllStale = true;
      throw error;
    }
  }

  /** Deleted mounts and namespaces count while they may return. */
  async #readMounts(namespace: Uuid): Promise<void> {
    using storage = this.#storage.aside().view();
    const before = this.#holders.get(hex(namespace));
    const holders = new Map<string, Holder>();
    for await (const mount of mountsWithDeleted(storage, namespace)) {
      const engine = this.#engines.get(mount.type);
      if (engine === undefined) continue;
      holders.set(hex(mount.uuid), before?.get(hex(mount.uuid)) ?? { mount, engine, keyIds: [] });
    }
    this.#setHolders(hex(namespace), holders);
    for await (const { id } of waitingItems(storage, namespace, 'namespace'))
      await this.#readMounts(fromHex(id));
  }

  #setHolders(namespace: string, holders: Map<string, Holder>): void {
    const before = this.#holders.get(namespace);
    for (const [id, holder] of holders) if (!before?.has(id)) this.#staleHolders.add(holder);
    for (const [id, holder] of before ?? []) {
      if (holders.has(id)) continue;
      this.#staleHolders.delete(holder);
      this.#setKeyIds(holder, []);
    }
    if (holders.size > 0) this.#holders.set(namespace, holders);
    else this.#holders.delete(namespace);
  }

  #setKeyIds(holder: Holder, keyIds: readonly string[]): void {
    for (const id of holder.keyIds) {
      this.#byKeyId.get(id)?.delete(holder);
      if (this.#byKeyId.get(id)?.size === 0) this.#byKeyId.delete(id);
    }
    holder.keyIds = keyIds;
    for (const id of keyIds)
      this.#byKeyId.set(id, (this.#byKeyId.get(id) ?? new Set()).add(holder));
  }
}

/**
 * Empties a set. A tenant's damaged or unavailable data stays in it for the next login, and does not stop this one.
 * @returns those items.
 */
async function refreshEach<T>(
  stale: Set<T>,
  read: (item: T) => Promise<void>,
): Promise<readonly T[]> {
  const unreadable: T[] = [];
  for (const item of Array.from(stale)) {
    stale.delete(item);
    await read(item).catch((error: unknown) => {
      stale.add(item);
      if (!hasCode(error, 'barrier.tampered', 'seal.wrap-unavailable')) throw error;
      unreadable.push(item);
    });
  }
  return unreadable;
}
