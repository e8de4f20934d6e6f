/**
 * Holds tenants to the limits on what they store. It measures each transaction before it is proposed, whichever
 * operation has built it, so no feature has to know about profiles.
 *
 * The sizes come from the applied state, and transactions that are still in the log are added to them. They decide only
 * whether a request is refused, and never how an entry is applied.
 */
import type { Store, Transaction, View, Write } from '../../store/index.ts';
import type { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { MountRecord } from '../records/mount-record.ts';
import { type NamespaceRef, tenantOf } from '../records/namespace-record.ts';
import { decodeRecord } from '../records/record-areas.ts';
import { isOfTenant, sizeClass, storedFolders } from '../records/stored-folders.ts';
import { isListed, overLimit, type TenantProfile } from '../records/tenant-profile.ts';
import type { RecordCache } from '../storage/record-cache.ts';
import { isRemoval } from './is-removal.ts';
import type { LimitEvents } from './limit-events.ts';
import type { Amounts, TenantGroups, TenantSizes } from './tenant-sizes.ts';

/** Logins, renewals and changes of policies may exceed `max_bytes` by this much, so that a full tenant can still read. */
const RESERVE = { share: 0.1, bytesMin: 1024 * 1024 } as const;
/** A record may always grow by this much, which is enough for a counter, a time or a mark. */
const MARK_BYTES_MAX = 256;
const FREE_SPACE = 'Delete and purge something, or ask the operator to change the profile';

const COUNTS = [
  { amount: 'mounts', limit: 'maxMounts', what: 'add a mount' },
  { amount: 'tokens', limit: 'maxTokens', what: 'create a token' },
  { amount: 'leases', limit: 'maxLeases', what: 'create a lease' },
] as const;

/** Checks a transaction, and counts it until its result is called. @throws StrongroomError `namespace.over-limit` */
export type Reserve = (transaction: Transaction) => () => void;

interface LimitDeps {
  readonly backend: { readonly store: Store };
  readonly records: Pick<RecordCache, 'barrier'>;
  readonly namespaces: NamespaceRegistry;
  readonly engines: readonly Plugin[];
  readonly sizes: TenantSizes;
  readonly events: LimitEvents;
}

interface Budget {
  readonly tenant: string;
  readonly profile: TenantProfile;
  readonly groups: TenantGroups;
  readonly bytesMax: number;
}

export class WriteLimits {
  readonly #deps: LimitDeps;
  /** What the proposed transactions of each tenant add, while it has any. */
  readonly #proposed = new Map<string, Set<Amounts>>();

  constructor(deps: LimitDeps) {
    this.#deps = deps;
  }

  /**
   * Returns the check for the transactions of a request; undefined if no profile limits it.
   * @throws StrongroomError `namespace.over-limit` for a procedure that must not start.
   */
  of(operation: Operation, namespace: NamespaceRef): Reserve | Promise<Reserve> | undefined {
    const { profile } = namespace;
    if (profile === undefined || isRemoval(operation)) return undefined;
    const tenant = tenantOf(namespace);
    const groups = this.#deps.sizes.groupsOf(this.#deps.namespaces.resolve(tenant));
    const reserveIn = (found: TenantGroups) =>
      this.#reserveFor(operation, {
        tenant,
        profile,
        groups: found,
        bytesMax: bytesMaxOf(operation, profile),
      });
    return groups instanceof Promise ? groups.then(reserveIn) : reserveIn(groups);
  }

  #reserveFor(operation: Operation, budget: Budget): Reserve {
    if (operation.run.kind !== 'procedure' || operation.limitsGrowth)
      return (transaction) => this.#reserve(transaction, budget);
    // A procedure may change another server before it stores the result, so its bytes are checked only before it starts.
    // Its lease and its mount are stored before anything happens elsewhere.
    if (this.#usedBy(budget).bytes >= budget.bytesMax) throw this.#full(budget.profile);
    const started = { ...budget, bytesMax: Number.POSITIVE_INFINITY };
    return (transaction) => this.#reserve(transaction, started);
  }

  #reserve({ writes }: Transaction, budget: Budget): () => void {
    const used = this.#usedBy(budget);
    // Most transactions fit even if all their records are new, so the records that they replace need not be read.
    let added = growthOf(writes);
    this.#noteUse(budget, used, added);
    if (added.mounts > 0 || this.#refusal(budget, used, added) !== undefined) {
      using view = this.#deps.backend.store.view();
      added = growthOf(writes, view);
      if (added.mounts > 0) this.#requireTypes(writes, view, budget.profile);
      const refusal = this.#refusal(budget, used, added);
      if (refusal !== undefined) throw refusal();
    }
    const proposed = this.#proposed.get(budget.tenant) ?? new Set();
    this.#proposed.set(budget.tenant, proposed.add(added));
    return () => {
      proposed.delete(added);
      if (proposed.size === 0) this.#proposed.delete(budget.tenant);
    };
  }

  #noteUse({ tenant, profile }: Budget, used: Amounts, added: Amounts): void {
    const { events } = this.#deps;
    events.used(tenant, used.bytes + added.bytes, profile.maxBytes);
    for (const { amount, limit } of COUNTS)
      events.used(tenant, used[amount] + added[amount], profile[limit]);
  }

  #usedBy({ tenant, groups }: Budget): Amounts {
    const used = this.#deps.sizes.amountsOf(groups);
    for (const added of this.#proposed.get(tenant) ?? []) {
      used.bytes += Math.max(0, added.bytes);
      for (const { amount } of COUNTS) used[amount] += Math.max(0, added[amount]);
    }
    return used;
  }

  #refusal({ profile, bytesMax }: Budget, used: Amounts, added: Growth): (() => Error) | undefined {
    for (const { amount, limit, what } of COUNTS) {
      const max = profile[limit];
      if (max > 0 && added[amount] > 0 && used[amount] + added[amount] > max)
        return () => this.#deps.events.refused(overLimit(profile, limit, what));
    }
    const isMark = added.records <= 0 && added.bytes <= MARK_BYTES_MAX;
    const fits = added.bytes <= 0 || isMark || used.bytes + added.bytes <= bytesMax;
    return fits ? undefined : () => this.#full(profile);
  }

  #full(profile: TenantProfile): Error {
    return this.#deps.events.refused(overLimit(profile, 'maxBytes', 'store more', FREE_SPACE));
  }

  /** Covers every way in which a mount appears: enabling, undeleting, restoring and importing. */
  #requireTypes(writes: readonly Write[], view: View, profile: TenantProfile): void {
    const barrier = this.#deps.records.barrier();
    for (const write of writes) {
      if (write.kind !== 'put' || storedFolders.sizeClassOf(write.key) !== sizeClass.mounts)
        continue;
      if (view.get(write.key) !== undefined) continue;
      const location = barrier.openLocation(write.key);
      const type = this.#typeOf(
        decodeRecord<MountRecord>(barrier.openValue(location, write.value)),
      );
      const limit = location.path[0] === 'auth' ? 'authTypes' : 'engineTypes';
      if (!isListed(profile[limit], type))
        throw this.#deps.events.refused(
          overLimit(profile, limit, `add a mount of the type "${type}"`),
        );
    }
  }

  /** The type as people name it when they enable it. */
  #typeOf({ type, plugin }: MountRecord): string {
    if (type === 'kv1') return 'kv';
    return plugin?.name ?? this.#deps.engines.find((one) => one.type === type)?.mountedAs ?? type;
  }
}

