/**
 * Holds tenants to the limits on what they store. It judges the size of each transaction before it is proposed, whichever
 * operation has built it, so no feature has to know about profiles.
 *
 * The sizes come from the applied state, and transactions that are still in the log are added to them. They decide only
 * whether a request is refused, and never how an entry is applied.
 */
import type { Store } from '../../store/index.ts';
import type { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { MountRecord } from '../records/mount-record.ts';
import { type NamespaceRef, tenantOf } from '../records/namespace-record.ts';
import { decodeRecord } from '../records/record-areas.ts';
import { isListed, overLimit, type TenantProfile } from '../records/tenant-profile.ts';
import type { RecordCache } from '../storage/record-cache.ts';
import type { TransactionChecks } from '../storage/transaction-runner.ts';
import { type ByteRule, byteRuleOf, reserveBytes } from './byte-rule.ts';
import type { LimitEvents } from './limit-events.ts';
import type { Amounts, TenantGroups, TenantSizes } from './tenant-sizes.ts';
import { type Growth, isMark, TransactionSize } from './transaction-size.ts';

/** Above this share of a limit, transactions are measured exactly. */
const EXACT_SHARE = 0.9;
const FREE_SPACE =
  'Revoke or delete something and purge deleted items, or ask the operator to change the profile';

const COUNTS = [
  { amount: 'mounts', limit: 'maxMounts' },
  { amount: 'tokens', limit: 'maxTokens' },
  { amount: 'leases', limit: 'maxLeases' },
] as const;
const REFUSED = {
  maxBytes: 'store more',
  maxMounts: 'add a mount',
  maxTokens: 'create a token',
  maxLeases: 'create a lease',
} as const;

/** Checks a transaction, and counts it until its result is called. @throws StrongroomError `namespace.over-limit` */
export type Reserve = (size: TransactionSize) => () => void;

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
  readonly reserves: number;
}

export class WriteLimits {
  readonly #deps: LimitDeps;
  /** The growth of each proposed transaction that has no outcome yet, by tenant. */
  readonly #proposed = new Map<string, Set<Amounts>>();

  /** For each tenant over `max_bytes`: the least that it has used since. Its reserve begins there, however low the limit is. */
  readonly #excess = new Map<string, number>();

  constructor(deps: LimitDeps) {
    this.#deps = deps;
  }

  /**
   * Returns the check for the transactions of a request; undefined if no profile limits it.
   * @throws StrongroomError `namespace.over-limit` for a procedure that must not start.
   */
  of(operation: Operation, namespace: NamespaceRef): Reserve | Promise<Reserve> | undefined {
    return this.#limit(namespace, operation);
  }

  /** The same for a transaction that is not run by a request's handler, such as the write of an external plug-in. */
  async checksOf(namespace: NamespaceRef, rule: ByteRule): Promise<TransactionChecks | undefined> {
    const limit = await this.#limit(namespace, rule);
    if (limit === undefined) return undefined;
    const { store } = this.#deps.backend;
    return {
      beforeWork: () => {},
      afterWork: () => undefined,
      reserve: (transaction) => ({ release: limit(new TransactionSize(store, transaction)) }),
    };
  }

