import {
  hex,
  invariant,
  KeyedMutex,
  type Payload,
  StrongroomError,
  sliceCount,
  unreachable,
} from '../../../lib/index.ts';
import { greatestAgeMs } from '../../../replication/regions/index.ts';
import type { VaultRequest, VaultResponse } from '../../contract/vault.ts';
import { activePerson } from '../../identity/active-person.ts';
import type { CurrentGrant, ProofContext } from '../../plugin/logins/proof.ts';
import type {
  DelegatedRequest,
  LoginContext,
  ProcedureContext,
} from '../../plugin/operations/contexts.ts';
import type { BoundRun } from '../../plugin/operations/operation-run.ts';
import { countedRoleOf, type QuotaGate } from '../../rate-limits/quota-gate.ts';
import type { Caller } from '../../records/caller.ts';
import { tenantOf } from '../../records/namespace-record.ts';
import { MountStorage } from '../../storage/mount-storage.ts';
import type { StorageTransaction } from '../../storage/storage.ts';
import type { RunOutcome, TransactionRunner } from '../../storage/transaction-runner.ts';
import { issueToken, type LoginIssuer } from '../../tokens/issue-token.ts';
import { HandlerContext, WritingContext } from '../handler-context.ts';
import { Proofs, type Proven } from '../logins/proofs.ts';
import { Renewals } from '../logins/renewals.ts';
import type { RequestDeps } from '../request-deps.ts';
import {
  type AllowedRequest,
  type LoginRequest,
  type ResolvedRequest,
  withRevision,
} from '../resolved-request.ts';
import { type CheckDeps, CommitChecks, isAuthorised } from './commit-checks.ts';
import { GrowthGuard } from './growth-guard.ts';
import { openReceipt, type ReceiptOwner, scopedRequestId, sealReceipt } from './receipts.ts';
import { kindsByWrite, SettingWrite } from './setting-writes.ts';
import { storedId } from './stored-id.ts';

type Identified = ResolvedRequest & { readonly caller?: Caller | undefined };

/** Gives an auth method its storage, and the function that issues its token. */
export type Issuing = (
  storage: StorageTransaction,
  issuer: LoginIssuer,
) => Pick<LoginContext, 'storage' | 'issueToken'>;

type Login = LoginRequest & { readonly issuing?: Issuing };

const issuingAtLeader: Issuing = (storage, issuer) => ({
  storage,
  issueToken: (grant) => issueToken(storage, issuer, grant),
});

/**
 * Runs writes, logins and procedures, each with its `CommitChecks`. The retry of a successful request gets the first
 * response.
 */
export class WriteRunner {
  readonly #deps: RequestDeps;
  readonly #runner: TransactionRunner;
  readonly #latches = new KeyedMutex();
  readonly #quotas: QuotaGate | undefined;
  readonly #checkDeps: CheckDeps;
  readonly #settings: ReturnType<typeof kindsByWrite>;
  readonly #proofs: Proofs;
  readonly #renewals: Renewals;
  readonly #handle: (request: VaultRequest) => Promise<VaultResponse>;

  /**
   * @param handle runs requests that procedures delegate.
   * @param quotas absent on a node that doesn't lead, whose runner commits nothing and runs no procedures.
   */
  constructor(
    deps: RequestDeps,
    runner: TransactionRunner,
    handle: (request: VaultRequest) => Promise<VaultResponse>,
    quotas?: QuotaGate,
  ) {
    this.#quotas = quotas;
    this.#handle = handle;
    const growth = new GrowthGuard(deps.backend);
    this.#checkDeps = { deps, growth, writes: this, mayCommit: quotas !== undefined };
    this.#settings = kindsByWrite(deps.settings);
    this.#proofs = new Proofs(deps);
    this.#renewals = new Renewals(deps);
    this.#deps = deps;
    this.#runner = runner;
  }

  /** @param checkedAt the `sliceCount` when the caller was authorised. */
  run(resolved: AllowedRequest | Login, checkedAt = sliceCount()): Promise<Payload> {
    const renewal = isAuthorised(resolved) ? this.#renewals.of(resolved) : undefined;
    if (renewal === undefined) return this.#run(resolved, checkedAt);
    // The renewal check runs before the latch is taken, so that a hanging directory only delays its own users.
    const request = { ...resolved, namespace: renewal.namespace, mount: renewal.mount };
    const check = (c: ProofContext) => renewal.check(c);
    return this.#proofs.with(request, check, (proven) => this.#run(resolved, checkedAt, proven));
  }

