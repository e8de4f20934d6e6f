/**
 * The checks between an allowed request and its commit, in their order. A write and a login are one transaction. A
 * procedure has any number, and may change another server in between. Each step applies to all three, unless its method
 * gives a reason.
 *
 * Once for each request, after it was authorised and audited:
 *
 *  1. On a leader whose state is not checked yet, a cross-check confirms what has authorised it (`confirmAuthority`).
 *  2. Under dual control, the custodians have consented (`authorisation/consented.ts`).
 *
 * Once it has its latch, unless it is a retry that gets the first response (`beforeStart`):
 *
 *  3. A procedure is still authorised.
 *  4. The disks have space for this kind of request.
 *  5. The tenant's profile lets it start.
 *
 * For each attempt of a transaction, before the handler (`beforeWork`):
 *
 *  6. The policies allow it for the target as this transaction sees it.
 *  7. If it needed an approval, the target still has the approved version.
 *
 * After the handler (`afterWork`, then `reserve`):
 *
 *  8. Key material that it would lose is retained (`deleted-items/key-watch.ts`).
 *  9. A write or login that has paused, or waited for its latch, another server or an earlier attempt, is still authorised.
 * 10. If it has nothing to commit, a cross-check confirms its reads, and a majority confirms the leader. It ends here.
 * 11. It fits into the tenant's limits.
 * 12. It fits into the budget of a nearly full disk.
 *
 * On the way to the log:
 *
 * 13. It writes to no namespace that is moving to another cluster (`namespaces/moved-namespaces.ts`).
 * 14. On a leader whose state is not checked yet, a cross-check confirms its reads, and what has authorised it.
 * 15. No restore is in progress, and none has begun since the request did.
 * 16. Under dual control, it has a permit for each effect, and uses up the consent.
 *
 * Every node then applies the entry only if the records that it has read are unchanged. Otherwise it starts again at 6.
 *
 * Steps 3 and 9 skip a token with counted uses, which the request itself may have ended, and the client of an engine's port.
 * Steps 8 and 13 to 16 apply to every transaction, also to those of background jobs, so they are below the requests.
 * `server/node/proposal-checks.ts` chains 14 to 16. A job has no caller to authorise, and no limit refuses it, because
 * rotations and revocations must go on. The node's own operations, such as unwrapping, get 1 and 2, and run their
 * transactions as a job does. The last part of a login with a second factor, and the writes of external plug-ins, add 11.
 *
 * This is safe with
 *
 * - a lost or damaged disk, because nothing here is stored. Until a node has checked its state, an old record, such as a
 *   revoked token, authorises no commit (14), no call of another server (1) and no result without a commit (10). The
 *   budgets of 11 and 12 are in memory, so a restart only grants them again.
 * - a replaced leader, because it cannot commit, and a result without a commit needs a majority (10). The next leader
 *   runs all steps again for a retry. No step changes how an entry is applied, so nodes cannot differ because of one.
 * - a wrong clock, because the time only decides whether a token or a consent has expired, and requests wait while the
 *   voters judge a jump (`routing/hold-during-jump.ts`). Steps 3 and 9 use the time of the request's arrival.
 * - a restore in progress, because 15 follows every step that can wait. What an earlier step has decided from the
 *   replaced state is therefore never committed.
 */
import { invariant, sliceCount } from '../../../lib/index.ts';
import type { Transaction } from '../../../store/index.ts';
import { requireUnlocked } from '../../namespaces/namespace-registry.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import { authorOf } from '../../records/author.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';
import type { Reservation, TransactionChecks } from '../../storage/transaction-runner.ts';
import { TransactionSize } from '../../tenants/transaction-size.ts';
import type { Reserve } from '../../tenants/write-limits.ts';
import { authorise, storedPaths } from '../authorisation/authorise.ts';
import { authoriseRequest, type EarlierWrites } from '../authorisation/authorise-request.ts';
import { prepareGuestRights } from '../authorisation/with-guest-rights.ts';
import type { RequestDeps } from '../request-deps.ts';
import type { AllowedRequest, AuthorisedRequest, LoginRequest } from '../resolved-request.ts';
import type { GrowthGuard, GrowthLimit } from './growth-guard.ts';
import { proveLeadership } from './proven-refusal.ts';

