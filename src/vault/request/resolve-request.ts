import { type Payload, StrongroomError } from '../../lib/index.ts';
import type { VaultRequest } from '../contract/vault.ts';
import { requireHere } from '../namespaces/moved-namespaces.ts';
import { checkMessage } from '../plugin/messages/message.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import { checkPolicyPath } from '../storage/paths.ts';
import type { RequestDeps } from './request-deps.ts';
import type { ResolvedRequest } from './resolved-request.ts';

/** Wraps the error about a malformed request, which is found before the caller is known. */
export class Malformed extends Error {}

/** Checks a request's message against its declaration. @throws Malformed */
export function checkedPayload(operation: Operation, request: VaultRequest): Payload {
  try {
    return checkMessage(operation.request, request.payload);
  } catch (error) {
    throw asMalformed(error);
  }
}

/** Looks up the namespace and the policy path of a request. @throws Malformed */
export function resolveRequest(
  { namespaces, clock }: RequestDeps,
  operation: Operation,
  request: VaultRequest,
  payload: Payload,
): ResolvedRequest {
  try {
    const namespace = namespaces.find(request.namespace);
    requireHere(namespace, operation.effect);
    return {
      request,
      operation,
      payload,
      namespace,
      policyPath: checkPolicyPath(operation.policyPath(payload)),
      nowMs: clock.wallMs(),
    };
  } catch (error) {
    throw asMalformed(error);
  }
}

/** Wraps an error that every other node would report too. */
function asMalformed(error: unknown): unknown {
  if (!(error instanceof StrongroomError) || error.traits.retry !== 'never') return error;
  return new Malformed('The request is malformed', { cause: error });
}
