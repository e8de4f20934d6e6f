import type { Payload } from '../../../lib/index.ts';
import type { VaultRequest } from '../../contract/vault.ts';
import type { RequestOnBehalf } from '../../core-operations/approvals/approval-deps.ts';
import {
  readByApprovers,
  withSafeAddresses,
} from '../../core-operations/approvals/read-by-approvers.ts';
import type { CallContext, ReadContext } from '../../plugin/operations/contexts.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import type { RefusedQuestion } from '../../policy/refused-question.ts';
import { checkPolicyPath } from '../../storage/paths.ts';
import { PolicyRefusal, withoutApproval } from '../../tokens/policy-refusal.ts';
import { hashedJson } from '../audit-records/audit-hash.ts';
import { HandlerContext } from '../handler-context.ts';
import type { RequestDeps } from '../request-deps.ts';
import { authoriseRequest } from './authorise-request.ts';

type Sender = Pick<CallContext, 'signal' | 'correlationId' | 'remoteAddress'>;

/** Why a person's policies forbid a request made on their behalf, if they do. @throws StrongroomError */
export function authoriseOnBehalf(
  deps: RequestDeps,
  inName: RequestOnBehalf,
  nowMs: number,
): RefusedQuestion | undefined {
  const { operation, payload, namespace, approved } = inName;
  const request = requestOnBehalf(inName, {
    signal: new AbortController().signal,
    correlationId: '',
    remoteAddress: '',
  });
  const policyPath = checkPolicyPath(operation.policyPath(payload));
  const resolved = { request, operation, payload, namespace, policyPath, nowMs };
  try {
    authoriseRequest(deps, resolved, approved.caller(), { wasMade: () => false });
    return undefined;
  } catch (error) {
    if (error instanceof PolicyRefusal) return error.question;
    throw error;
  }
}

/** The context in which the caller's own read would run. One that needs approval or wrapping is refused. @throws StrongroomError */
export function readingContext(
  deps: RequestDeps,
  c: ReadContext,
  operation: Operation,
  payload: Payload,
): ReadContext {
  const { namespace, signal, remoteAddress, nowMs } = c;
  const sender = { signal, remoteAddress, correlationId: '' };
  const request = requestOnBehalf({ operation, payload, namespace }, sender);
  const policyPath = checkPolicyPath(operation.policyPath(payload));
  const resolved = { request, operation, payload, namespace, policyPath, nowMs };
  try {
    const allowed = authoriseRequest(deps, resolved, c.caller, { wasMade: () => false });
    return new HandlerContext(deps, allowed, c.storage);
  } catch (error) {
    throw withoutApproval(error);
  }
}

/** The request as the person would send it. It has no token, because the approval by others identifies them. */
export function requestOnBehalf(
  {
    operation,
    payload,
    namespace,
    approved,
  }: Omit<RequestOnBehalf, 'approved'> & Pick<VaultRequest, 'approved'>,
  { signal, correlationId, remoteAddress }: Sender,
): VaultRequest {
  return {
    operation: operation.name,
    payload,
    namespace: namespace.path,
    approved,
    token: undefined,
    requestId: undefined,
    consistency: undefined,
    correlationId,
    remoteAddress,
    signal,
  };
}

/** A request's fields as JSON for its approvers. */
export function detailsForApprovers(
  { auditor, random }: RequestDeps,
  { request }: Operation,
  payload: Payload,
): string {
  // Each digest has its own salt, which is discarded, so equal values can't be recognised.
  const digestOf = (value: string | Uint8Array) =>
    auditor.hash(Buffer.concat([random.bytes(32), Buffer.from(value)]));
  return hashedJson(readByApprovers(request), withSafeAddresses(payload, digestOf), digestOf);
}
