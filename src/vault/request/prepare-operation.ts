import type { Consistency, VaultRequest } from '../contract/vault.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import { FOR_LEADER } from './authorisation/caller-check.ts';
import type { TurnBudget } from './backpressure/turn-budget.ts';
import type { Logins } from './logins/logins.ts';
import { prepareLogin } from './logins/prepare-login.ts';
import { handleOpen } from './open-operations.ts';
import { prepareRead, type RunDeps } from './prepare-read.ts';
import { forwardToLeader, type RequestDeps, type RunRequest } from './request-deps.ts';
import { resolveRequest } from './resolve-request.ts';
import { type AllowedRequest, runsOnLeader } from './resolved-request.ts';
import { holdDuringJump } from './routing/hold-during-jump.ts';
import { runWithRecheck } from './routing/recheck.ts';
import { mayIssueHere } from './routing/unchecked-state.ts';
import { prepareLocalWrite } from './writes/local-writes.ts';
import { runAudited } from './writes/run-audited.ts';

const LINEARIZABLE: Consistency = { kind: 'linearizable' };
const EVENTUAL: Consistency = { kind: 'eventual' };
/** Joins, unseals and recoveries never wait for the voters to judge the time, because they bring voters back. */
const REPAIRS = /^(cluster|seal|recovery)\./;

export interface OperationDeps extends RunDeps {
  readonly logins: Logins;
  /** Logins wait apart, so that other requests aren't queued behind a rush. */
  readonly loginTurns: TurnBudget;
}

/**
 * Prepares the function that runs the requests of one operation. Everything that follows from the declaration is
 * decided here, once: whether it needs a token, which node runs it, and how fresh the state must be.
 */
export function prepareOperation(
  deps: RequestDeps,
  runParts: OperationDeps,
  operation: Operation,
): RunRequest {
  const route = prepareRoute(deps, runParts, operation);
  if (operation.run.kind !== 'login') return route;
  // The wait comes first, so that no check of the seal, the clock or the namespace is older than it.
  return (request, payload) =>
    runParts.loginTurns.enter()?.then(() => route(request, payload)) ?? route(request, payload);
}

function prepareRoute(
  deps: RequestDeps,
  runParts: OperationDeps,
  operation: Operation,
): RunRequest {
  const { run, access, engine } = operation;
  if (access === 'anonymous' && engine === undefined && run.kind === 'node') {
    const open: RunRequest = (request, payload) => handleOpen(deps, operation, request, payload);
    const isHeld =
      run.at === 'leader' && operation.effect === 'write' && !REPAIRS.test(operation.name);
    return isHeld ? holdDuringJump(deps, operation, open) : open;
  }
  const here = atAnsweringNode(deps, operation, onThisNode(deps, runParts, operation));
  if (!runsOnLeader(operation)) return here;
  if (run.kind === 'login' && run.onAnyNode !== undefined)
    return holdDuringJump(deps, operation, prepareLogin(deps, runParts.logins, operation, here));
  const onFollower = writeOnFollower(deps, runParts, operation);
  const route: RunRequest = (request, payload) =>
    (deps.backend.isLeader() ? here : onFollower)(request, payload);
  const held = holdDuringJump(deps, operation, route);
  if (!needsProofFirst(operation)) return held;
  return async (request, payload) => {
    if (deps.backend.isLeader()) await deps.backend.freshen(LINEARIZABLE, request.signal);
    return await held(request, payload);
  };
}

/**
 * Whether a majority must confirm the leader before the operation runs. These may succeed without a commit, for example
 * if a lease exists only at the next leader. A proof afterwards would be too late for their effects outside the log.
 */
function needsProofFirst({ run, capability }: Operation): boolean {
  return run.kind === 'procedure' || (run.kind === 'node' && capability === 'delete');
}

