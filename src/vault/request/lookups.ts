import { ANY_CODE, hasCode, rethrowUnless } from '../../lib/index.ts';
import type { Vault } from '../contract/vault.ts';
import { auditedHeadersOf } from '../core-operations/audit-api/header-record.ts';
import { WrappingKey } from '../core-operations/wrapping/wrapping-key.ts';
import { resolvePath } from '../namespaces/namespace-in-path.ts';
import { neededRule } from '../plugin/operations/needed-rule.ts';
import { tenantOf } from '../records/namespace-record.ts';
import { UNREADABLE, unlessUnreadable } from '../storage/unreadable.ts';
import type { RequestDeps } from './request-deps.ts';

type Lookups = Pick<
  Vault,
  | 'ruleFor'
  | 'locationOf'
  | 'mountOf'
  | 'markOf'
  | 'signWrapped'
  | 'auditedHeaders'
  | 'knows'
  | 'tenantOfToken'
  | 'learnsOf'
>;

/** What the API looks up around a request. If the state cannot be read, the request itself reports that. */
export function lookups(deps: RequestDeps): Lookups {
  const { operations, backend, records, namespaces, authenticator, freshness, clock } = deps;
  return {
    ruleFor(name, request) {
      const operation = operations.get(name);
      return operation && neededRule(operation, request);
    },
    locationOf(namespace, path) {
      try {
        return resolvePath(deps, namespace, path);
      } catch (error) {
        rethrowUnless(error, [...UNREADABLE, 'request.invalid']);
        const isClosed = hasCode(error, 'seal.sealed', 'cluster.restoring');
        return { namespace, path, mounted: undefined, ...(isClosed ? { closedBy: error } : {}) };
      }
    },
    mountOf: (namespace, path) => mountOf(deps, namespace, path),
    // A vault that is not set up has no key for marks, and denies permission.
    markOf: (text) => unlessUnreadable(() => authenticator.markOf(text), 'auth.permission-denied'),
    signWrapped: (claims) => unlessUnreadable(() => WrappingKey.of(records.barrier()).sign(claims)),
    auditedHeaders: (valueOf) =>
      unlessUnreadable(() => auditedHeadersOf(records, deps.auditor.hash, valueOf)),
    knows(token) {
      try {
        return authenticator.holderOf(token, clock.wallMs()) !== undefined;
      } catch (error) {
        // The caller is not authenticated, so they must not learn why their token cannot be checked.
        rethrowUnless(error, ANY_CODE);
        return false;
      }
    },
    tenantOfToken(token) {
      try {
        const namespace = authenticator.namespaceOf(token, clock.wallMs());
        return namespace && tenantOf(namespace);
      } catch (error) {
        // The request itself reports why its token cannot be checked.
        rethrowUnless(error, ANY_CODE);
        return undefined;
      }
    },
    async learnsOf(token, signal, namespace) {
      if (backend.barrier() === undefined) return false;
      if (freshness.isSet) {
        // A signed token is unknown until it is verified, which needs no other node.
        await authenticator.prepare(token, namespaces.find(namespace), clock.wallMs());
        if (this.knows(token)) return true;
        if (backend.stateAge().isCutOff === true) return false;
      }
      await backend.freshen({ kind: 'linearizable' }, signal);
      await authenticator.prepare(token, namespaces.find(namespace), clock.wallMs());
      return this.knows(token);
    },
  };
}

export function mountOf(
  deps: Pick<RequestDeps, 'namespaces' | 'mounts'>,
  namespace: string,
  path: string,
) {
  return unlessUnreadable(() => {
    const found = deps.namespaces.find(namespace);
    return found.isAbsent === true ? undefined : deps.mounts.mountOf(found, path);
  }, 'request.invalid');
}
