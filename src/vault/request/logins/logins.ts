import {
  ANY_CODE,
  hasCode,
  type Payload,
  rethrowUnless,
  StrongroomError,
} from '../../../lib/index.ts';
import type { Counter } from '../../../lib/telemetry/index.ts';
import { Lockout } from '../../core-operations/lockout/lockout.ts';
import { lockoutOf } from '../../core-operations/lockout/lockout-rule.ts';
import { requireUnlocked } from '../../namespaces/namespace-registry.ts';
import {
  failedCheck,
  refusedLogin,
  wrongCredentials,
} from '../../plugin/logins/wrong-credentials.ts';
import { LoginGuard } from '../../rate-limits/login-guard.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { TransactionRunner } from '../../storage/transaction-runner.ts';
import type { RefusedLogin, RequestAudit } from '../audit-records/auditor.ts';
import type { RequestDeps } from '../request-deps.ts';
import type { LoginRequest, ResolvedRequest } from '../resolved-request.ts';
import { type MovedRequests, mayMove } from '../routing/moved-requests.ts';
import { provenRefusal } from '../writes/proven-refusal.ts';
import type { WriteRunner } from '../writes/write-runner.ts';
import { LocalLogins } from './local-logins.ts';

type BeforeCommit = LoginRequest['beforeCommit'];

const NO_METHOD = 'No such auth method is enabled there';

/**
 * Handles logins. One transaction, which can only reach the data of the auth method's mount, checks the login and
 * creates the token. The request is recorded in the audit log before the token is committed.
 */
export class Logins {
  readonly #deps: RequestDeps;
  readonly #writes: WriteRunner;
  readonly #moved: MovedRequests;
  readonly #guard: LoginGuard;
  /** Decides logins on a node that doesn't lead. Created on first use, because few clients accept stale state. */
  #local: LocalLogins | undefined;
  readonly #lockout: Lockout;
  readonly #logins: Counter;