  async #run(
    resolved: AllowedRequest | Login,
    checkedAt: number,
    proven?: Proven<(storage: StorageTransaction) => CurrentGrant>,
  ): Promise<Payload> {
    const scoped = requestIdOf(resolved);
    let requestId: Uint8Array | undefined;
    const latch = latchOf(resolved);
    const turn = latch === undefined ? undefined : this.#latches.acquire(latch);
    if (turn !== undefined) await turn;
    try {
      const { requestAgeMs = 0 } = resolved.request;
      const { store } = this.#deps.backend;
      // Only for a retry can there be an earlier attempt that this node doesn't know yet.
      if (requestAgeMs > 0 && store.recalling !== undefined) await store.recalling;
      requestId = scoped && storedId(this.#deps, scoped);
      // The receipt is looked up inside the latch, so that a retry waits for the first attempt, and before the handler,
      // whose check-and-set would fail the second time.
      const previous = requestId && store.receiptOf(requestId);
      if (requestId !== undefined && previous !== undefined) {
        return this.#replayed(resolved, requestId, previous);
      }
      if (requestId !== undefined && store.mayHaveForgotten(requestId, requestAgeMs))
        throw forgotten(resolved.operation.name);
      const { run, name } = resolved.operation;
      const checks = new CommitChecks(this.#checkDeps, resolved, checkedAt);
      checks.hasWaited = turn !== undefined || proven !== undefined;
      const starting = checks.beforeStart();
      if (starting !== undefined) await starting;
      if ('beforeCommit' in resolved) return await this.#login(resolved, requestId, checks);
      const kinds = this.#settings.get(name);
      const setting = kinds && new SettingWrite(this.#deps, kinds, resolved);
      switch (run.kind) {
        case 'write': {
          // The transaction is awaited in this function, because every additional async function costs another promise.
          let context: WritingContext | undefined;
          const work = (storage: StorageTransaction) => {
            const known = new WritingContext(this.#deps, resolved, storage);
            known.growthBytesMax = checks.growthBytesMax;
            context = known;
            if (setting !== undefined)
              return setting.write(known, (payload) => run.handle(known, payload));
            if (proven === undefined) return run.handle(known, resolved.payload);
            return proven.requireSame(storage).then(() => {
              const grant = proven.found(storage);
              return run.handle(known, resolved.payload, grant);
            });
          };
          const outcome = await this.#runner.run<Payload>(work, {
            tenant: tenantOf(resolved.namespace),
            signal: resolved.request.signal,
            requestId,
            receipt: this.#receiptMaker(resolved, requestId),
            checks,
          });
          context?.followUp();
          return this.#responseOf(outcome, resolved, requestId);
        }
        case 'procedure':
          return await this.#runProcedure(resolved, run, requestId, checks, setting);
        case 'read':
        case 'login':
        case 'node':
          throw new StrongroomError('node.internal', `${name} is not a write`);
        default:
          return unreachable(run);
      }
    } finally {
      if (latch !== undefined) this.#latches.release(latch);
    }
  }

  /** Whether an earlier attempt succeeded and its response is still known. */
  wasMade(resolved: Identified): boolean {
    const requestId = requestIdOf(resolved);
    return (
      requestId !== undefined &&
      this.#deps.backend.store.receiptOf(storedId(this.#deps, requestId)) !== undefined
    );
  }

  /** Runs a login, after querying other servers if necessary. The retry of a successful one never gets here. */
  async #login(
    resolved: Login,
    requestId: Uint8Array | undefined,
    checks: CommitChecks,
  ): Promise<Payload> {
    const { operation, payload } = resolved;
    const { run } = operation;
    invariant(run.kind === 'login', 'Only a login has no caller', { operation: operation.name });
    if (!('prove' in run))
      return this.#decide(resolved, requestId, checks, (context) => run.handle(context, payload));
    checks.hasWaited = true;
    return this.#proofs.with(
      resolved,
      (c) => run.prove(c, payload),
      ({ found, requireSame }) =>
        this.#decide(resolved, requestId, checks, async (context) => {
          await requireSame(context.storage);
          return found(context);
        }),
    );
  }

  async #decide(
    resolved: Login,
    requestId: Uint8Array | undefined,
    checks: CommitChecks,
    decide: (context: LoginContext) => Payload | Promise<Payload>,
  ): Promise<Payload> {
    const { namespace, mount, nowMs, request } = resolved;
    const { authenticator, random, log, records, freshness } = this.#deps;
    const { remoteAddress } = request;
    const hasRule = greatestAgeMs(freshness.ruleOf(mount)) > 0;
    const issuer = { authenticator, namespace, mount, random, nowMs, remoteAddress, hasRule };
    const isNamed = resolved.operation.guessedName(resolved.payload) !== undefined;
    const work = async (storage: StorageTransaction) => {
      const countedRole = countedRoleOf(records, () =>
        resolved.operation.roleOf(storage, mount, resolved.payload),
      );
      const issuing = (resolved.issuing ?? issuingAtLeader)(storage, issuer);
      const response = await decide({
        storage: new MountStorage(issuing.storage, mount.area(0)),
        log,
        signal: request.signal,
        nowMs,
        namespace,
        mount,
        random,
        remoteAddress,
        clientCertificates: request.clientCertificates ?? [],
        isReadOnly: resolved.issuing !== undefined,
        activePerson: (home, id) => activePerson(storage, home, id),
        issueToken: (grant) =>
          issuing.issueToken({
            ...grant,
            ...(countedRole === undefined ? {} : { countedRole }),
            ...(isNamed && grant.alias !== undefined ? { loginName: grant.alias.name } : {}),
          }),
      });
      await resolved.beforeCommit(storage);
      return response;
    };
    const outcome = await this.#runner.run<Payload>(work, {
      tenant: tenantOf(namespace),
      signal: request.signal,
      requestId,
      receipt: this.#receiptMaker(resolved, requestId),
      checks,
    });
    return this.#responseOf(outcome, resolved, requestId);
  }

  async #runProcedure(
    resolved: AllowedRequest,
    run: Extract<BoundRun, { readonly kind: 'procedure' }>,
    requestId: Uint8Array | undefined,
    checks: CommitChecks,
    setting: SettingWrite | undefined,
  ): Promise<Payload> {
    const { request, operation } = resolved;
    const makeReceipt = this.#receiptMaker(resolved, requestId);
    let revision: number = this.#deps.backend.store.revision;
    const transact: ProcedureContext['transact'] = async (work, options) => {
      const responseOf = options?.answer;
      let attempt: WritingContext | undefined;
      const watched: typeof work = (storage) => {
        if (setting === undefined) return work(storage);
        attempt = new WritingContext(this.#deps, resolved, storage);
        attempt.growthBytesMax = checks.growthBytesMax;
        return setting.transact(attempt, () => work(storage));
      };
      const outcome = await this.#runner.run(watched, {
        tenant: tenantOf(resolved.namespace),
        signal: request.signal,
        checks,
        ...(responseOf === undefined || makeReceipt === undefined
          ? {}
          : { requestId, receipt: (result) => makeReceipt(responseOf(result)) }),
      });
      if (outcome.kind === 'replayed') {
        throw new StrongroomError(
          'raft.outcome-unknown',
          `The result of ${operation.name} is not known here: an earlier attempt succeeded, retry`,
        );
      }
      attempt?.followUp();
      revision = outcome.revision;
      checks.hasCommitted ||= outcome.isUncommitted !== true;
      return outcome;
    };
    const delegate: ProcedureContext['delegate'] = async (delegated) =>
      (await this.#handle(delegatedRequest(resolved, delegated))).payload;
    const checkAgain = (known: Partial<typeof operation>) => {
      using storage = this.#deps.storage.view();
      checks.requireAllowed({ ...operation, ...known }, storage);
    };
    const requireAllowed: ProcedureContext['requireAllowed'] = ({ exists, needsSudo }) =>
      checkAgain({ checksExistence: false, exists: () => exists, needsSudo: () => needsSudo });
    const requireCarried: ProcedureContext['requireCarried'] = (...items) => {
      const carried = operation.carriedParameters(items);
      if (Object.keys(carried).length === 0) return;
      checkAgain({ parameters: (sent) => ({ ...operation.parameters(sent), ...carried }) });
    };
    const context = Object.assign(new HandlerContext(this.#deps, resolved, undefined), {
      correlationId: request.correlationId,
      transact,
      delegate,
      requireAllowed,
      requireCarried,
      recordDelivery: this.#deps.recordDelivery,
      admitCredentials: (wanted: object, source?: object) =>
        setting?.protection?.admitCredentials(wanted, source),
      admitLease: () => this.#quotas?.admitLease(operation, request, resolved.payload),
    });
    let { payload } = resolved;
    if (setting !== undefined) {
      using storage = this.#deps.storage.view();
      payload = await setting.admit(new HandlerContext(this.#deps, resolved, storage));
    }
    const response = await run.handle(context, payload);
    return withRevision(response, revision);
  }

  #receiptMaker(
    owner: ReceiptOwner,
    requestId: Uint8Array | undefined,
  ): ((response: Payload) => Uint8Array) | undefined {
    if (requestId === undefined) return undefined;
    return (response) => sealReceipt(this.#deps.records.barrier(), owner, requestId, response);
  }

  #responseOf(
    outcome: RunOutcome<Payload>,
    owner: ReceiptOwner,
    requestId: Uint8Array | undefined,
  ): Payload {
    if (outcome.kind === 'done') return withRevision(outcome.result, outcome.revision);
    invariant(requestId !== undefined, 'Only requests with an id are replayed');
    return this.#replayed(owner, requestId, outcome);
  }

  #replayed(
    owner: ReceiptOwner,
    requestId: Uint8Array,
    previous: { readonly revision: number; readonly receipt: Uint8Array | undefined },
  ): Payload {
    const barrier = this.#deps.records.barrier();
    const response = openReceipt(barrier, owner, requestId, previous.receipt);
    return withRevision(response, previous.revision);
  }
}

