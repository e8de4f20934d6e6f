import { hasCode, type Payload } from '../../../lib/index.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import { TransactionRunner } from '../../storage/transaction-runner.ts';
import { type CallerCheck, FOR_LEADER } from '../authorisation/caller-check.ts';
import { forwardToLeader, type RequestDeps, type RunRequest } from '../request-deps.ts';
import { resolveRequest } from '../resolve-request.ts';
import { errorForCaller } from '../resolved-request.ts';
import { requireFinal } from '../routing/recheck.ts';
import { WriteRunner } from './write-runner.ts';

class AttemptedCommit extends Error {}

/**
 * Prepares a write that usually stores nothing, such as issuing a `no_store` certificate, for a node that doesn't lead.
 * Nothing can be committed here. If the handler tries, its result is discarded, and the leader gets the request.
 */
export function prepareLocalWrite(
  deps: RequestDeps,
  callers: CallerCheck,
  operation: Operation,
): RunRequest {
  const refuse = () => Promise.reject(new AttemptedCommit());
  let writes: WriteRunner | undefined;
  return async (request, payload) => {
    writes ??= new WriteRunner(deps, new TransactionRunner(deps.storage, refuse), refuse);
    // A request id would have to be stored.
    const withoutId = { ...request, requestId: undefined };
    const allowed = await callers.check(resolveRequest(deps, operation, withoutId, payload));
    if (allowed === FOR_LEADER) return await forwardToLeader(deps, request);
    let response: Payload;
    try {
      response = await writes.run(allowed);
    } catch (error) {
      if (
        error instanceof AttemptedCommit ||
        hasCode(error, 'hsm.not-configured', 'store.disk-full')
      )
        return await forwardToLeader(deps, request);
      // No newer state changes what a batch token can do with itself.
      if (operation.local?.by === 'mount') requireFinal(deps, allowed.request, error);
      const failure = errorForCaller(deps, error, allowed);
      await deps.auditor.of(allowed).both(undefined, failure);
      throw failure;
    }
    await deps.auditor.of(allowed).both(response);
    return response;
  };
}
