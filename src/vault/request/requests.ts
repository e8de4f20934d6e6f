import { hasCode, invariant, KeyedMutex, type Payload, StrongroomError } from '../../lib/index.ts';
import { RequestMetrics } from '../../telemetry/index.ts';
import type { Consistency, VaultAnswer, VaultRequest } from '../contract/vault.ts';
import type { Operation } from '../plugin/define-operation.ts';
import { checkMessage } from '../plugin/message.ts';
import { NEEDS_WRITE } from '../plugin/operation-run.ts';
import { writingRead } from '../plugin/writing-read.ts';
import type { Caller } from '../records/caller.ts';
import { checkPolicyPath } from '../storage/paths.ts';
import { TransactionRunner, throwIfAborted } from '../storage/transaction-runner.ts';
import { QuotaGate } from '../system/quotas/quota-gate.ts';
import { Traffic, type TrafficContext } from '../system/traffic/traffic.ts';
import { requireAddress } from '../tokens/authenticator.ts';
import { takeUse } from '../tokens/token-uses.ts';
import type { AuditedCall, RequestAudit } from './audit/auditor.ts';
import { authoriseRequest, resolveAnonymous } from './authorise-request.ts';
import { AnswerBudget } from './limits/answer-budget.ts';
import { TurnBudget } from './limits/turn-budget.ts';
import { Logins } from './logins.ts';
import { MovedRequests, mayMove } from './moved-requests.ts';
import { callContext, handleOpen } from './open-operations.ts';
import { provenRefusal } from './proven-refusal.ts';
import { type RefusedPath, refusalAt } from './refused-path.ts';
import type { RequestParts } from './request-parts.ts';
import {
  type AnonymousRequest,
  type AuthorisedRequest,
  HandlerContext,
  type ResolvedRequest,
  withRevision,
} from './resolved-request.ts';
import { WriteRunner } from './write-runner.ts';

const LINEARIZABLE: Consistency = { kind: 'linearizable' };
const EVENTUAL: Consistency = { kind: 'eventual' };

/** Handles every request to the vault: checks it, forwards it if necessary, authorises it and runs its operation. */
export class Requests {
  readonly #parts: RequestParts;
  readonly #metrics: RequestMetrics;
  readonly #runner: TransactionRunner;
  readonly #writes: WriteRunner;
  readonly #turnBudget: TurnBudget;
  readonly #answers = new AnswerBudget();
  /** Counts the uses of a token one after the other, to avoid conflicts in the store. */
  readonly #uses = new KeyedMutex();
  readonly #moved: MovedRequests;
  readonly #logins: Logins;
  readonly quotas: QuotaGate;
  /** The requests to this process. */
  readonly traffic: Traffic;

