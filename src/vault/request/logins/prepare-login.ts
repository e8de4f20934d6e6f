import { hasCode, mayBeApplied, type StrongroomError } from '../../../lib/index.ts';
import { isUnproven } from '../../../replication/regions/index.ts';
import type { VaultRequest } from '../../contract/vault.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import { forwardToLeader, type RequestDeps, type RunRequest } from '../request-deps.ts';
import { resolveRequest } from '../resolve-request.ts';
import { mayIssueHere } from '../routing/unchecked-state.ts';
import type { Logins } from './logins.ts';

/**
 * Prepares a login that a node may decide without the leader. If the leader is lost on the way, the node decides again.
 * That is safe even if the leader has executed the login, because this node writes nothing, and nobody has the first token.
 */
export function prepareLogin(
  deps: RequestDeps,
  logins: Logins,
  operation: Operation,
  onLeader: RunRequest,
): RunRequest {
  const { backend, freshness, clock } = deps;
  const isForPeople = operation.local?.needsOwnRoles === true;
  const onFollower: RunRequest = isForPeople
    ? (request) => forwardToLeader(deps, request)
    : hereOrAtLeader(deps, logins, operation);
  const route: RunRequest = (request, payload) =>
    (backend.isLeader() ? onLeader : onFollower)(request, payload);
  const withFallback: RunRequest = async (request, payload) => {
    let firstFailure: StrongroomError | undefined;
    for (;;) {
      const isTriedHere = !isForPeople && !backend.isLeader() && backend.stateAge().inOutage;
      try {
        return await route(request, payload);
      } catch (error) {
        // The first attempt may have spent a secret id, so a refusal of the second proves nothing.
        if (firstFailure !== undefined && mayBeApplied(firstFailure) && !isLeaderLost(error))
          throw firstFailure;
        if (isTriedHere || !isLeaderLost(error) || backend.forwardsAfter?.(error)) throw error;
        const { stalenessMs, outageMs } = freshness.limitsOf(operation, request, payload);
        if (outageMs <= stalenessMs && !backend.stateAge().inOutage) throw error;
        const isBack = (await backend.reconnects?.(request.signal)) === true;
        // Vault's command line does not retry by itself.
        if (isBack && firstFailure === undefined) {
          firstFailure = error;
          continue;
        }
        const mayDecide =
          backend.stateAge().inOutage && freshness.allowsHere(operation, request, payload);
        if (!mayDecide || clock.undecidedJump?.() !== undefined) throw error;
        const resolved = resolveRequest(deps, operation, request, payload);
        return await logins.handleWithoutLeader(resolved, error);
      }
    }
  };
  return (request, payload) => (freshness.isSet ? withFallback : route)(request, payload);
}

/** Decides a login here if the client accepts this node's state and nothing has to be written. */
function hereOrAtLeader(deps: RequestDeps, logins: Logins, operation: Operation): RunRequest {
  return async (request, payload) => {
    const mayDecide =
      deps.backend.decidesLogins === true ||
      acceptsStale(request) ||
      deps.freshness.allowsHere(operation, request, payload);
    const response =
      mayDecide && mayIssueHere(deps)
        ? await logins.handleHere(resolveRequest(deps, operation, request, payload))
        : undefined;
    return response ?? (await forwardToLeader(deps, request));
  };
}

/** Whether the client wants a response from this node, even if its state is a little behind. */
function acceptsStale({ consistency }: VaultRequest): boolean {
  return (
    consistency !== undefined &&
    consistency.kind !== 'linearizable' &&
    consistency.toLeader === undefined
  );
}

function isLeaderLost(error: unknown): error is StrongroomError {
  return hasCode(error, 'raft.outcome-unknown', 'replication.outcome-unknown') || isUnproven(error);
}
