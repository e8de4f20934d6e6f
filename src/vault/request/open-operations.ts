import { addressOfPeer, hasCode, invariant, isLoopback, type Payload } from '../../lib/index.ts';
import type { VaultRequest } from '../contract/vault.ts';
import type { CallContext } from '../plugin/operations/contexts.ts';
import { neededCapability, type Operation } from '../plugin/operations/define-operation.ts';
import { unlessUnreadable } from '../storage/unreadable.ts';
import type { RequestDeps } from './request-deps.ts';
import { type ResolvedRequest, withRevision } from './resolved-request.ts';

/** Handles status, init, unseal and join. They must work before the keyring, and thus any token, is available. */
export async function handleOpen(
  deps: RequestDeps,
  operation: Operation,
  request: VaultRequest,
  payload: Payload,
): Promise<Payload> {
  const { run } = operation;
  invariant(run.kind === 'node', 'An anonymous operation outside an engine has no storage', {
    operation: operation.name,
  });
  const { backend, auditor } = deps;
  if (run.at === 'leader' && !backend.isLeader()) return (await backend.forward(request)).payload;
  const uuid = run.finishesLoginIn?.(payload);
  const loginNamespace = uuid && unlessUnreadable(() => deps.namespaces.byUuid(uuid));
  const resolved: ResolvedRequest = {
    request,
    operation,
    payload,
    namespace: loginNamespace ?? deps.namespaces.resolve(''),
    policyPath: operation.policyPath(payload),
    nowMs: deps.clock.wallMs(),
  };
  // Health checks come every second and reveal nothing, so they aren't recorded. Key shares are, although a sealed node
  // can only hash with a temporary key, because people are accountable for a break-glass unseal.
  const audit =
    operation.effect === 'write' ? auditor.of({ ...resolved, caller: undefined }) : undefined;
  if (audit !== undefined) await audit.request();
  if (operation.name === 'seal.status') deps.freshness.noteState(request);
  try {
    const response = withRevision(
      await run.handle(callContext(deps, resolved), payload),
      operation.response['revision'] === undefined ? undefined : backend.store.revision,
    );
    if (audit !== undefined) await audit.response(response);
    return response;
  } catch (error) {
    if (audit !== undefined) await audit.response(undefined, error);
    throw error;
  }
}

/** The context for operations that another part of the node answers. */
export function callContext(deps: RequestDeps, resolved: ResolvedRequest): CallContext {
  const { request, nowMs } = resolved;
  return {
    log: deps.log,
    signal: request.signal,
    nowMs,
    token: request.token,
    remoteAddress: request.remoteAddress,
    correlationId: request.correlationId,
    requestId: request.requestId,
    namespacePath: request.namespace,
    isTrusted: () => isTrusted(deps, resolved),
  };
}

function isTrusted(
  { records, authenticator }: RequestDeps,
  { operation, request, policyPath, nowMs }: ResolvedRequest,
): boolean {
  try {
    records.barrier();
  } catch (error) {
    if (!hasCode(error, 'cluster.restoring'))
      return isLoopback(addressOfPeer(request.remoteAddress));
    // A token cannot be checked during a restore. Its holder must retry, or would take hidden slots for none.
    if (request.token) throw error;
    return false;
  }
  const caller = request.token === undefined ? undefined : authenticator.find(request.token, nowMs);
  if (caller === undefined || caller.namespace.path !== '') return false;
  return caller.acl.allows({
    path: policyPath,
    capability: neededCapability(operation, true),
    sudo: false,
    parameters: () => ({}),
  });
}
