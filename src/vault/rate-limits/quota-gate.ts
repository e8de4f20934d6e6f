import type { Cancellation, Clock, Payload } from '../../lib/index.ts';
import { addressGroup, hasCode, StrongroomError } from '../../lib/index.ts';
import type { VaultRequest } from '../contract/vault.ts';
import type { VaultBackend } from '../contract/vault-backend.ts';
import type { MountTable } from '../mounts/mount-table.ts';
import type { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import {
  defaultLeaseQuotas,
  noQuotas,
  QUOTA_PATH,
  type QuotaRecord,
  type RateQuota,
} from '../records/quota-record.ts';
import { decodeRecord, ROOT_NAMESPACE, systemKind } from '../records/record-areas.ts';
import type { RecordCache, RecordKind } from '../storage/record-cache.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import type { Authenticator } from '../tokens/authenticator.ts';
import { issuesLease, LeaseLimit, LeaseQuotas } from './lease-limit.ts';
import { QuotaTable, type Requester } from './quota-table.ts';
import { type Allowance, RateLimiter } from './rate-limiter.ts';

interface Ready {
  readonly record: QuotaRecord;
  readonly rates: QuotaTable<RateQuota>;
  readonly leases: LeaseQuotas;
  readonly isExempt: (path: string) => boolean;
}

const kind: RecordKind<Ready> = {
  prefix: 'quotas:',
  rememberAbsent: true,
  location: () => ({
    namespace: ROOT_NAMESPACE,
    mount: SYSTEM_MOUNT,
    kind: systemKind.single,
    path: QUOTA_PATH,
  }),
  decode: (bytes) => makeReady(decodeRecord<QuotaRecord>(bytes)),
};

function makeReady(record: QuotaRecord): Ready {
  const exempt = record.settings.exempt.filter((path) => !path.endsWith('*'));
  const globs = record.settings.exempt.filter((path) => path.endsWith('*'));
  return {
    record,
    rates: new QuotaTable(Object.values(record.rates)),
    leases: new LeaseQuotas(Object.values(record.leases ?? defaultLeaseQuotas)),
    isExempt: (path) =>
      exempt.includes(path) || globs.some((glob) => path.startsWith(glob.slice(0, -1))),
  };
}

/** The longest role name in a quota. */
const ROLE_MAX = 128;

/** The default quotas, which apply until someone sets one. */
const defaultQuotas = makeReady(noQuotas);

interface GateDeps {
  readonly backend: Pick<VaultBackend, 'barrier' | 'store'>;
  readonly records: RecordCache;
  readonly namespaces: NamespaceRegistry;
  readonly mounts: MountTable;
  readonly authenticator: Authenticator;
  readonly storage: StorageAccess;
  readonly clock: Clock;
}

/** Checks a request's quotas before anything is read for it. Without quotas, this costs one map lookup. */
export class QuotaGate {
  readonly #deps: GateDeps;
  readonly #limiter: RateLimiter;
  readonly #leases: LeaseLimit;
  /** The admitted requests by signal, because an HTTP request counts once, however often it calls the vault. */
  readonly #admitted = new WeakMap<Cancellation, Allowance | undefined>();

  constructor(deps: GateDeps) {
    this.#deps = deps;
    this.#limiter = new RateLimiter(deps.clock);
    this.#leases = new LeaseLimit(deps);
  }

  /** Releases a request's share of the lease quota. Call it after every request, whether admitted or not. */
  leave(request: VaultRequest): void {
    this.#leases.leave(request);
  }

  /** Checks a request against the quotas. @returns `request.rate-limited` or `cluster.too-many-leases`, if any. */
  enter(
    operation: Operation,
    request: VaultRequest,
    payload: Payload,
  ): StrongroomError | undefined {
    // A sealed node can't read the quotas, and does nothing that costs much.
    if (isClosed(this.#deps.backend, operation)) return undefined;
    const ready = this.#deps.records.read(kind, '') ?? defaultQuotas;
    const isCounted =
      !ready.rates.isEmpty && request.isCounted !== true && !this.#admitted.has(request.signal);
    const isIssuing = !ready.leases.table.isEmpty && issuesLease(operation);
    if (!isCounted && !isIssuing) return undefined;
    const requester = this.#requesterOf(operation, request, payload);
    if (requester === undefined || ready.isExempt(requester.path)) return undefined;
    const tooMany = isIssuing ? this.#leases.enter(ready.leases, requester, request) : undefined;
    if (tooMany !== undefined || !isCounted) return tooMany;
    const quota = ready.rates.find(requester);
    // Clients discover nodes without their program's knowledge, so that has an allowance of its own.
    const purpose = operation.name === 'cluster.discover' ? 'discovery ' : '';
    const allowance =
      quota === undefined
        ? undefined
        : this.#limiter.take(quota, purpose + clientGroupOf(quota, requester));
    if (allowance?.isAllowed === false) return exceeded(allowance);
    this.#admitted.set(request.signal, ready.record.settings.tellsAll ? allowance : undefined);
    return undefined;
  }

  /** Checks the lease quota of a request that turns out to issue a lease. @throws StrongroomError */
  admitLease(operation: Operation, request: VaultRequest, payload: Payload): void {
    const { leases, isExempt } = this.#deps.records.read(kind, '') ?? defaultQuotas;
    const requester = this.#requesterOf(operation, request, payload);
    if (requester === undefined || isExempt(requester.path)) return;
    const tooMany = this.#leases.enter(leases, requester, request);
    if (tooMany !== undefined) throw tooMany;
  }

  /** Returns what is left of the caller's allowance, if responses should include it. */
  allowanceOf(signal: Cancellation): Allowance | undefined {
    return this.#admitted.get(signal);
  }

  /** Whether any quota limits the rate of requests. */
  get hasRates(): boolean {
    return this.#deps.records.read(kind, '')?.rates.isEmpty === false;
  }

  /** Whether a rate quota exists, and all responses should say what is left of it. */
  get reportsAllowances(): boolean {
    return this.hasRates && this.#deps.records.read(kind, '')?.record.settings.tellsAll === true;
  }

  /** Whether refusals are audited. */
  get audits(): boolean {
    return this.#deps.records.read(kind, '')?.record.settings.audits === true;
  }

  /** The role of a login. Called only if a quota applies to a role. */
  #roleOf(operation: Operation, namespace: NamespaceRef, payload: Payload): string {
    const { mounts, storage: port } = this.#deps;
    if (operation.run.kind !== 'login' || operation.engine === undefined) return '';
    try {
      const mount = mounts.find(namespace, operation.mountPath(payload), operation.engine);
      using storage = port.view();
      return operation.roleOf(storage, mount, payload);
    } catch {
      // There is no such mount, so the request will fail for that reason.
      return '';
    }
  }

  /** The client and path of a request for the quotas, with the path normalised as the vault will do it. */
  #requesterOf(
    operation: Operation,
    request: VaultRequest,
    payload: Payload,
  ): Requester | undefined {
    const { namespaces, mounts, authenticator, clock } = this.#deps;
    let namespace: NamespaceRef;
    let path: string;
    try {
      namespace = namespaces.find(request.namespace);
      const { mount, path: below } = payload;
      const split =
        typeof mount === 'string' && typeof below === 'string'
          ? mounts.split(namespace, { mount, path: below })
          : undefined;
      path = operation.policyPath(split === undefined ? payload : { ...payload, ...split });
    } catch {
      // The request is invalid, and will fail for that reason.
      return undefined;
    }
    const address = withoutPort(request.remoteAddress);
    return {
      path: namespace.path === '' ? path : `${namespace.path}/${path}`,
      namespace: namespace.path,
      address,
      role: () => this.#roleOf(operation, namespace, payload),
      identities() {
        const caller = authenticator.find(request.token ?? '', clock.wallMs());
        if (caller === undefined) return [];
        const { entityId, accessor } = caller.record;
        return entityId === undefined ? [accessor] : [entityId, accessor];
      },
    };
  }
}

/**
 * Returns the role that a login counts for. Its token is also stored under this role, which makes it easy to count.
 * @returns undefined if no quota for leases has a role.
 */
export function countedRoleOf(records: RecordCache, roleOf: () => string): string | undefined {
  if (records.read(kind, '')?.leases.areByRole !== true) return undefined;
  const role = roleOf();
  return role === '' || role.includes('/') || role.length > ROLE_MAX ? undefined : role;
}

/** Returns the group of clients that share an allowance. */
function clientGroupOf({ groupBy, identity }: RateQuota, requester: Requester): string {
  if (identity !== '') return '';
  switch (groupBy) {
    case 'none':
      return '';
    case 'ip':
      return addressGroup(requester.address);
    case 'entity_then_ip':
      return requester.identities()[0] ?? addressGroup(requester.address);
    case 'entity_then_none':
      return requester.identities()[0] ?? '';
  }
}

function withoutPort(peer: string): string {
  const colon = peer.lastIndexOf(':');
  // In tests of the vault alone, the address has no port.
  return colon < 0 ? peer : peer.slice(0, colon);
}

function exceeded({ quota, limit, resetMs }: Allowance): StrongroomError {
  const retryAfterMs = Math.max(1, Math.ceil(resetMs));
  return new StrongroomError(
    'request.rate-limited',
    `Rate limit quota "${quota}" exceeded; retry after ${retryAfterMs} ms`,
    { details: { quota, limit, remaining: 0, retryAfterMs } },
  );
}

/** Whether the quotas can't be read. @throws StrongroomError `cluster.restoring` for operations that wait for a restore */
function isClosed(backend: { barrier(): unknown }, { access, run }: Operation): boolean {
  try {
    return backend.barrier() === undefined;
  } catch (error) {
    if (hasCode(error, 'seal.sealed')) return true;
    // An interrupted restore can be repeated only with a leader, so the recovery of a lost majority must not wait for it.
    // Neither must the status, which reports it.
    const isForOutage =
      access === 'anonymous' && run.kind === 'node' && run.answersWhenCutOff === true;
    if (isForOutage && hasCode(error, 'cluster.restoring')) return true;
    throw error;
  }
}