/** What the checks of all requests share. */
export interface CheckDeps {
  readonly deps: RequestDeps;
  readonly growth: GrowthGuard;
  readonly writes: EarlierWrites;
  /** False on a node that doesn't lead. It passes a request on to the leader as soon as that has something to commit. */
  readonly mayCommit: boolean;
}

/**
 * Step 1. It is only for procedures and the node's own operations, because they can act before they commit, and step 14
 * would then come too late. Await the result if there is one.
 */
export function confirmAuthority(
  { backend }: RequestDeps,
  { operation: { run, effect }, request }: AllowedRequest,
): Promise<void> | undefined {
  if (effect === 'read' || run.kind === 'write') return undefined;
  return backend.confirmReads?.({ reads: [], writes: [] }, request.signal);
}

/** The checks of one request. A step returns a promise only if it has to wait, so the usual write pays for none. */
export class CommitChecks implements TransactionChecks {
  /** Set once the request has waited for its latch, another server or an earlier attempt. */
  hasWaited = false;
  /** Set once a procedure has committed, because it may have changed its target itself. */
  hasCommitted = false;
  readonly #shared: CheckDeps;
  readonly #resolved: AllowedRequest | LoginRequest;
  /** Undefined for a login, and for a request that needs no token. */
  readonly #authorised: AuthorisedRequest | undefined;
  readonly #checkedAt: number;
  #diskLimit: GrowthLimit | undefined;
  #tenantLimit: Reserve | undefined;

  /** @param checkedAt the `sliceCount` when the request was authorised. */
  constructor(shared: CheckDeps, resolved: AllowedRequest | LoginRequest, checkedAt: number) {
    this.#shared = shared;
    this.#resolved = resolved;
    this.#authorised = isAuthorised(resolved) ? resolved : undefined;
    this.#checkedAt = checkedAt;
  }

  /** How much a transaction may add to the state; undefined unless a disk is nearly full. */
  get growthBytesMax(): number | undefined {
    return this.#diskLimit?.bytesMax;
  }

  /**
   * Steps 3 to 5. A procedure is authorised again here instead of in step 9, because it must be able to store what it has
   * done at another server, such as a new password.
   */
  beforeStart(): Promise<void> | undefined {
    if (!this.#isProcedure) return this.#findLimits();
    return this.#authoriseAgain().then(() => this.#findLimits());
  }

  /** Steps 4 and 5. They refuse what can't fit, and choose the limits for steps 11 and 12. */
  #findLimits(): Promise<void> | undefined {
    const { deps, growth, mayCommit } = this.#shared;
    const { operation, namespace } = this.#resolved;
    this.#diskLimit = growth.limitOf(this.#resolved);
    // Only the leader counts what tenants store.
    const found = mayCommit ? deps.tenants.writes.of(operation, namespace) : undefined;
    if (found instanceof Promise)
      return found.then((limit) => {
        this.#tenantLimit = limit;
      });
    this.#tenantLimit = found;
    return undefined;
  }

  /** Steps 6 and 7. A login needs neither, because it reads its role and credentials in its transaction. */
  beforeWork(storage: StorageTransaction): void {
    const allowed = this.#authorised;
    storage.isDiskFull = this.#shared.growth.isDiskFull;
    if (allowed === undefined) return;
    storage.author = authorOf(allowed.caller);
    if (this.hasCommitted) return;
    const { operation, mount, payload, request } = allowed;
    if (allowed.dependsOnStored) this.requireAllowed(operation, storage);
    const revision = request.approved?.revision;
    if (revision !== undefined && mount !== undefined)
      operation.requireAsApproved?.(storage, mount, payload, revision);
  }

