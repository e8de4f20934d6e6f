import {
  addressGroupOfPeer,
  burstDelayOf,
  type Cancellation,
  type Clock,
  noteRequestOf,
  StrongroomError,
} from '../../lib/index.ts';
import type { VaultRequest } from '../contract/vault.ts';
import type { NamespaceRegistry } from '../namespaces/namespace-registry.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import { RateLimiter } from '../rate-limits/rate-limiter.ts';
import { type NamespaceRef, tenantOf } from '../records/namespace-record.ts';
import { overLimit, type TenantProfiles, tenantProfilesKind } from '../records/tenant-profile.ts';
import type { RecordCache } from '../storage/record-cache.ts';
import { unlessUnreadable } from '../storage/unreadable.ts';
import type { Authenticator } from '../tokens/authenticator.ts';
import type { LimitEvents } from './limit-events.ts';

const SECOND_MS = 1_000;

interface LimitDeps {
  readonly records: RecordCache;
  readonly namespaces: NamespaceRegistry;
  readonly authenticator: Pick<Authenticator, 'namespaceOf'>;
  readonly clock: Clock;
  readonly events: LimitEvents;
}

/**
 * Limits the requests and watches of each tenant on this node. They count for the tenant whose token they have, so
 * neither the operator nor another tenant is limited by a profile, or can use it up.
 */
export class RequestLimits {
  readonly #deps: LimitDeps;
  readonly #limiter: RateLimiter;
  readonly #watches = new Map<string, number>();
  /** An HTTP request counts once, however often it calls the vault. */
  readonly #counted = new WeakSet<Cancellation>();
  readonly #paced = new WeakSet<Cancellation>();
  #latest: { readonly of: TenantProfiles; rates: boolean; watches: boolean } | undefined;

  constructor(deps: LimitDeps) {
    this.#deps = deps;
    this.#limiter = new RateLimiter(deps.clock);
  }

