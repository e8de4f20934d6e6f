import type { VaultRequest } from '../../contract/vault.ts';
import type { Capability } from '../../policy/policy-rule.ts';
import type { Caller } from '../../records/caller.ts';
import { CallerRights } from '../../tokens/caller-rights.ts';
import type { RequestDeps } from '../request-deps.ts';

/** A path that belongs to no operation, and the capability that it would need. */
export interface RefusedPath {
  readonly path: string;
  readonly capability: Capability;
}

/**
 * Returns the error for a caller whose policies allow nothing at a path. It has an id, like every other refusal,
 * because a missing id would reveal what exists.
 *
 * @returns `error` itself if the policies allow the request.
 */
export function refusalAt(
  deps: RequestDeps,
  { path, capability }: RefusedPath,
  request: Pick<VaultRequest, 'namespace' | 'token' | 'correlationId' | 'remoteAddress'>,
  error: unknown,
): unknown {
  const { authenticator, namespaces, refusals, clock } = deps;
  const nowMs = clock.wallMs();
  const namespace = namespaces.find(request.namespace);
  const refused = { operation: { name: 'http' }, namespace, policyPath: path, request, nowMs };
  let caller: Caller | undefined;
  try {
    caller = authenticator.authenticate(request.token, namespace, nowMs);
    const guest = authenticator.guests.callerIn(caller, namespace);
    new CallerRights({ caller: guest, namespace, wrapMs: undefined }).demand(path, capability);
    return error;
  } catch (refusal) {
    return caller === undefined
      ? refusals.ofUnauthenticated(refusal, refused, authenticator)
      : refusals.ofCaller(refusal, { ...refused, caller });
  }
}