  /** Step 6: a caller who may only create must not overwrite what another request has created since the first check. */
  requireAllowed(operation: Operation, storage: StorageView): void {
    const allowed = this.#authorised;
    invariant(allowed !== undefined, 'Policies apply only to callers with a token');
    const { caller, mount, payload, namespace, policyPath, request } = allowed;
    authorise({
      operation,
      caller,
      namespace,
      policyPath,
      askedPath: request.askedPath,
      otherPaths: storedPaths(allowed, (find) => find(storage)),
      request: payload,
      wrapMs: request.wrapMs,
      approved: request.approved,
      exists: () =>
        (operation.engine === undefined || mount !== undefined) &&
        operation.exists(storage, mount, payload, namespace),
    });
  }

  /** Steps 9 and 10. */
  afterWork(transaction: Transaction, isEmpty: boolean): Promise<void> | undefined {
    const authorising = this.#isStale && !this.#isProcedure ? this.#authoriseAgain() : undefined;
    this.hasWaited = true;
    return isEmpty ? this.#confirmWithoutCommit(transaction, authorising) : authorising;
  }

  /**
   * Steps 3 and 9: the namespace may have been locked, the token revoked, or its policies changed. A login's auth method
   * may have been disabled, but its tokens are then refused anyway.
   */
  async #authoriseAgain(): Promise<void> {
    const { deps, writes } = this.#shared;
    const { request, operation, namespace, nowMs } = this.#resolved;
    const { authenticator } = deps;
    const allowed = this.#authorised;
    if (!operation.runsWhenLocked) requireUnlocked(deps.namespaces.find(namespace.path));
    // The client of a port has no token. A token with counted uses may have ended with this very request.
    if (allowed?.caller.record.usesLeft !== 0 || operation.portClient !== undefined) return;
    if (request.approved === undefined)
      await authenticator.prepare(request.token, namespace, nowMs);
    const findCaller = () =>
      request.approved?.caller() ?? authenticator.authenticate(request.token, namespace, nowMs);
    await prepareGuestRights(deps, allowed, findCaller());
    authoriseRequest(deps, allowed, findCaller(), writes);
  }

  /**
   * Step 10. A replaced leader would confirm the deletion of a record that only its successor has, or issue a batch token
   * for a role that was deleted. A procedure had its proof before it started (`needsProofFirst`), and a request that a
   * consistency rule has admitted may use older state.
   */
  async #confirmWithoutCommit(
    transaction: Transaction,
    authorising: Promise<void> | undefined,
  ): Promise<void> {
    const { deps, mayCommit } = this.#shared;
    const { signal, admitted } = this.#resolved.request;
    if (authorising !== undefined) await authorising;
    const confirming = deps.backend.confirmReads?.(transaction, signal);
    if (confirming !== undefined) await confirming;
    if (mayCommit && admitted === undefined && !this.#isProcedure)
      await proveLeadership(deps.backend, signal);
  }

  /** Steps 11 and 12, which share one measurement. */
  reserve(transaction: Transaction): Reservation | undefined {
    const { deps, mayCommit } = this.#shared;
    if (!mayCommit || (this.#tenantLimit ?? this.#diskLimit) === undefined) return undefined;
    const size = new TransactionSize(deps.backend.store, transaction);
    const release = this.#tenantLimit?.(size);
    try {
      return { release, refund: this.#diskLimit?.admit(size.exact()) };
    } catch (error) {
      release?.();
      throw error;
    }
  }

  get #isProcedure(): boolean {
    return this.#resolved.operation.run.kind === 'procedure';
  }

  /** Whether the request may have waited since it was authorised. The pauses of others count, because they may hold its lock. */
  get #isStale(): boolean {
    return this.hasWaited || sliceCount() !== this.#checkedAt;
  }
}

export function isAuthorised(
  resolved: AllowedRequest | LoginRequest,
): resolved is AuthorisedRequest {
  return 'caller' in resolved && resolved.caller !== undefined;
}