  /** Which limits any profile has. One process of the node must then count for all. */
  get inUse(): { readonly rates: boolean; readonly watches: boolean } | undefined {
    const of = unlessUnreadable(() => this.#deps.records.read(tenantProfilesKind, ''));
    if (of === undefined) return undefined;
    if (this.#latest?.of !== of) {
      const all = Object.values(of.profiles);
      const rates = all.some((one) => one.maxRequestsPerSecond > 0);
      this.#latest = { of, rates, watches: all.some((one) => one.maxWatches > 0) };
    }
    return this.#latest;
  }

  /**
   * Counts a request, once. @returns `request.rate-limited` if it is one too many.
   * @param guestIn the request's namespace, if its groups have let in a person of a namespace above.
   */
  enter(
    operation: Operation,
    request: VaultRequest,
    guestIn?: NamespaceRef,
  ): StrongroomError | undefined {
    if (this.inUse?.rates !== true || request.isCounted === true) return undefined;
    if (this.#counted.has(request.signal)) return undefined;
    const namespace = guestIn ?? this.#senderOf(operation, request);
    return (
      namespace && this.#take(namespace, purposeOf(operation, request), request, isOpen(operation))
    );
  }

  /**
   * Returns a promise to await if a request is part of a burst. Requests without a token are not delayed, and don't make
   * a tenant active. Revocations and deletions are not delayed either.
   */
  delayOf(operation: Operation, request: VaultRequest): Promise<void> | undefined {
    if (this.inUse === undefined || isOpen(operation) || operation.portClient) return undefined;
    const namespace = this.#senderOf(operation, request);
    if (namespace === undefined) return undefined;
    const { profile } = namespace;
    const tenant = tenantOf(namespace);
    noteRequestOf(tenant, profile !== undefined);
    if (!profile?.maxRequestsPerSecond || request.isCounted === true) return undefined;
    if (operation.onlyRemoves || this.#paced.has(request.signal)) return undefined;
    this.#paced.add(request.signal);
    return burstDelayOf(tenant, profile.maxRequestsPerSecond);
  }

  /** Counts the start of a watch, which is audited like a request. @throws StrongroomError `request.rate-limited` */
  enterWatch(request: Pick<VaultRequest, 'token' | 'signal'>): void {
    if (this.inUse?.rates !== true) return;
    const namespace = this.#deps.authenticator.namespaceOf(
      request.token ?? '',
      this.#deps.clock.wallMs(),
    );
    const refusal = namespace && this.#take(namespace, 'watch', request, false);
    if (refusal !== undefined) throw refusal;
  }

  #take(
    namespace: NamespaceRef,
    purpose: string,
    { signal }: Pick<VaultRequest, 'signal'>,
    isAnonymous: boolean,
  ): StrongroomError | undefined {
    const { profile } = namespace;
    if (!profile?.maxRequestsPerSecond) return undefined;
    const { name, maxRequestsPerSecond: rate } = profile;
    const { isAllowed, resetMs } = this.#limiter.take(
      { name, rate, intervalMs: SECOND_MS, blockMs: 0 },
      `${purpose} ${tenantOf(namespace)}`,
    );
    if (isAllowed) return void this.#counted.add(signal);
    const retryAfterMs = Math.max(1, Math.ceil(resetMs));
    const { message, details } = this.#deps.events.refused(
      overLimit(
        profile,
        'maxRequestsPerSecond',
        'take the request',
        `Retry after ${retryAfterMs} ms`,
      ),
    );
    // A client without a token must not learn the profile.
    if (isAnonymous)
      return new StrongroomError(
        'request.rate-limited',
        `Too many requests from this address (max_requests_per_second); retry after ${retryAfterMs} ms`,
        { details: { retryAfterMs } },
      );
    return new StrongroomError('request.rate-limited', message, {
      details: { ...details, retryAfterMs },
    });
  }

  /** Counts a watch until its result is disposed. @throws StrongroomError `namespace.over-limit` */
  watch(caller: NamespaceRef): Disposable {
    const tenant = tenantOf(caller);
    const { profile } = caller;
    if (profile?.maxWatches && this.watchesOf(tenant) >= profile.maxWatches)
      throw this.#deps.events.refused(overLimit(profile, 'maxWatches', 'open another watch'));
    const add = (change: number) => {
      const count = this.watchesOf(tenant) + change;
      if (count === 0) this.#watches.delete(tenant);
      else this.#watches.set(tenant, count);
    };
    add(1);
    if (profile?.maxWatches)
      this.#deps.events.used(tenant, this.watchesOf(tenant) / profile.maxWatches);
    return { [Symbol.dispose]: () => add(-1) };
  }

  /** The tenants that have open watches. */
  get watching(): Iterable<string> {
    return this.#watches.keys();
  }

  watchesOf(tenant: string): number {
    return this.#watches.get(tenant) ?? 0;
  }

  /** The namespace of the caller, or that of a request which needs no token. Undefined if it will be refused anyway. */
  #senderOf(operation: Operation, request: VaultRequest): NamespaceRef | undefined {
    const { access, run } = operation;
    const { namespaces, authenticator, clock } = this.#deps;
    // Health checks must work whatever the tenant does.
    if (access === 'anonymous' && run.kind === 'node' && run.at === 'here') return undefined;
    try {
      if (isOpen(operation) || operation.portClient !== undefined)
        return namespaces.find(request.namespace);
      return authenticator.namespaceOf(request.token ?? '', clock.wallMs());
    } catch {
      return undefined;
    }
  }
}

function isOpen({ access, run }: Operation): boolean {
  return access === 'anonymous' || run.kind === 'login';
}

/**
 * Each purpose has an allowance of its own, so that a flood of reads stops no login and no revocation. Anybody can send
 * requests without a token, so those count by address.
 */
function purposeOf(operation: Operation, { remoteAddress }: VaultRequest): string {
  if (isOpen(operation)) return addressGroupOfPeer(remoteAddress);
  if (operation.name === 'cluster.discover') return 'discovery';
  return operation.onlyRemoves ? 'removal' : 'token';
}
