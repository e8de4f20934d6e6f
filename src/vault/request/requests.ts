import { hasCode, type Payload, StrongroomError, throwIfAborted } from '../../lib/index.ts';
import { type OperationMetrics, RequestMetrics } from '../../lib/telemetry/index.ts';
import { PROVEN } from '../../replication/regions/index.ts';
import type { VaultRequest, VaultResponse } from '../contract/vault.ts';
import { Traffic } from '../core-operations/traffic/traffic.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import { writingRead } from '../plugin/operations/writing-read.ts';
import { QuotaGate } from '../rate-limits/quota-gate.ts';
import { TransactionRunner } from '../storage/transaction-runner.ts';
import type { AuditedCall } from './audit-records/auditor.ts';
import { CallerCheck } from './authorisation/caller-check.ts';
import { type RefusedPath, refusalAt } from './authorisation/refused-path.ts';
import { ResponseBudget } from './backpressure/response-budget.ts';
import { TurnBudget } from './backpressure/turn-budget.ts';
import { Logins } from './logins/logins.ts';
import { type OperationDeps, prepareOperation } from './prepare-operation.ts';
import type { RequestDeps, RunRequest } from './request-deps.ts';
import { checkedPayload, Malformed } from './resolve-request.ts';
import { noteAge } from './routing/freshness-rules.ts';
import { MovedRequests } from './routing/moved-requests.ts';
import { EarlierAttempts } from './writes/earlier-attempts.ts';
import { WriteRunner } from './writes/write-runner.ts';

interface PreparedOperation {
  readonly operation: Operation;
  readonly run: RunRequest;
  readonly metrics: OperationMetrics;
}

const LOGINS_PER_TURN_MAX = 16;

/** Handles every request to the vault: checks its form and quotas, counts it, and runs its prepared operation. */
export class Requests {
  readonly deps: RequestDeps;
  readonly #runParts: OperationDeps;
  readonly #metrics: RequestMetrics;
  readonly #prepared = new Map<string, PreparedOperation>();
  readonly #attempts = new EarlierAttempts();
  readonly quotas: QuotaGate;
  /** The requests to this process. */
  readonly traffic: Traffic;

  constructor(deps: RequestDeps) {
    this.deps = deps;
    this.#metrics = new RequestMetrics(deps.metrics);
    this.quotas = new QuotaGate(deps);
    this.traffic = new Traffic(deps.clock, deps.authenticator);
    const runner = new TransactionRunner(deps.storage, (tx, signal) =>
      deps.backend.commit(tx, signal),
    );
    const writes = new WriteRunner(deps, runner, (request) => this.handle(request), this.quotas);
    const moved = new MovedRequests(deps);
    this.#runParts = {
      writes,
      moved,
      logins: new Logins(deps, { writes, moved, runner }),
      callers: new CallerCheck(deps, runner, writes),
      turns: new TurnBudget(deps.clock),
      loginTurns: new TurnBudget(deps.clock, LOGINS_PER_TURN_MAX),
      answers: new ResponseBudget(),
      traffic: this.traffic,
    };
    for (const [name, operation] of deps.operations)
      this.#prepared.set(name, this.#prepare(operation));
  }

  async handle(request: VaultRequest): Promise<VaultResponse> {
    const declared = this.#prepared.get(request.operation);
    if (declared === undefined) {
      const unknown = new StrongroomError(
        'request.unknown-operation',
        'Cannot handle the request: the operation is unknown',
      );
      await this.refused(request, unknown);
      throw unknown;
    }
    const { operation, run, metrics } =
      request.needsWrite === true ? this.#prepare(writingRead(declared.operation)) : declared;
    this.deps.backend.store.scans.arrived(1);
    const visit = this.traffic.begin(request);
    this.#metrics.inFlight(this.traffic.count);
    let failure: unknown;
    let response: Payload | undefined;
    let isPassedOn = false;
    try {
      throwIfAborted(request.signal);
      const payload = checkedPayload(operation, request);
      // The tenant's own limit comes first, so that its refused requests use up no quota that others share.
      const overQuota =
        this.deps.tenants.requests.enter(operation, request) ??
        this.quotas.enter(operation, request, payload);
      if (overQuota !== undefined) {
        // It is audited only if this is configured, so that a flood stays cheap.
        if (this.quotas.audits) await this.refused(request, overQuota);
        throw overQuota;
      }
      const delay = this.deps.tenants.requests.delayOf(operation, request);
      if (delay !== undefined) await delay.then(() => throwIfAborted(request.signal));
      response = await run(request, payload);
      return { payload: response };
    } catch (error) {
      failure = error instanceof Malformed ? error.cause : error;
      isPassedOn = this.deps.backend.forwardsAfter?.(failure) === true;
      if (
        (error instanceof Malformed || this.#isUnauditedOutage(operation, request, error)) &&
        !isPassedOn
      )
        await this.refused(request, failure);
      // The age of a refusal would show anybody which mounts have a rule.
      if (!hasCode(failure, 'kv.not-found')) noteAge(request, PROVEN);
      throw isPassedOn ? failure : this.#attempts.failed(operation, request, failure);
    } finally {
      this.quotas.leave(request);
      if (isPassedOn) this.traffic.passOn(visit);
      else metrics.finished(this.traffic.end(visit, response) / 1000, failure);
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
    const nowMs = this.deps.clock.wallMs();
    const shown = place === undefined ? error : refusalAt(this.deps, place, request, error);
    await this.deps.auditor.refused({ operation, namespace, request, nowMs }, shown);
    return shown;
  }

  /** Whether a request was refused due to an outage. A login that this node has tried is recorded with its role instead. */
  #isUnauditedOutage(operation: Operation, request: VaultRequest, error: unknown): boolean {
    if (!(error instanceof StrongroomError) || error.details['because'] !== 'outage') return false;
    return (
      operation.run.kind !== 'login' ||
      !this.deps.freshness.allowsHere(operation, request, request.payload)
    );
  }

  #prepare(operation: Operation): PreparedOperation {
    const run = prepareOperation(this.deps, this.#runParts, operation);
    return { operation, run, metrics: this.#metrics.of(operation.name) };
  }
}