/** Forwards a request that names another node, and runs all others here. */
function atAnsweringNode(
  { backend, records }: RequestDeps,
  { answeredBy }: Operation,
  here: RunRequest,
): RunRequest {
  return (request, payload) => {
    const only = answeredBy?.(payload);
    if (only !== undefined && only !== backend.node && backend.forwardTo !== undefined)
      return backend.forwardTo(only, request).then((response) => response.payload);
    // Throws if the node is sealed, before anything is looked up.
    records.barrier();
    return here(request, payload);
  };
}

function onThisNode(deps: RequestDeps, runParts: OperationDeps, operation: Operation): RunRequest {
  const { run } = operation;
  if (run.kind === 'read') {
    const read = prepareRead(deps, runParts, operation, run);
    return underRule(deps, operation, read, read);
  }
  if (run.kind === 'login')
    return (request, payload) =>
      runParts.logins.handle(resolveRequest(deps, operation, request, payload));
  const runChecked = (request: VaultRequest, allowed: AllowedRequest | typeof FOR_LEADER) =>
    allowed === FOR_LEADER ? forwardToLeader(deps, request) : runAudited(deps, runParts, allowed);
  const checkAndRun: RunRequest = (request, payload) => {
    const checked = runParts.callers.check(resolveRequest(deps, operation, request, payload));
    return checked instanceof Promise
      ? checked.then((allowed) => runChecked(request, allowed))
      : runChecked(request, checked);
  };
  if (run.kind === 'node' && run.answersWhenCutOff === true && operation.capability === 'none')
    return learningOfToken(deps, checkAndRun);
  // Any local state will do for the leader, and for operations that must answer when the node is cut off.
  if (run.kind !== 'node' || run.at === 'leader' || run.answersWhenCutOff === true)
    return checkAndRun;
  return async (request, payload) => {
    const { backend, freshness } = deps;
    if (backend.stateAge().inOutage && freshness.allowsHere(operation, request, payload)) {
      const admitted = await freshness.admit(operation, request, payload, EVENTUAL);
      return await checkAndRun(
        { ...request, admitted: { ...admitted, mayRecheck: false } },
        payload,
      );
    }
    await backend.freshen(request.consistency ?? EVENTUAL, request.signal);
    return await checkAndRun(request, payload);
  };
}

/** For an operation that any valid token may call: only a token that may have just been issued needs the leader. */
function learningOfToken(
  { authenticator, backend, clock }: RequestDeps,
  run: RunRequest,
): RunRequest {
  return async (request, payload) => {
    const { token, signal } = request;
    if (
      token &&
      authenticator.find(token, clock.wallMs()) === undefined &&
      !backend.stateAge().inOutage
    )
      await backend.freshen(LINEARIZABLE, signal);
    return await run(request, payload);
  };
}

/** Runs `local` on the state that the operator's consistency setting allows, or `usual` if it allows none. */
function underRule(
  deps: RequestDeps,
  operation: Operation,
  local: RunRequest,
  usual: RunRequest,
): RunRequest {
  if (operation.local === undefined) return usual;
  const { freshness } = deps;
  return (request, payload) => {
    // A read needs a proof anyway, and falls back if an outage begins meanwhile. A write just goes to the leader.
    const applies =
      operation.run.kind === 'read'
        ? freshness.limitsOf(operation, request, payload).outageMs > 0
        : freshness.allowsHere(operation, request, payload);
    if (!applies) return usual(request, payload);
    return runWithRecheck(deps, operation, request, payload, (admitted) =>
      local({ ...request, admitted }, payload),
    );
  };
}

function writeOnFollower(
  deps: RequestDeps,
  { callers }: RunDeps,
  operation: Operation,
): RunRequest {
  const forward: RunRequest = (request) => forwardToLeader(deps, request);
  if (operation.local === undefined) return forward;
  const local = underRule(deps, operation, prepareLocalWrite(deps, callers, operation), forward);
  return (request, payload) => (mayIssueHere(deps) ? local : forward)(request, payload);
}
