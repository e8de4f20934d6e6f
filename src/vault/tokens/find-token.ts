import { invalidRequest } from '../../lib/index.ts';
import type { Counter } from '../../lib/telemetry/index.ts';
import type { OperationPaths } from '../mounts/operation-paths.ts';
import { relativePath } from '../namespaces/namespace-registry.ts';
import type { ReadContext } from '../plugin/operations/contexts.ts';
import type { Caller } from '../records/caller.ts';
import type { TokenRecord } from '../records/token-record.ts';
import type { Authenticator } from './authenticator.ts';
import { badToken, locationOfAccessor, type TokenLocation } from './token-store.ts';

export interface TokenDeps {
  readonly authenticator: Authenticator;
  /** The operations that are available at each path. */
  readonly paths: OperationPaths;
  /** Starts the removal of revoked tokens. */
  readonly revoked: () => void;
  /** Counts tokens whose records were removed. */
  readonly ended: Counter;
}

/** The policy paths of an operation on a token. As in Vault, naming it by accessor has its own. */
export function byTokenOrAccessor(path: string) {
  return { pathTemplate: path, namedBy: { token: path, accessor: `${path}-accessor` } };
}

/** The token that a request names, which must be of this namespace or one below it. */
export function findToken(
  deps: TokenDeps,
  context: Pick<ReadContext, 'namespace' | 'nowMs' | 'storage'>,
  request: { readonly token: string; readonly accessor: string },
): { readonly location: TokenLocation; readonly record: TokenRecord; readonly caller: Caller } {
  const { namespace, nowMs, storage } = context;
  if ((request.token === '') === (request.accessor === '')) {
    throw invalidRequest(
      'The request must name exactly one token: name it by "token" or by "accessor", not both',
    );
  }
  const caller =
    request.token === ''
      ? deps.authenticator.findByHash(
          locationOfAccessor(storage, namespace, request.accessor).hash,
          namespace,
          nowMs,
        )
      : deps.authenticator.find(request.token, nowMs);
  if (caller === undefined || relativePath(namespace, caller.namespace) === undefined)
    throw badToken();
  return { location: locationOf(caller), record: caller.record, caller };
}

export function locationOf(caller: Caller): TokenLocation {
  return { namespace: caller.namespace.uuid, hash: caller.hash };
}