/** Builds a delegated request, with the client's address, trace and deadline, but only the new credentials. */
function delegatedRequest(
  { request, namespace }: AllowedRequest,
  {
    operation,
    payload,
    token,
    clientCertificates,
    asCallerIn,
    undeleted,
    isRepair,
  }: DelegatedRequest,
): VaultRequest {
  const { correlationId, traceparent, traceId, remoteAddress, signal } = request;
  return {
    operation,
    payload,
    token: asCallerIn === undefined ? token : request.token,
    // An approved request has its caller instead of a token. Its approval covers no further request.
    approved: asCallerIn &&
      request.approved && { caller: request.approved.caller, isApproved: () => false },
    clientCertificates,
    undeleted,
    isRepair,
    namespace: (asCallerIn ?? namespace).path,
    requestId: undefined,
    consistency: undefined,
    correlationId,
    traceparent,
    traceId,
    remoteAddress,
    signal,
  };
}

/** The error for a retry whose first attempt may be forgotten. Repeating it could overwrite a newer value. */
function forgotten(operation: string): StrongroomError {
  return new StrongroomError(
    'raft.outcome-unknown',
    `It is no longer known whether an earlier attempt at ${operation} succeeded: request ids are stored for a minute. Read the current state before you retry`,
    { details: { isFinal: true } },
  );
}

