import { hasCode, type Payload, throwIfAborted } from '../../lib/index.ts';
import type { Consistency } from '../contract/vault.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import { type BoundRun, NEEDS_WRITE } from '../plugin/operations/operation-run.ts';
import { writingRead } from '../plugin/operations/writing-read.ts';
import { tenantOf } from '../records/namespace-record.ts';
import { type CallerCheck, FOR_LEADER } from './authorisation/caller-check.ts';
import type { ResponseBudget } from './backpressure/response-budget.ts';
import { HandlerContext } from './handler-context.ts';
import { forwardToLeader, type RequestDeps, type RunRequest } from './request-deps.ts';
import { resolveRequest } from './resolve-request.ts';
import { type AllowedRequest, errorForCaller, withRevision } from './resolved-request.ts';
import { Recheck, requireFinal } from './routing/recheck.ts';
import { type AuditedRunDeps, runAudited } from './writes/run-audited.ts';

const LINEARIZABLE: Consistency = { kind: 'linearizable' };

type Read = Extract<BoundRun, { readonly kind: 'read' }>;
type Found = Payload | typeof NEEDS_WRITE;

export interface RunDeps extends AuditedRunDeps {
  readonly callers: CallerCheck;
  readonly answers: ResponseBudget;
}

/**
 * Prepares the function that runs a read on this node's state, once that is as fresh as the caller wants. It is one
 * async function, because each further one would cost every read a promise.
 */
export function prepareRead(
  deps: RequestDeps,
  runParts: RunDeps,
  operation: Operation,
  read: Read,
): RunRequest {
  const { backend, auditor } = deps;
  const { callers, turns, answers } = runParts;
  return async (request, payload) => {
    if (request.admitted === undefined)
      await backend.freshen(request.consistency ?? LINEARIZABLE, request.signal);
    // Many requests may have waited for the same index, so they are spread over turns of the event loop.
    const turn = turns.enter();
    if (turn !== undefined) await turn;
    const admission = answers.enter();
    if (admission !== undefined) await admission;
    throwIfAborted(request.signal);
    const checked = callers.check(resolveRequest(deps, operation, request, payload));
    const allowed = checked instanceof Promise ? await checked : checked;
    if (allowed === FOR_LEADER) return await forwardToLeader(deps, request);
    let response: Found;
    try {
      const found = runHandler(deps, read, allowed);
      response = found instanceof Promise ? await found : found;
    } catch (error) {
      return await afterFailure(deps, allowed, error);
    }
    // The request is not audited here, because it will be as a write.
    if (response === NEEDS_WRITE) return await runAsWrite(deps, runParts, allowed);
    // Failed items of a batch may need a newer version of the key.
    if (
      allowed.request.admitted?.mayRecheck === true &&
      operation.http?.statusOf?.(response, payload) !== undefined
    )
      throw new Recheck();
    const release = answers.hold(response);
    try {
      await auditor.of(allowed).both(response);
    } finally {
      release();
    }
    backend.deliveries?.answered(allowed, response);
    return response;
  };
}

/** Runs the handler on a view of the state, which stays open until the handler has finished. */
function runHandler(
  deps: RequestDeps,
  read: Read,
  allowed: AllowedRequest,
): Found | Promise<Found> {
  const storage = deps.storage.view({
    tenant: tenantOf(allowed.namespace),
    signal: allowed.request.signal,
  });
  let isPending = false;
  try {
    const { part, payload } = allowed;
    const context = new HandlerContext(deps, allowed, storage);
    const found =
      part === undefined ? read.handle(context, payload) : part.read(read, context, payload);
    if (!(found instanceof Promise)) return atRevision(found, storage.revision);
    isPending = true;
    return found
      .then((later: Found) => atRevision(later, storage.revision))
      .finally(() => storage[Symbol.dispose]());
  } finally {
    if (!isPending) storage[Symbol.dispose]();
  }
}

function atRevision(found: Found, revision: number): Found {
  return found === NEEDS_WRITE ? found : withRevision(found, revision);
}

/** Records a read that has failed, unless another process or node can still answer it. */
async function afterFailure(
  deps: RequestDeps,
  allowed: AllowedRequest,
  error: unknown,
): Promise<Payload> {
  const { backend, auditor } = deps;
  if (backend.forwardsAfter?.(error) === true) throw error;
  // The leader may have the HSM. If not, it reports the error.
  if (hasCode(error, 'hsm.not-configured') && !backend.isLeader())
    return await forwardToLeader(deps, allowed.request);
  requireFinal(deps, allowed.request, error);
  const failure = errorForCaller(deps, error, allowed);
  await auditor.of(allowed).both(undefined, failure);
  throw failure;
}

function runAsWrite(
  deps: RequestDeps,
  runParts: AuditedRunDeps,
  allowed: AllowedRequest,
): Promise<Payload> {
  const { request, operation } = allowed;
  return deps.backend.isLeader()
    ? runAudited(deps, runParts, { ...allowed, operation: writingRead(operation) })
    : forwardToLeader(deps, { ...request, needsWrite: true });
}
