import { hasCode } from '../../../lib/index.ts';
import { pageOf } from '../../plugin/messages/common-fields.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Caller } from '../../records/caller.ts';
import { systemArea, systemKind } from '../../records/record-areas.ts';
import { unlessDamaged } from '../../storage/damaged.ts';
import { describedToken } from '../describe-token.ts';
import { byTokenOrAccessor, findCaller, locationOf, type TokenDeps } from '../find-token.ts';
import { ownName } from '../known-name.ts';
import { isLiving, livingPage } from '../living-tokens.ts';
import * as messages from '../token-messages.ts';
import { locationOfAccessor, readToken } from '../token-store.ts';
import { findWrapped, isWrappedAccessor, wrappedArea } from '../wrapped-response.ts';

export function lookupOperations(deps: TokenDeps): readonly Operation[] {
  return [
    defineOperation({
      name: 'token.lookup',
      summary: 'Shows the properties of a token',
      ...byTokenOrAccessor('auth/token/lookup'),
      capability: 'update',
      request: messages.tokenRequest,
      response: messages.lookupResponse,
      run: {
        kind: 'read',
        async handle(context, request) {
          try {
            const caller = await findCaller(deps, context, request);
            return {
              ...describeForLookup(deps, context, caller),
              namespace: caller.namespace.path,
              token: request.token,
            };
          } catch (error) {
            const wrapped = hasCode(error, 'auth.bad-token') && findWrapped(context, request);
            if (!wrapped) throw error;
            return { ...describeWrapped(wrapped, context), token: request.token };
          }
        },
      },
    }),
    defineOperation({
      name: 'token.lookupSelf',
      summary: 'Shows the properties of the calling token',
      pathTemplate: 'auth/token/lookup-self',
      local: { by: 'caller' },
      capability: 'read',
      request: messages.selfRequest,
      response: messages.lookupResponse,
      run: {
        kind: 'read',
        handle: (context) => ({
          ...describeForLookup(deps, context, context.caller),
          namespace: context.caller.namespace.path,
        }),
      },
    }),
    defineOperation({
      name: 'token.listAccessors',
      summary: 'Lists the accessors of all tokens of the namespace',
      pathTemplate: 'auth/token/accessors',
      capability: 'list',
      needsSudo: () => true,
      request: messages.listAccessorsRequest,
      response: messages.listAccessorsResponse,
      run: {
        kind: 'read',
        async handle({ storage, namespace, nowMs }, request) {
          const page = pageOf(request);
          const accessors = systemArea(namespace.uuid, systemKind.accessor);
          const exists = (accessor: string) =>
            unlessDamaged(() => {
              const { hash } = locationOfAccessor(storage, namespace, accessor);
              return isLiving(deps.authenticator, namespace, hash, nowMs);
            }) !== false;
          // A sorted page begins after the same name in both lists. Unsorted, wrapping tokens follow the others.
          const { after = '', ...first } = page;
          const isInWrapped = request.anyOrder && isWrappedAccessor(after);
          const ofTokens = isInWrapped
            ? { names: [], more: false }
            : await livingPage(
                (listedPage) => storage.list(accessors, [], listedPage),
                page,
                exists,
              );
          if (request.anyOrder && ofTokens.more) return { accessors: ofTokens.names, more: true };
          const ofWrapped = request.anyOrder && !isInWrapped ? first : page;
          const lists = [ofTokens, await storage.list(wrappedArea(namespace.uuid), [], ofWrapped)];
          const found = lists.flatMap(({ names }) => names);
          if (!request.anyOrder) found.sort();
          const more = lists.some((list) => list.more) || found.length > page.limit;
          return { accessors: found.slice(0, page.limit), more };
        },
      },
    }),
  ];
}

function describeForLookup(deps: TokenDeps, context: ReadContext, seen: Caller) {
  // The record is read from the view, so that uses and renewals match the revision of the response.
  const record = readToken(context.storage, locationOf(seen)) ?? seen.record;
  const expiresAtMs = deps.authenticator.endOf(record);
  return {
    ...describedToken(record, expiresAtMs, context.nowMs, seen.identity),
    path: record.loginName === undefined ? record.path : `${record.path}/${record.loginName}`,
    displayName: record.displayName,
    name: ownName({ ...seen, record }),
    role: record.role ?? '',
    boundCidrs: record.boundCidrs ?? [],
    createdAtMs: record.createdAtMs,
    expiresAtMs,
    creationTtlMs: record.creationTtlMs,
    explicitMaxTtlMs: record.explicitMaxTtlMs,
    periodMs: record.periodMs,
    lastRenewedAtMs: record.lastRenewedAtMs,
    namespace: context.namespace.path,
  };
}

/** Describes the token of a wrapped response with the fields of other tokens. */
function describeWrapped(
  { accessor, answer }: NonNullable<ReturnType<typeof findWrapped>>,
  { namespace, nowMs }: ReadContext,
) {
  const { createdAtMs, ttlMs } = answer;
  const expiresAtMs = createdAtMs + ttlMs;
  return {
    accessor,
    type: 'service',
    policies: ['response-wrapping'],
    // The path of the original request may contain the name of a secret, which only the token's holder may see.
    path: 'sys/wrapping/wrap',
    numUses: 1,
    orphan: true,
    createdAtMs,
    expiresAtMs,
    ttlMs: expiresAtMs - nowMs,
    creationTtlMs: ttlMs,
    explicitMaxTtlMs: ttlMs,
    namespace: namespace.path,
  };
}