/** The internal form of the client's request id; undefined if there is none. */
function requestIdOf(resolved: Identified): Uint8Array | undefined {
  const { requestId } = resolved.request;
  if (requestId === undefined || requestId.length === 0) return undefined;
  const { operation, payload, namespace, caller } = resolved;
  return scopedRequestId({
    requestId,
    tokenHash: caller?.hash ?? '',
    namespace,
    operation,
    payload,
  });
}

/** The latch of a write. Writes with the same one run one after the other, which avoids conflicts in the store. */
function latchOf(resolved: AllowedRequest | LoginRequest): string | undefined {
  const { mount, operation, payload, namespace, policyPath } = resolved;
  // Logins and new certificates are independent of each other. Only a retry has to wait for its first attempt.
  if ('beforeCommit' in resolved || operation.makesNew) return retryLatch(resolved);
  if (operation.queue !== undefined) return `queue ${operation.queue} ${namespace.path}`;
  const path = payload['path'];
  if (typeof path === 'string' && mount !== undefined) {
    return `${namespace.path}:${mount.path}:${path}`;
  }
  // A write whose path names no record, such as creating a token, can't conflict either.
  if (operation.run.kind === 'write' && !namesRecord(operation.pathTemplate)) {
    return retryLatch(resolved);
  }
  return `${namespace.path}:${policyPath}`;
}

/** The latch that makes a retry wait for its first attempt: the request id, if there is one. */
function retryLatch({ request: { requestId } }: ResolvedRequest): string | undefined {
  return requestId === undefined ? undefined : `request:${hex(requestId)}`;
}

function namesRecord(pathTemplate: string): boolean {
  return pathTemplate.replace('{mount}', '').includes('{');
}
