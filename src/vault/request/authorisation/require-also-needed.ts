import type { AlsoNeeded } from '../../plugin/operations/also-needed.ts';
import type { AclQuestion } from '../../policy/acl.ts';
import type { Controlled } from '../../policy/policy-rule.ts';
import { refusedQuestion } from '../../policy/refused-question.ts';
import type { Caller } from '../../records/caller.ts';
import { permissionDenied } from '../../tokens/authenticator.ts';
import { PolicyRefusal } from '../../tokens/policy-refusal.ts';
import type { ResolvedRequest } from '../resolved-request.ts';
import { pathForPolicies } from './authorise.ts';

/**
 * Checks the further rights that a request needs. All approvals are requested at once.
 * @throws StrongroomError `auth.permission-denied`, `auth.approval-needed`
 */
export function requireAlsoNeeded(
  { request, operation, namespace, policyPath }: ResolvedRequest,
  caller: Caller,
  { access, approval }: AlsoNeeded,
): void {
  // A request is approved in the caller's namespace, where the names of a tenant's groups mean other people.
  if (approval !== undefined && caller.withoutGuestRights !== undefined) throw permissionDenied();
  const controls: Controlled[] = approval === undefined ? [] : [approval];
  for (const { path, anyOf, isApprovalOnly } of access) {
    const questions = anyOf.map(
      (capability): AclQuestion => ({
        path: pathForPolicies(caller, namespace, path),
        capability,
        sudo: false,
        // The wrapping limits of these paths don't apply, because the response doesn't contain their data.
        wrapMs: 'any',
        isUse: true,
        // A read has no parameters. Those of a write are checked by the secret guard, once the handler knows them.
        parameters: () => ({}),
        ...(capability === 'read' ? {} : { fields: operation.parameterFields }),
      }),
    );
    // An agent may use what its person can read.
    for (const { acl, bound } of caller.acl.sides) {
      if (questions.some((question) => acl.allows(question))) continue;
      const refusals = questions.flatMap((question) => refusedQuestion(acl, question) ?? []);
      const waiting = refusals.find(({ because }) => because === 'approval');
      const [first] = refusals;
      if (waiting?.grant?.controlled !== undefined)
        controls.push({ ...waiting.grant.controlled, factors: waiting.factors });
      else if (first !== undefined && isApprovalOnly !== true)
        throw new PolicyRefusal({ ...first, ...(bound === undefined ? {} : { bound }) });
    }
  }
  const factors = controls.flatMap((control) => control.factors);
  if (factors.length === 0) return;
  const ttlMs = Math.min(...controls.map((control) => control.ttlMs || Number.POSITIVE_INFINITY));
  const rule: Controlled = {
    capabilities: ['use'],
    ttlMs: Number.isFinite(ttlMs) ? ttlMs : 0,
    factors,
    ...(controls.some(({ needsReason }) => needsReason === true) ? { needsReason: true } : {}),
  };
  if (request.approved?.isApproved(factors, rule) !== true) throw approvalNeeded(policyPath, rule);
}

function approvalNeeded(path: string, controlled: Controlled): PolicyRefusal {
  return new PolicyRefusal({
    path,
    asked: { path },
    capability: 'use',
    sudo: false,
    because: 'approval',
    grant: {
      path,
      policies: [],
      capabilities: new Set(),
      limits: undefined,
      wrappedOnly: false,
      controlled,
    },
    factors: controlled.factors,
    fields: { lacking: [], refused: [], deniedAs: [] },
    isListable: false,
  });
}
