import { KeyedMutex } from '../../../lib/index.ts';
import { PROVEN } from '../../../replication/regions/index.ts';
import type { Caller } from '../../records/caller.ts';
import type { TransactionRunner } from '../../storage/transaction-runner.ts';
import { requireAddress } from '../../tokens/authenticator.ts';
import { takeUse } from '../../tokens/token-uses.ts';
import type { RequestDeps } from '../request-deps.ts';
import { type AllowedRequest, type ResolvedRequest, runsOnLeader } from '../resolved-request.ts';
import { noteAge } from '../routing/freshness-rules.ts';
import { requireFinal } from '../routing/recheck.ts';
import { provenRefusal } from '../writes/proven-refusal.ts';
import type { WriteRunner } from '../writes/write-runner.ts';
import { authoriseRequest, resolveAnonymous } from './authorise-request.ts';
import { portCaller } from './port-caller.ts';
import { prepareGuestRights } from './with-guest-rights.ts';

/** The result for a token with a limited number of uses on a node that doesn't lead. */
export const FOR_LEADER = Symbol('for the leader');

/** Finds out who sent a request, and whether their policies allow it. Refusals are recorded in the audit log. */
export class CallerCheck {
  readonly #deps: RequestDeps;
  readonly #runner: TransactionRunner;
  readonly #writes: Pick<WriteRunner, 'wasMade'>;
  /** Counts the uses of a token one after the other, to avoid conflicts in the store. */
  readonly #uses = new KeyedMutex();

  constructor(deps: RequestDeps, runner: TransactionRunner, writes: Pick<WriteRunner, 'wasMade'>) {
    this.#deps = deps;
    this.#runner = runner;
    this.#writes = writes;
  }

  /**
   * Checks a request. Nearly all are allowed without waiting for anything, so only the others cost a promise.
   * @returns a promise that rejects with the error for the caller, if the request is refused.
   */
  check(resolved: ResolvedRequest): AllowedRequest | Promise<AllowedRequest | typeof FOR_LEADER> {
    const { request, operation, namespace, nowMs } = resolved;
    let preparation: Promise<unknown> | undefined;
    try {
      if (operation.portClient !== undefined) {
        const { caller, refusal } = portCaller(this.#deps, resolved);
        return refusal
          ? this.#refuse(resolved, caller, refusal)
          : this.#authorise(resolved, caller);
      }
      const anonymous =
        operation.access === 'anonymous' ? resolveAnonymous(this.#deps, resolved) : undefined;
      if (anonymous !== undefined) return anonymous;
      preparation = this.#deps.authenticator.prepare(request.token, namespace, nowMs);
    } catch (error) {
      return this.#refuse(resolved, undefined, error);
    }
    if (preparation === undefined) return this.#authenticate(resolved);
    return preparation.then(
      () => this.#authenticate(resolved),
      (error: unknown) => this.#refuse(resolved, undefined, error),
    );
  }

  #authenticate(resolved: ResolvedRequest, hasWaited = false): ReturnType<CallerCheck['check']> {
    const { request, operation, namespace, nowMs } = resolved;
    let caller: Caller;
    let preparing: Promise<unknown> | undefined;
    try {
      caller =
        request.approved?.caller() ??
        this.#deps.authenticator.authenticate(request.token, namespace, nowMs);
      preparing = hasWaited ? undefined : prepareGuestRights(this.#deps, resolved, caller);
    } catch (error) {
      return this.#refuse(resolved, undefined, error);
    }
    const storing =
      !hasWaited && operation.local === undefined && operation.run.kind !== 'node'
        ? this.#deps.authenticator.whenStored(caller, request.signal)
        : undefined;
    if (storing !== undefined || preparing !== undefined)
      return Promise.all([storing, preparing]).then(
        () => this.#authenticate(resolved, true),
        (error: unknown) => this.#refuse(resolved, caller, error),
      );
    // For an approved request, the use was counted when it was submitted.
    return caller.record.usesLeft > 0 && request.approved === undefined && !operation.takesUse
      ? this.#countUse(resolved, caller)
      : this.#authorise(resolved, caller);
  }

  /** Counts a use of a token. Only the leader does, so that none is missed or counted twice. */
  async #countUse(
    resolved: ResolvedRequest,
    caller: Caller,
  ): Promise<AllowedRequest | typeof FOR_LEADER> {
    if (!this.#deps.backend.isLeader()) return FOR_LEADER;
    const { signal } = resolved.request;
    try {
      // Otherwise a stolen token could be used up from an address where it doesn't work.
      requireAddress(caller, resolved.request.remoteAddress);
      await this.#uses.run(caller.hash, () =>
        this.#runner.run((storage) => takeUse(storage, caller), { signal }),
      );
    } catch (error) {
      return await this.#refuse(resolved, caller, error);
    }
    if (resolved.request.admitted === undefined) return await this.#authorise(resolved, caller);
    // The commit has proved that the state is current, and a recheck would take a second use.
    const request = { ...resolved.request, admitted: PROVEN };
    noteAge(request, PROVEN);
    return await this.#authorise({ ...resolved, request }, caller);
  }

  #authorise(resolved: ResolvedRequest, caller: Caller): AllowedRequest | Promise<never> {
    try {
      requireAddress(caller, resolved.request.remoteAddress);
      return authoriseRequest(this.#deps, resolved, caller, this.#writes);
    } catch (error) {
      return this.#refuse(resolved, caller, error);
    }
  }

  async #refuse(
    resolved: ResolvedRequest,
    caller: Caller | undefined,
    error: unknown,
  ): Promise<never> {
    const { request, operation } = resolved;
    const { authenticator, auditor, backend, refusals, clock } = this.#deps;
    if (backend.forwardsAfter?.(error) === true) throw error;
    requireFinal(this.#deps, request, error);
    const failure =
      runsOnLeader(operation) && request.admitted === undefined
        ? await provenRefusal(error, backend, request.signal)
        : error;
    if (caller !== undefined) {
      const shown = refusals.ofCaller(failure, { ...resolved, caller });
      await auditor.of({ ...resolved, caller }).refused(shown);
      throw shown;
    }
    const shown = refusals.ofUnauthenticated(failure, resolved, authenticator);
    const { namespace } = request;
    const about = { operation: request.operation, namespace, request, nowMs: clock.wallMs() };
    await auditor.refused(about, shown);
    throw shown;
  }
}