  constructor(
    deps: RequestDeps,
    ways: {
      readonly writes: WriteRunner;
      readonly moved: MovedRequests;
      readonly runner: TransactionRunner;
    },
  ) {
    this.#deps = deps;
    this.#writes = ways.writes;
    this.#moved = ways.moved;
    this.#lockout = new Lockout(deps.storage, ways.runner);
    this.#guard = new LoginGuard(deps.clock);
    this.#logins = deps.metrics.counter({
      name: 'strongroom_logins_total',
      help: 'Logins by auth method and result.',
      labels: ['method', 'outcome'],
    });
    // Starts all counters at 0, so that Prometheus also sees the first event after a restart.
    for (const { run, engine } of deps.operations.values())
      if (run.kind === 'login' && engine !== undefined)
        for (const outcome of ['let-in', 'refused'])
          this.#logins.add(0, { method: engine, outcome });
  }

  /** Tries a login on a node that doesn't lead. @returns undefined if the leader has to decide. */
  handleHere(resolved: ResolvedRequest): Promise<Payload | undefined> {
    return this.#decideHere(resolved, (why) => this.#forwardIfCutOff(resolved, why));
  }

  /** Decides a login in an outage, after `failure` on the way to the leader. A refusal has the code of that failure. */
  handleWithoutLeader(resolved: ResolvedRequest, failure: StrongroomError): Promise<Payload> {
    const isPerson = resolved.operation.local?.needsOwnRoles === true;
    return this.#decideHere(resolved, (why) =>
      this.#refuseHere(resolved, isPerson ? refusedInOutage(failure) : failure, why),
    );
  }

  async #decideHere<T>(
    resolved: ResolvedRequest,
    otherwise: (why: string) => Promise<T>,
  ): Promise<Payload | T> {
    this.#local ??= new LocalLogins(this.#deps, this.#guard);
    const decision = await this.#local.decide(resolved, (current) => this.#mountOf(current));
    if (decision.kind === 'for-leader') return await otherwise(decision.why);
    await this.#auditOf(resolved).both(decision.response);
    this.#count(resolved, 'let-in');
    return decision.response;
  }

  /** Records a login that the leader will never see. Its caller only learns that the leader is unreachable. */
  async #forwardIfCutOff(resolved: ResolvedRequest, why: string): Promise<Payload | undefined> {
    const { backend, freshness } = this.#deps;
    const { operation, request, payload } = resolved;
    if (backend.stateAge().isCutOff !== true || !freshness.allowsHere(operation, request, payload))
      return undefined;
    try {
      return (await backend.forward(request)).payload;
    } catch (error) {
      if (backend.forwardsAfter?.(error) === true) throw error;
      return await this.#refuseHere(resolved, error, why);
    }
  }

  async #refuseHere(resolved: ResolvedRequest, error: unknown, why: string): Promise<never> {
    const at = this.#refusedLoginOf(resolved);
    const refused = { ...resolved, policyPath: at?.path ?? '' };
    const failure = this.#deps.refusals.ofLogin(error, refused, why);
    this.#count(resolved, 'refused');
    await this.#auditRefusal(resolved, { audit: undefined, at }, failure);
    throw failure;
  }

  async handle(resolved: ResolvedRequest): Promise<Payload> {
    const { operation, request } = resolved;
    const { backend } = this.#deps;
    const audit = this.#auditOf(resolved);
    let isAudited = false;
    const auditRequest = async () => {
      if (!isAudited) await audit.request();
      isAudited = true;
    };
    try {
      const response = await this.#decide(resolved, auditRequest);
      // A retry of a successful login skips the transaction, so the request isn't recorded yet.
      await auditRequest();
      await audit.response(response);
      this.#count(resolved, 'let-in');
      return response;
    } catch (error) {
      const refusal = hasCode(error, 'auth.wrong-credentials')
        ? refusedLogin(operation.engine)
        : error;
      const proven = await provenRefusal(refusal, backend, request.signal);
      const at = this.#refusedLoginOf(resolved);
      const refused = { ...resolved, policyPath: at?.path ?? '' };
      const failure = this.#deps.refusals.ofLogin(proven, refused, failedCheck(error));
      this.#count(resolved, 'refused');
      await this.#auditRefusal(resolved, { audit: isAudited ? audit : undefined, at }, failure);
      if (mayMove(failure, operation, undefined)) return await this.#moved.move(request, failure);
      throw failure;
    }
  }

  #auditOf(resolved: ResolvedRequest): RequestAudit {
    let mount: MountRef | undefined;
    try {
      mount = this.#mountOf(resolved);
    } catch (error) {
      // The login itself fails with the same error. If it escaped here, it would not be recorded.
      rethrowUnless(error, ANY_CODE);
    }
    return this.#deps.auditor.of({ ...resolved, caller: undefined, mount });
  }

  #count({ operation }: ResolvedRequest, outcome: 'let-in' | 'refused'): void {
    this.#logins.add(1, { method: operation.engine ?? '', outcome });
  }

  async #decide(resolved: ResolvedRequest, beforeCommit: BeforeCommit): Promise<Payload> {
    const decided = await this.#guard.enter(resolved.request.remoteAddress);
    let isRefused = true;
    try {
      const mount = this.#mountOf(resolved);
      const response = await this.#guessed({ ...resolved, mount, beforeCommit });
      isRefused = false;
      return response;
    } catch (error) {
      // Errors of the node and limits of the tenant don't count as failed logins.
      isRefused =
        !(error instanceof StrongroomError) ||
        (error.traits.retry === 'never' && error.code !== 'namespace.over-limit');
      throw error;
    } finally {
      decided(!isRefused);
    }
  }

  /** Limits the number of attempts for methods that lock names out. */
  async #guessed(resolved: LoginRequest): Promise<Payload> {
    const { nowMs, mount, beforeCommit } = resolved;
    const lockout = lockoutOf(resolved, mount.tuning);
    if (lockout === undefined) return await this.#writes.run(resolved);
    const { name, rule } = lockout;
    using guess = await this.#lockout.enter({ mount, name }, { rule, nowMs });
    try {
      return await this.#writes.run({
        ...resolved,
        async beforeCommit(storage) {
          guess.right(storage);
          await beforeCommit(storage);
        },
      });
    } catch (error) {
      if (hasCode(error, 'auth.wrong-credentials')) await guess.wrong();
      throw error;
    }
  }

  /** Finds the auth method of a login, with errors that don't reveal which namespaces and mounts exist. */
  #mountOf({ namespace, operation, payload }: ResolvedRequest): MountRef {
    if (namespace.isAbsent === true || operation.engine === undefined)
      throw wrongCredentials(NO_METHOD);
    // A locked namespace is reported as such. Otherwise people would think that their password is wrong, and try until
    // they are locked out.
    requireUnlocked(namespace);
    try {
      return this.#deps.mounts.find(namespace, operation.mountPath(payload), operation.engine);
    } catch (error) {
      if (hasCode(error, 'mount.not-found')) throw wrongCredentials(NO_METHOD);
      throw error;
    }
  }

  /** Refused logins get short audit records, and only up to a certain rate. */
  async #auditRefusal(
    resolved: ResolvedRequest,
    {
      audit,
      at,
    }: { readonly audit: RequestAudit | undefined; readonly at: RefusedLogin | undefined },
    failure: unknown,
  ): Promise<void> {
    const { operation, namespace, request, nowMs } = resolved;
    if (failure instanceof StrongroomError && failure.code === 'audit.sink-failed') return;
    if (audit !== undefined) return await audit.response(undefined, failure);
    await this.#deps.auditor.refused(
      {
        operation: operation.name,
        namespace: namespace.path,
        request,
        nowMs,
        login: at,
      },
      failure,
    );
  }

  /** The path and role of a refused login; undefined for an unknown auth method, whose path is arbitrary text. */
  #refusedLoginOf(resolved: ResolvedRequest): RefusedLogin | undefined {
    const { operation, payload } = resolved;
    try {
      const mount = this.#mountOf(resolved);
      const name = operation.guessedName(payload);
      const who = name === undefined ? '' : `/${this.#deps.auditor.hash(name)}`;
      using storage = this.#deps.storage.view();
      // All fields of an external plug-in count as secret, also one that is called "role".
      const role = mount.plugin === undefined ? operation.roleOf(storage, mount, payload) : '';
      return { path: `${mount.path}/login${who}`, role };
    } catch {
      return undefined;
    }
  }
}

/** The same for every reason, so that it reveals neither names nor passwords. */
function refusedInOutage(cause: StrongroomError): StrongroomError {
  return new StrongroomError(
    cause.code,
    'Cannot log in: this node cannot reach the leader, and does not accept the login by itself. Check the name and password. The user must be among the outage roles, not be locked out, and need no second factor',
    { cause, details: { ...cause.details, because: 'outage' } },
  );
}
