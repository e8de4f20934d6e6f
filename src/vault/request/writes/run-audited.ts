import {
  afterWrite,
  hasCode,
  mayBeApplied,
  type Payload,
  StrongroomError,
  sliceCount,
} from '../../../lib/index.ts';
import type { Traffic, TrafficContext } from '../../core-operations/traffic/traffic.ts';
import { permits } from '../../plugin/operations/guarded-action.ts';
import { mayNeedConsent, permitFor } from '../authorisation/consented.ts';
import type { TurnBudget } from '../backpressure/turn-budget.ts';
import { callContext } from '../open-operations.ts';
import type { RequestDeps } from '../request-deps.ts';
import { type AllowedRequest, errorForCaller, withRevision } from '../resolved-request.ts';
import { type MovedRequests, mayMove } from '../routing/moved-requests.ts';
import { confirmAuthority } from './commit-checks.ts';
import { provenRefusal } from './proven-refusal.ts';
import { warnOfRegions } from './warn-of-regions.ts';
import type { WriteRunner } from './write-runner.ts';

export interface AuditedRunDeps {
  readonly writes: WriteRunner;
  readonly moved: MovedRequests;
  readonly turns: TurnBudget;
  readonly traffic: Traffic;
}

/** Runs an allowed request that may change something: it is recorded before it runs, and its response afterwards. */
export async function runAudited(
  deps: RequestDeps,
  { writes, moved, turns, traffic }: AuditedRunDeps,
  allowed: AllowedRequest,
): Promise<Payload> {
  const { request, operation, caller, payload } = allowed;
  const { run, doneWhen } = operation;
  const { auditor, backend } = deps;
  const audit = auditor.of(allowed);
  const checkedAt = sliceCount();
  await audit.request();
  let response: Payload;
  try {
    const turn = turns.enter();
    if (turn !== undefined) await turn;
    const confirming = confirmAuthority(deps, allowed);
    if (confirming !== undefined) await confirming;
    // The retry of a request that has succeeded gets its first response, although the consent is used up.
    const permit =
      mayNeedConsent(deps, allowed) && !writes.wasMade(allowed)
        ? await permitFor(deps, allowed)
        : undefined;
    audit.consent = permit?.consent;
    if (run.kind === 'node') {
      const context: TrafficContext = { ...callContext(deps, allowed), traffic };
      const result = await permits.run(permit, () => run.handle(context, payload));
      response = withRevision(result, backend.store.revision);
    } else if (permit === undefined) response = await writes.run(allowed, checkedAt);
    else response = await permits.run(permit, () => writes.run(allowed, checkedAt));
    if (allowed.part !== undefined) response = allowed.part.limit(response);
  } catch (error) {
    const proven =
      run.kind === 'write' ? await provenRefusal(error, backend, request.signal) : error;
    let failure = errorForCaller(deps, proven, allowed);
    // A record that only this node lacks would be valid again after its repair.
    if (doneWhen !== undefined && hasCode(failure, doneWhen.code))
      await backend.whenChecked?.(request.signal).catch((unchecked: unknown) => {
        failure = unchecked;
      });
    if (doneWhen !== undefined && hasCode(failure, doneWhen.code)) {
      response = withRevision(doneWhen.answer, backend.store.revision);
      if (backend.regions?.isWatching === true) await warnOfRegions(deps, allowed);
      await audit.response(response);
      return response;
    }
    await audit.response(undefined, failure).catch((unrecorded: unknown) => {
      // A failing sink must not hide an unknown outcome.
      throw failure instanceof StrongroomError && mayBeApplied(failure) ? failure : unrecorded;
    });
    if (request.approved === undefined && mayMove(failure, operation, caller))
      return moved.move(request, failure);
    throw failure;
  }
  if (backend.regions?.isWatching === true) await warnOfRegions(deps, allowed);
  try {
    await audit.response(response);
  } catch (error) {
    throw operation.repeat === 'always' ? error : afterWrite(error);
  }
  backend.deliveries?.answered(allowed, response);
  return response;
}