function bytesMaxOf({ addsData, capability }: Operation, { maxBytes }: TenantProfile): number {
  if (maxBytes === 0) return Number.POSITIVE_INFINITY;
  if (addsData) return maxBytes;
  if (capability === 'read' || capability === 'list') return Number.POSITIVE_INFINITY;
  return maxBytes + Math.max(RESERVE.bytesMin, maxBytes * RESERVE.share);
}

type Growth = Amounts & { records: number };

/** What writes add to tenants' namespaces. @param view has the records that they replace; without it, none do. */
function growthOf(writes: readonly Write[], view?: View): Growth {
  const added = { bytes: 0, mounts: 0, tokens: 0, leases: 0, records: 0 };
  for (const write of writes) {
    if ((write.kind !== 'put' && write.kind !== 'delete') || !isOfTenant(write.key)) continue;
    const stored = view?.get(write.key)?.value;
    const value = write.kind === 'put' ? write.value : undefined;
    const records = Number(value !== undefined) - Number(stored !== undefined);
    added.records += records;
    added.bytes += records * write.key.length + (value?.length ?? 0) - (stored?.length ?? 0);
    const kind = storedFolders.sizeClassOf(write.key);
    for (const { amount } of COUNTS) if (kind === sizeClass[amount]) added[amount] += records;
  }
  return added;
}
