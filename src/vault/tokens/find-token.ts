import { invalidRequest } from '../../lib/index.ts';
import type { Counter } from '../../lib/telemetry/index.ts';
import type { OperationPaths } from '../mounts/operation-paths.ts';
import { relativePath } from '../namespaces/namespace-registry.ts';
import type { ReadContext } from '../plugin/operations/contexts.ts';
import { whenRulesReady } from '../policy-store/index.ts';
import type { Caller, TokenHolder } from '../records/caller.ts';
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

type Finding = Pick<ReadContext, 'namespace' | 'nowMs' | 'storage'>;

export interface NamedToken {
  readonly token: string;
  readonly accessor: string;
}

/** The token that a request names, which must be of this namespace or one below it. It compiles no policy. */
export function findToken(
  { authenticator }: TokenDeps,
  context: Finding,
  request: NamedToken,
): TokenHolder {
  const { namespace, nowMs } = context;
  const hash = hashOfAccessor(context, request);
  if (hash === undefined) return within(context, authenticator.holderOf(request.token, nowMs));
  const record = authenticator.validRecord(hash, namespace, nowMs);
  return within(context, record && { record, hash, namespace });
}

/** Like `findToken`, with the token's identity and policies. It pauses while large policies are compiled. */
export function findCaller(
  { authenticator }: TokenDeps,
  context: Finding,
  request: NamedToken,
): Promise<Caller> {
  const { namespace, nowMs } = context;
  return whenRulesReady(() => {
    const hash = hashOfAccessor(context, request);
    if (hash === undefined) return within(context, authenticator.find(request.token, nowMs));
    return within(context, authenticator.findByHash(hash, namespace, nowMs));
  });
}

export function locationOf({ namespace, hash }: TokenHolder): TokenLocation {
  return { namespace: namespace.uuid, hash };
}

/** The hash of the token whose accessor a request has; undefined if it has the token itself. */
function hashOfAccessor(
  { storage, namespace }: Finding,
  { token, accessor }: NamedToken,
): string | undefined {
  if ((token === '') === (accessor === '')) {
    throw invalidRequest(
      'The request must name exactly one token: name it by "token" or by "accessor", not both',
    );
  }
  return token === '' ? locationOfAccessor(storage, namespace, accessor).hash : undefined;
}

function within<Found extends TokenHolder>(
  { namespace }: Finding,
  found: Found | undefined,
): Found {
  if (found === undefined || relativePath(namespace, found.namespace) === undefined)
    throw badToken();
  return found;
}