  #limit(
    namespace: NamespaceRef,
    by: Operation | ByteRule,
  ): Reserve | Promise<Reserve> | undefined {
    const { profile } = namespace;
    if (profile === undefined) {
      // Without a profile, a tenant can grow past the reserve that it had.
      if (this.#excess.size > 0) this.#excess.delete(tenantOf(namespace));
      return undefined;
    }
    const rule = 'reserves' in by ? by : byteRuleOf(by);
    if (rule === undefined) return undefined;
    const { reserves, isCheckedFirst, isCheckedAgain } = rule;
    const tenant = tenantOf(namespace);
    const reserveIn = (groups: TenantGroups): Reserve => {
      const budget = { tenant, profile, groups, reserves };
      if (!isCheckedFirst) return (size) => this.#reserve(size, budget);
      const { bytes } = this.#usedBy(budget);
      if (bytes >= this.#bytesMax(budget, reserves, bytes))
        throw this.#refused(profile, 'maxBytes');
      if (isCheckedAgain) return (size) => this.#reserve(size, budget);
      // Its lease is stored before anything happens elsewhere, so counts are still checked.
      return (size) => this.#reserve(size, { ...budget, reserves: Infinity });
    };
    const groups = this.#deps.sizes.groupsOf(this.#deps.namespaces.resolve(tenant));
    return groups instanceof Promise ? groups.then(reserveIn) : reserveIn(groups);
  }

  #reserve(size: TransactionSize, budget: Budget): () => void {
    const { profile } = budget;
    const used = this.#usedBy(budget);
    // Far from a limit, every record is taken for a new one, so the records that are replaced need not be read.
    let added = size.atMost().tenant;
    const share = fullestShare(profile, used, added);
    this.#deps.events.used(budget.tenant, share);
    if (share > EXACT_SHARE || added.mounts > 0) {
      const exact = size.exact();
      added = exact.tenant;
      if (added.mounts > 0) this.#requireTypes(exact, profile);
      this.#requireFit(budget, used, added);
    } else this.#excess.delete(budget.tenant);
    const proposed = this.#proposed.get(budget.tenant) ?? new Set();
    this.#proposed.set(budget.tenant, proposed.add(added));
    return () => {
      proposed.delete(added);
      if (proposed.size === 0) this.#proposed.delete(budget.tenant);
    };
  }

  #usedBy({ tenant, groups }: Budget): Amounts {
    const used = this.#deps.sizes.amountsOf(groups);
    for (const added of this.#proposed.get(tenant) ?? []) {
      used.bytes += Math.max(0, added.bytes);
      for (const { amount } of COUNTS) used[amount] += Math.max(0, added[amount]);
    }
    return used;
  }

  #requireFit(budget: Budget, used: Amounts, added: Growth['tenant']): void {
    const { profile } = budget;
    for (const { amount, limit } of COUNTS) {
      const max = profile[limit];
      if (max > 0 && added[amount] > 0 && used[amount] + added[amount] > max)
        throw this.#refused(profile, limit);
    }
    // Marks have a reserve of their own, so that they still fit when logins have used up the first.
    const bytesMax = this.#bytesMax(
      budget,
      Math.max(budget.reserves, isMark(added) ? 2 : 0),
      used.bytes,
    );
    if (added.bytes > 0 && used.bytes + added.bytes > bytesMax)
      throw this.#refused(profile, 'maxBytes');
  }

  #bytesMax(
    { tenant, profile: { maxBytes } }: Budget,
    reserves: number,
    usedBytes: number,
  ): number {
    if (maxBytes === 0) return Infinity;
    const least = Math.min(usedBytes, this.#excess.get(tenant) ?? Infinity);
    const start = least > maxBytes ? least : Math.max(usedBytes, maxBytes);
    // An incomplete count is too low, so a reserve that began there would be used up by the rest of the count.
    if (start > maxBytes && this.#deps.sizes.isComplete) this.#excess.set(tenant, start);
    else this.#excess.delete(tenant);
    return reserves === 0 ? maxBytes : start + reserves * reserveBytes(maxBytes);
  }

  #refused(profile: TenantProfile, limit: keyof typeof REFUSED): Error {
    return this.#deps.events.refused(overLimit(profile, limit, REFUSED[limit], FREE_SPACE));
  }

  /** Covers every way in which a tenant gets a mount: enabling, undeleting and importing. */
  #requireTypes({ newMounts }: Growth, profile: TenantProfile): void {
    const barrier = this.#deps.records.barrier();
    for (const write of newMounts) {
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

/** How much of its fullest limit a tenant would use. */
function fullestShare(profile: TenantProfile, used: Amounts, added: Amounts): number {
  let share = profile.maxBytes && (used.bytes + added.bytes) / profile.maxBytes;
  for (const { amount, limit } of COUNTS)
    if (profile[limit] > 0)
      share = Math.max(share, (used[amount] + added[amount]) / profile[limit]);
  return share;
}
