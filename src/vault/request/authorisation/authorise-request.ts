import { hasCode, invalidRequest } from '../../../lib/index.ts';
import {
  notFound as namespaceNotFound,
  requireUnlocked,
} from '../../namespaces/namespace-registry.ts';
import type { Caller } from '../../records/caller.ts';
import type { MountRef } from '../../records/mount-record.ts';
import { checkPolicyPath } from '../../storage/paths.ts';
import type { RequestDeps } from '../request-deps.ts';
import type { AnonymousRequest, AuthorisedRequest, ResolvedRequest } from '../resolved-request.ts';
import { authorise, storedPaths } from './authorise.ts';
import { requireAlsoNeeded } from './require-also-needed.ts';
import { withGuestRights } from './with-guest-rights.ts';

/** Finds out whether a request is the retry of one that succeeded, and so has created the existing record itself. */
export interface EarlierWrites {
  wasMade(request: ResolvedRequest & { readonly caller: Caller }): boolean;
}

/** Finds the mount that a request is for, and whether its caller may do that there. @throws StrongroomError */
export function authoriseRequest(
  deps: RequestDeps,
  resolved: ResolvedRequest,
  caller: Caller,
  writes: EarlierWrites,
): AuthorisedRequest {
  // Nearly all requests are for the namespace of their token.
  if (caller.identity === undefined || caller.namespace.path === resolved.namespace.path)
    return authoriseAs(deps, resolved, caller, writes);
  return withGuestRights(deps, resolved, caller, (as) => authoriseAs(deps, resolved, as, writes));
}

function authoriseAs(
  deps: RequestDeps,
  resolved: ResolvedRequest,
  caller: Caller,
  writes: EarlierWrites,
): AuthorisedRequest {
  const { request, operation, namespace, payload, policyPath, nowMs } = resolved;
  // Only authentication shows that a tenant's group has let the caller in.
  const overRate = caller.guest && deps.tenants.requests.enter(operation, request, namespace);
  if (overRate !== undefined) throw overRate;
  // These errors are thrown only after the check of the policies, so that callers without permissions don't learn
  // which namespaces and mounts exist.
  let mount: MountRef | undefined;
  let missing: unknown;
  if (namespace.isAbsent === true) missing = namespaceNotFound();
  else if (operation.engine !== undefined) {
    try {
      mount = deps.mounts.find(namespace, operation.mountPath(payload), operation.engine);
    } catch (error) {
      const split = splitAtMount(deps, resolved);
      if (split !== undefined) return authoriseAs(deps, split, caller, writes);
      missing = error;
    }
  }
  const { dependsOnStored, part } = authorise({
    operation,
    caller,
    namespace,
    policyPath,
    askedPath: request.askedPath,
    otherPaths: storedPaths({ operation, payload, namespace, mount }, (find) => {
      using storage = deps.storage.authorising().view();
      return find(storage);
    }),
    request: payload,
    wrapMs: request.wrapMs,
    approved: request.approved,
    exists: () => {
      if (operation.engine !== undefined && mount === undefined) return false;
      using storage = deps.storage.authorising().view();
      return operation.exists(storage, mount, payload, namespace);
    },
    wasMade: () => writes.wasMade({ ...resolved, caller }),
  });
  if (missing !== undefined) throw missing;
  if (!operation.runsWhenLocked) requireUnlocked(namespace);
  if (operation.rootNamespaceOnly && namespace.path !== '') {
    throw invalidRequest(
      `Cannot run ${operation.name} in a namespace: it concerns the whole cluster`,
    );
  }
  if (operation.alsoNeeds !== undefined) {
    using storage = deps.storage.authorising().view();
    const needed = operation.alsoNeeds(payload, { storage, namespace, mount });
    requireAlsoNeeded(resolved, caller, needed);
  }
  // The fields are written out, because a spread would cost more than the rest of this function.
  return {
    request,
    operation,
    payload,
    namespace,
    policyPath,
    nowMs,
    caller,
    mount,
    dependsOnStored,
    part,
  };
}

/**
 * Resolves a request that needs no token. Undefined if no such engine is mounted. The request is then authorised like
 * all others, so that unauthenticated clients don't learn which mounts exist.
 */
export function resolveAnonymous(
  deps: RequestDeps,
  resolved: ResolvedRequest,
): AnonymousRequest | undefined {
  const { operation, namespace, payload } = resolved;
  if (namespace.isAbsent === true) return undefined;
  let mount: MountRef | undefined;
  try {
    if (operation.engine !== undefined)
      mount = deps.mounts.find(namespace, operation.mountPath(payload), operation.engine);
  } catch (error) {
    if (hasCode(error, 'mount.not-found')) return undefined;
    throw error;
  }
  requireUnlocked(namespace);
  return { ...resolved, caller: undefined, mount, dependsOnStored: false };
}

/** The same request with mount and path split correctly, if the client has split them in the wrong place. */
function splitAtMount(deps: RequestDeps, resolved: ResolvedRequest): ResolvedRequest | undefined {
  const { operation, namespace, payload } = resolved;
  const { mount, path } = payload;
  if (typeof mount !== 'string' || typeof path !== 'string') return undefined;
  const split = deps.mounts.split(namespace, { mount, path });
  if (split === undefined) return undefined;
  const request = { ...payload, ...split };
  // Policies are always checked for the real mount and path.
  return {
    ...resolved,
    payload: request,
    policyPath: checkPolicyPath(operation.policyPath(request)),
  };
}
