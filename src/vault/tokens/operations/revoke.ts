import { hasCode, invalidRequest, StrongroomError } from '../../../lib/index.ts';
import { relativePath } from '../../namespaces/namespace-registry.ts';
import type { WriteContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { TokenHolder } from '../../records/caller.ts';
import { systemArea, systemKind } from '../../records/record-areas.ts';
import type { TokenRecord } from '../../records/token-record.ts';
import { isDamaged } from '../../storage/damaged.ts';
import { isBatchToken } from '../batch-token.ts';
import { replaceDamaged } from '../damaged-token.ts';
import {
  byTokenOrAccessor,
  findToken,
  locationOf,
  type NamedToken,
  type TokenDeps,
} from '../find-token.ts';
import * as messages from '../token-messages.ts';
import { badToken, locationOfAccessor, readToken } from '../token-store.ts';
import { putToken } from '../token-uses.ts';
import { findWrapped, wrappedArea } from '../wrapped-response.ts';

export function revokeOperations(deps: TokenDeps): readonly Operation[] {
  const revoke = (
    context: WriteContext,
    caller: TokenHolder,
    how: NonNullable<TokenRecord['revoked']>,
  ) => {
    if (caller.record.type === 'batch') throw invalidRequest('batch tokens cannot be revoked');
    const location = locationOf(caller);
    const record = readToken(context.storage, location);
    if (record === undefined) throw badToken();
    // From now on, the token and everything below it are refused. The records are deleted later.
    putToken(context.storage, location.namespace, location.hash, { ...record, revoked: how });
    context.afterCommit(deps.revoked);
    return {};
  };
  const named = (
    name: string,
    path: string,
    how: NonNullable<TokenRecord['revoked']>,
    sudo: boolean,
  ) =>
    defineOperation({
      name,
      summary:
        how === 'with-children'
          ? 'Revokes a token and all its children'
          : 'Revokes a token; its children become orphans',
      ...byTokenOrAccessor(path),
      capability: 'update',
      onlyRemoves: true,
      limitsGrowth: false,
      needsSudo: () => sudo,
      // If the token has already ended by itself, a script that revokes it has what it wants, as in Vault.
      doneWhen: { code: 'auth.bad-token', answer: { hadEnded: true } },
      request: messages.tokenRequest,
      response: messages.changeResponse,
      run: {
        kind: 'write',
        handle(context, request) {
          try {
            return revoke(context, findToken(deps, context, request), how);
          } catch (error) {
            const isUnreadable = hasCode(error, 'barrier.tampered') && how === 'with-children';
            if (isUnreadable && revokeDamaged(deps, context, request)) return {};
            if (!hasCode(error, 'auth.bad-token')) throw error;
            const wrapped = findWrapped(context, request);
            if (wrapped === undefined) {
              if (revokeExpired(deps, context, request)) return { hadEnded: true };
              const isInOtherNamespace =
                deps.authenticator.holderOf(request.token, context.nowMs) !== undefined;
              throw isInOtherNamespace ? wrongNamespace() : error;
            }
            // From now on, the wrapped response can't be opened.
            context.storage.delete(wrappedArea(context.namespace.uuid), [wrapped.accessor]);
            return {};
          }
        },
      },
    });
  return [
    named('token.revoke', 'auth/token/revoke', 'with-children', false),
    named('token.revokeOrphan', 'auth/token/revoke-orphan', 'leaving-orphans', true),
    defineOperation({
      name: 'token.revokeSelf',
      summary: 'Revokes the calling token and all its children',
      pathTemplate: 'auth/token/revoke-self',
      // A batch token is refused, which needs no leader.
      local: { by: 'caller', when: (_, { token = '' }) => isBatchToken(token) },
      capability: 'update',
      onlyRemoves: true,
      limitsGrowth: false,
      http: { responseForm: 'nothing' },
      request: messages.selfRequest,
      response: messages.changeResponse,
      run: {
        kind: 'write',
        handle: (context) => revoke(context, context.caller, 'with-children'),
      },
    }),
  ];
}

/** Revokes a token that has expired but is still stored, because its leases may be waiting for a cut-off region. */
function revokeExpired(
  { authenticator, revoked }: TokenDeps,
  context: WriteContext,
  { token, accessor }: NamedToken,
): boolean {
  const { storage, namespace, nowMs } = context;
  const holder =
    token === ''
      ? { namespace, hash: locationOfAccessor(storage, namespace, accessor).hash }
      : authenticator.explain(token, nowMs).holder;
  if (holder === undefined) return false;
  const record = readToken(storage, { namespace: holder.namespace.uuid, hash: holder.hash });
  if (record === undefined || record.revoked !== undefined) return false;
  const endMs = authenticator.endOf(record);
  if (endMs === 0 || endMs > nowMs) return false;
  if (relativePath(namespace, holder.namespace) === undefined) {
    if (record.deferredUntilMs !== undefined) throw wrongNamespace();
    return false;
  }
  // Its children have expired with it, and would be valid again as orphans.
  putToken(storage, holder.namespace.uuid, holder.hash, { ...record, revoked: 'with-children' });
  context.afterCommit(revoked);
  return true;
}

/** Revokes a token of the request's namespace if its own record is damaged. @returns whether it was. */
function revokeDamaged(
  deps: TokenDeps,
  context: WriteContext,
  { token, accessor }: NamedToken,
): boolean {
  const { storage, namespace } = context;
  const hash =
    token === ''
      ? locationOfAccessor(storage, namespace, accessor).hash
      : deps.authenticator.hash(token);
  if (!isDamaged(storage, systemArea(namespace.uuid, systemKind.token), [hash])) return false;
  replaceDamaged(storage, { namespace: namespace.uuid, hash });
  context.afterCommit(deps.revoked);
  return true;
}

/** The error for a token of another namespace. It is still valid, so the caller must not believe that it has ended. */
function wrongNamespace(): StrongroomError {
  return invalidRequest(
    'Cannot revoke the token: it belongs to another namespace; send the request there',
  );
}
