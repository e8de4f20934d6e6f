import type { Uuid } from '../../../barrier/index.ts';
import { hex } from '../../../lib/index.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { pluginError } from '../../plugin/plugin-errors.ts';
import { describeProgress } from './approvable-request.ts';
import { type ApprovalDeps, finderIn } from './approval-deps.ts';
import {
  type ApprovalRequest,
  currentState,
  readApprovalRequest,
  unmetFactors,
} from './approval-request.ts';

/**
 * Finds a request by its accessor, in the target namespace or in the caller's, whose policies may cover the namespaces
 * below it. @throws StrongroomError `approval.not-found`
 */
export function requireApprovalRequest(
  {
    storage,
    namespace,
    caller,
    nowMs,
  }: Pick<ReadContext, 'storage' | 'namespace' | 'caller' | 'nowMs'>,
  accessor: string,
): { readonly approval: ApprovalRequest; readonly home: Uuid } {
  for (const { uuid: home } of [namespace, caller.namespace]) {
    const approval = readApprovalRequest(storage, home, accessor);
    if (approval === undefined || isOver(approval, nowMs)) continue;
    // Rights in one namespace don't apply to requests about another.
    if (home === namespace.uuid) return { approval, home };
    // A tenant's group gives no right to the requests of others that are stored above.
    const isOwn = approval.asked.entityId === caller.identity?.id;
    if (approval.namespace === hex(namespace.uuid) && (isOwn || !caller.withoutGuestRights))
      return { approval, home };
  }
  throw pluginError('approval.not-found', 'Cannot find the request: none has this accessor');
}

export function describeRequest(
  deps: ApprovalDeps,
  home: Uuid,
  accessor: string,
  approval: ApprovalRequest,
  nowMs: number,
) {
  const find = finderIn(deps, home);
  const unmet = unmetFactors(approval, approval.factors, find, nowMs);
  const { operation, capability, path, details, reason, endsAtMs } = approval;
  return {
    accessor,
    state: isOver(approval, nowMs) ? 'expired' : currentState(approval, find, nowMs),
    operation,
    capability,
    path,
    details,
    reason,
    ...describeProgress(approval),
    factors: approval.factors.map((factor) => ({
      name: factor.name,
      groups: [...factor.groupNames, ...factor.groupIds],
      approvals: factor.approvals,
      isMet: !unmet.includes(factor),
    })),
    endsAtMs,
    appliedAtMs: approval.appliedAtMs ?? 0,
  };
}

function isOver({ payload, endsAtMs }: ApprovalRequest, nowMs: number): boolean {
  return payload !== undefined && endsAtMs <= nowMs;
}
