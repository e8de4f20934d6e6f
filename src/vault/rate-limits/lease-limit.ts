import { equalBytes, hasCode, hex, type StrongroomError } from '../../lib/index.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import type { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import { pluginError } from '../plugin/plugin-errors.ts';
import type { LeaseQuota } from '../records/quota-record.ts';
import { systemKind } from '../records/record-areas.ts';
import { countedIn, isOverdueKind } from '../records/stored-folders.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { QuotaTable, type Requester } from './quota-table.ts';

interface LimitDeps {
  readonly backend: Pick<VaultBackend, 'barrier' | 'store'>;
  readonly namespaces: NamespaceRegistry;
}

/** The quota that the contents of a folder count for, and the quota that has counted them already. */
interface CountedQuotas {
  readonly quota?: string | undefined;
  readonly instead?: string | undefined;
}

/** Quotas for leases, indexed for lookups. */
export class LeaseQuotas {
  readonly table: QuotaTable<LeaseQuota>;
  /** Paths of the mounts in these quotas, by id. */
  readonly mounts: ReadonlyMap<string, string>;
  /** Whether a quota applies to a role. */
  readonly areByRole: boolean;

  constructor(quotas: readonly LeaseQuota[]) {
    this.areByRole = quotas.some(({ role }) => role !== '');
    this.table = new QuotaTable(quotas);
    this.mounts = new Map(quotas.flatMap(({ mount }) => (mount ? [[mount.uuid, mount.path]] : [])));
  }
}

/** Whether an operation creates a lease or a token. */
export function issuesLease({ name, run, response, admitsLease }: Operation): boolean {
  if (run.kind === 'login' || name === 'token.create') return true;
  return 'leaseId' in response && !admitsLease && !name.startsWith('lease.');
}

/**
 * Limits the number of leases and tokens. The store counts them by folder, so that no request has to read leases. Each
 * folder counts for the one quota that would limit its next lease.
 */
export class LeaseLimit {
  readonly #deps: LimitDeps;
  #quotas: LeaseQuotas | undefined;
  /** The quotas that each folder counts for, by the folder's key. */
  readonly #countsFor = new Map<string, CountedQuotas>();
  /** The quotas of requests in progress, whose leases aren't stored yet. */
  readonly #admitted = new Map<object, string>();
  /** Number of these requests by quota. */
  readonly #underWay = new Map<string, number>();

  constructor(deps: LimitDeps) {
    this.#deps = deps;
  }

  /** Admits a request that creates a lease or token, until `leave`. @returns the error if it is over quota. */
  enter(quotas: LeaseQuotas, requester: Requester, request: object): StrongroomError | undefined {
    const quota = quotas.table.find(requester);
    // If this node has just become the leader, a request that it wanted to forward comes here again.
    if (quota === undefined || this.#admitted.has(request)) return undefined;
    const underWay = this.#underWay.get(quota.name) ?? 0;
    if (this.#count(quotas, quota, underWay) >= quota.max) return tooMany(quota);
    this.#admitted.set(request, quota.name);
    this.#underWay.set(quota.name, underWay + 1);
    return undefined;
  }

  leave(request: object): void {
    const name = this.#admitted.get(request);
    if (name === undefined) return;
    this.#admitted.delete(request);
    const left = (this.#underWay.get(name) ?? 0) - 1;
    if (left > 0) this.#underWay.set(name, left);
    else this.#underWay.delete(name);
  }

  /** Counts the leases of a quota. Returns 0 if even the total is below the limit. */
  #count(quotas: LeaseQuotas, quota: LeaseQuota, underWay: number): number {
    const { name, max } = quota;
    const counted = this.#deps.backend.store.countedFolders();
    // Nobody is refused in the first minutes of a node, while the numbers aren't known yet.
    if (counted === undefined || counted.total + underWay < max) return 0;
    if (quotas !== this.#quotas || this.#countsFor.size > 2 * counted.folders + 100) {
      this.#quotas = quotas;
      this.#countsFor.clear();
    }
    // Only a quota that is inherited can count the leases of other namespaces.
    const groups = quota.inheritable
      ? counted.byGroup.values()
      : [countedIn(counted, this.#deps.namespaces.find(quota.namespace).uuid)];
    let count = underWay;
    for (const group of groups)
      for (const [folder, leases] of group) {
        let countsFor = this.#countsFor.get(folder);
        if (countsFor === undefined) {
          countsFor = this.#find(quotas, folder);
          this.#countsFor.set(folder, countsFor);
        }
        if (countsFor.quota === name) count += leases;
        if (countsFor.instead === name) count -= leases;
      }
    return count;
  }

  #find({ table, mounts }: LeaseQuotas, folder: string): CountedQuotas {
    const location = this.#open(folder);
    const namespace = location && this.#deps.namespaces.byUuid(location.namespace)?.path;
    if (location === undefined || namespace === undefined) return {};
    // Overdue leases are counted as leases already.
    if (isOverdueKind(location.kind)) return {};
    // A mount without a quota may have any path. Tokens are stored below the path that issued them.
    const uuid = hex(location.mount);
    const within = namespace === '' ? '' : `${namespace}/`;
    const mount = equalBytes(location.mount, SYSTEM_MOUNT) ? within : mounts.get(uuid);
    const isOfRole = location.kind === systemKind.tokenOfRole && mount === within;
    const path = isOfRole ? location.path.slice(0, -1) : location.path;
    const quotaFor = (role: string) =>
      table.find({
        path: `${mount ?? `${within}${uuid}/`}${path.join('/')}`,
        namespace,
        address: '',
        identities: () => [],
        role: () => role,
      })?.name;
    const quota = quotaFor('');
    if (!isOfRole) return { quota };
    // These tokens are also stored under their path without the role, and must count only once.
    const ofRole = quotaFor(location.path.at(-1) ?? '');
    return ofRole === quota ? {} : { quota: ofRole, instead: quota };
  }

  #open(folder: string) {
    try {
      return this.#deps.backend.barrier()?.openLocation(Buffer.from(folder, 'latin1'));
    } catch (error) {
      // The namespace was just deleted.
      if (hasCode(error, 'barrier.tampered', 'barrier.no-namespace-key')) return undefined;
      throw error;
    }
  }
}

function tooMany({ name, max }: LeaseQuota): StrongroomError {
  return pluginError(
    'cluster.too-many-leases',
    `lease count quota exceeded: "${name}" allows ${max} leases and tokens at once; revoke some, or wait until they expire`,
    { details: { quota: name, limit: max } },
  );
}