  constructor(parts: RequestParts) {
    this.#parts = parts;
    this.#metrics = new RequestMetrics(parts.metrics);
    this.#runner = new TransactionRunner(parts.storage, (tx, signal) =>
      parts.backend.commit(tx, signal),
    );
    this.#writes = new WriteRunner(parts, this.#runner, (request) => this.handle(request));
    this.#turnBudget = new TurnBudget(parts.clock);
    this.#moved = new MovedRequests(parts);
    this.#logins = new Logins(parts, {
      writes: this.#writes,
      moved: this.#moved,
      runner: this.#runner,
    });
    this.quotas = new QuotaGate(parts);
    this.traffic = new Traffic(parts.clock, parts.authenticator);
  }

  async handle(request: VaultRequest): Promise<VaultAnswer> {
    const declared = this.#parts.operations.get(request.operation);
    if (declared === undefined) {
      const unknown = new StrongroomError(
        'request.unknown-operation',
        'Cannot handle the request: there is no operation of this name',
      );
      await this.refused(request, unknown);
      throw unknown;
    }
    const operation = request.needsWrite === true ? writingRead(declared) : declared;
    const visit = this.traffic.begin(request);
    this.#metrics.inFlight(this.traffic.count);
    let failure: unknown;
    let payload: Payload | undefined;
    let isPassedOn = false;
    try {
      throwIfAborted(request.signal);
      payload = await this.#handle(operation, request);
      return { payload };
    } catch (error) {
      failure = error instanceof Malformed ? error.cause : error;
      isPassedOn = this.#isPassedOn(failure);
      if (error instanceof Malformed && !isPassedOn) await this.refused(request, failure);
      throw failure;
    } finally {
      this.quotas.leave(request);
      if (isPassedOn) this.traffic.passOn(visit);
      else {
        const ms = this.traffic.end(visit, payload);
        this.#metrics.finished(operation.name, ms / 1000, failure);
      }
      this.#metrics.inFlight(this.traffic.count);
    }
  }

  /**
   * Records a request that was refused before anything else could record it.
   * @returns the error for the caller.
   * @throws StrongroomError `audit.sink-failed`
   */
  async refused(
    request: Pick<VaultRequest, 'operation' | 'namespace' | keyof AuditedCall> & {
      readonly place?: RefusedPath;
    },
    error: unknown,
  ): Promise<unknown> {
    const { operation, namespace, place } = request;
    const nowMs = this.#parts.clock.wallMs();
    const shown = place === undefined ? error : refusalAt(this.#parts, place, request, error);
    await this.#parts.auditor.refused({ operation, namespace, request, nowMs }, shown);
    return shown;
  }

  #handle(operation: Operation, request: VaultRequest): Promise<Payload> {
    const payload = checkWellFormed(() => checkMessage(operation.request, request.payload));
    const { run, access, engine } = operation;
    const refusal = this.quotas.enter(operation, request, payload);
    if (refusal !== undefined) return this.#overQuota(request, refusal);
    if (access === 'anonymous' && engine === undefined && run.kind !== 'login')
      return handleOpen(this.#parts, operation, request, payload);
    const { backend } = this.#parts;
    if (runsOnLeader(operation) && !backend.isLeader()) {
      const mayDecide = backend.decidesLogins === true || acceptsStale(request);
      return run.kind === 'login' && run.onAnyNode === true && mayDecide
        ? this.#loginHere(operation, request, payload)
        : this.#forward(request);
    }
    const only = operation.answeredBy(payload);
    if (only !== undefined && only !== backend.node && backend.forwardTo !== undefined)
      return backend.forwardTo(only, request).then((answer) => answer.payload);
    // Throws if the node is sealed, before anything is looked up.
    this.#parts.records.barrier();
    if (run.kind === 'login')
      return this.#logins.handle(this.#resolve(operation, request, payload));
    const byDefault = defaultConsistency(operation);
    return byDefault === undefined
      ? this.#withCaller(this.#resolve(operation, request, payload))
      : this.#handleFresh(operation, request, payload, byDefault);
  }

  /** Refuses a request that is over quota. It is audited only if this is configured, so that a flood stays cheap. */
  async #overQuota(request: VaultRequest, refusal: StrongroomError): Promise<never> {
    if (this.quotas.audits) await this.refused(request, refusal);
    throw refusal;
  }

  #isPassedOn(error: unknown): boolean {
    return this.#parts.backend.forwardsAfter?.(error) === true;
  }

  async #loginHere(
    operation: Operation,
    request: VaultRequest,
    payload: Payload,
  ): Promise<Payload> {
    const answer = await this.#logins.handleHere(this.#resolve(operation, request, payload));
    return answer ?? (await this.#forward(request));
  }

  async #forward(request: VaultRequest): Promise<Payload> {
    return (await this.#parts.backend.forward(request)).payload;
  }

  /** Runs the request on this node's state, once that is as fresh as the caller wants. */
  async #handleFresh(
    operation: Operation,
    request: VaultRequest,
    payload: Payload,
    byDefault: Consistency,
  ): Promise<Payload> {
    await this.#parts.backend.freshen(request.consistency ?? byDefault, request.signal);
    if (operation.run.kind === 'read') {
      // Many requests may have waited for the same index, so they are spread over turns of the event loop.
      const turn = this.#turnBudget.enter();
      if (turn !== undefined) await turn;
      const admission = this.#answers.enter();
      if (admission !== undefined) await admission;
      throwIfAborted(request.signal);
    }
    return await this.#withCaller(this.#resolve(operation, request, payload));
  }

  #resolve(operation: Operation, request: VaultRequest, payload: Payload): ResolvedRequest {
    return checkWellFormed(() => ({
      request,
      operation,
      payload,
      namespace: this.#parts.namespaces.find(request.namespace),
      policyPath: checkPolicyPath(operation.policyPath(payload)),
      nowMs: this.#parts.clock.wallMs(),
    }));
  }

  async #withCaller(resolved: ResolvedRequest): Promise<Payload> {
    const { request, operation, namespace } = resolved;
    const { authenticator, auditor, backend } = this.#parts;
    let caller: Caller | undefined;
    let allowed: AuthorisedRequest | AnonymousRequest | undefined;
    try {
      if (operation.access === 'anonymous') allowed = resolveAnonymous(this.#parts, resolved);
      if (allowed === undefined) {
        const preparation = authenticator.prepare(request.token, namespace, resolved.nowMs);
        if (preparation !== undefined) await preparation;
        caller =
          request.approved?.caller() ??
          authenticator.authenticate(request.token, namespace, resolved.nowMs);
        // For an approved request, the use was counted when it was submitted.
        if (caller.record.usesLeft > 0 && request.approved === undefined) {
          // Uses are counted on the leader, so that none is missed or counted twice.
          if (!backend.isLeader()) return await this.#forward(request);
          const taker = caller;
          await this.#uses.run(taker.hash, () =>
            this.#runner.run((storage) => takeUse(storage, taker), { signal: request.signal }),
          );
        }
        requireAddress(caller, request.remoteAddress);
        allowed = authoriseRequest(this.#parts, resolved, caller, this.#writes);
      }
    } catch (error) {
      if (this.#isPassedOn(error)) throw error;
      const failure = runsOnLeader(operation)
        ? await provenRefusal(error, backend, request.signal)
        : error;
      if (caller === undefined) {
        const shown = this.#parts.refusals.ofUnauthenticated(failure, resolved, authenticator);
        await this.refused(request, shown);
        throw shown;
      }
      const shown = this.#parts.refusals.ofCaller(failure, { ...resolved, caller });
      await auditor.of({ ...resolved, caller }).refused(shown);
      throw shown;
    }
    return await this.#run(allowed);
  }

  /** Runs a request that is allowed. */
  async #run(resolved: AuthorisedRequest | AnonymousRequest): Promise<Payload> {
    const { request, operation, caller } = resolved;
    const { auditor, backend } = this.#parts;
    const audit = auditor.of(resolved);
    if (operation.run.kind === 'read') {
      const answer = await this.#read(resolved, audit);
      if (answer !== NEEDS_WRITE) {
        backend.deliveries?.answered(resolved, answer);
        return answer;
      }
      if (!backend.isLeader()) return await this.#forward({ ...request, needsWrite: true });
      return await this.#run({ ...resolved, operation: writingRead(operation) });
    }

    await audit.request();
    let answer: Payload;
    try {
      const turn = this.#turnBudget.enter();
      if (turn !== undefined) await turn;
      answer =
        operation.run.kind === 'node'
          ? withRevision(
              await operation.run.handle(this.#portContext(resolved), resolved.payload),
              backend.store.revision,
            )
          : await this.#writes.run(resolved);
    } catch (error) {
      const proven =
        operation.run.kind === 'write'
          ? await provenRefusal(error, backend, request.signal)
          : error;
      const failure = this.#errorForCaller(proven, resolved);
      const { doneWhen } = operation;
      if (doneWhen !== undefined && hasCode(failure, doneWhen.code)) {
        answer = withRevision(doneWhen.answer, backend.store.revision);
        await audit.response(answer);
        return answer;
      }
      await audit.response(undefined, failure);
      if (request.approved === undefined && mayMove(failure, operation, caller))
        return this.#moved.move(request, failure);
      throw failure;
    }
    await audit.response(answer);
    backend.deliveries?.answered(resolved, answer);
    return answer;
  }

  /** The error that the caller gets. */
  #errorForCaller(error: unknown, resolved: AuthorisedRequest | AnonymousRequest): unknown {
    return resolved.caller === undefined ? error : this.#parts.refusals.ofCaller(error, resolved);
  }

  #portContext(resolved: ResolvedRequest): TrafficContext {
    return { ...callContext(this.#parts, resolved), traffic: this.traffic };
  }

  /** Runs a read. Both audit records are written together, and the response waits for them. */
  async #read(
    resolved: AuthorisedRequest | AnonymousRequest,
    audit: RequestAudit,
  ): Promise<Payload | typeof NEEDS_WRITE> {
    const { run } = resolved.operation;
    invariant(run.kind === 'read', 'Not a read', { operation: resolved.operation.name });
    let answer: Payload;
    try {
      const storage = this.#parts.storage.view();
      try {
        const pending = run.handle(
          new HandlerContext(this.#parts, resolved, storage),
          resolved.payload,
        );
        const found = pending instanceof Promise ? await pending : pending;
        // The request is not audited here, because it will be as a write.
        if (found === NEEDS_WRITE) return found;
        answer = withRevision(found, storage.revision);
      } finally {
        storage[Symbol.dispose]();
      }
    } catch (error) {
      if (this.#isPassedOn(error)) throw error;
      // The leader may have the HSM. If not, it reports the error.
      if (hasCode(error, 'hsm.not-configured') && !this.#parts.backend.isLeader())
        return await this.#forward(resolved.request);
      const failure = this.#errorForCaller(error, resolved);
      await audit.both(undefined, failure);
      throw failure;
    }
    const release = this.#answers.hold(answer);
    try {
      await audit.both(answer);
    } finally {
      release();
    }
    return answer;
  }
}

/** Wraps the error about a malformed request, which is found before the caller is known. */
class Malformed extends Error {}

/** Runs a check of a request's form. @throws Malformed for errors that every other node would report too. */
function checkWellFormed<T>(check: () => T): T {
  try {
    return check();
  } catch (error) {
    if (!(error instanceof StrongroomError) || error.traits.retry !== 'never') throw error;
    throw new Malformed('The request is malformed', { cause: error });
  }
}

/** Whether the client wants an answer from this node, even if its state is a little behind. */
function acceptsStale({ consistency }: VaultRequest): boolean {
  return (
    consistency !== undefined &&
    consistency.kind !== 'linearizable' &&
    consistency.toLeader === undefined
  );
}

/** The default consistency of an operation; undefined if any local state will do. */
function defaultConsistency({ run }: Operation): Consistency | undefined {
  if (run.kind === 'read') return LINEARIZABLE;
  if (run.kind !== 'node' || run.at === 'leader' || run.answersWhenCutOff === true)
    return undefined;
  return EVENTUAL;
}

function runsOnLeader(operation: Operation): boolean {
  const { run } = operation;
  return (
    run.kind === 'write' ||
    run.kind === 'login' ||
    run.kind === 'procedure' ||
    (run.kind === 'node' && run.at === 'leader')
  );
}
